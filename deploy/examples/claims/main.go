// Command claims is a worker that chooses its own work, claims orphans, and stands in an election. See
// docs/integrate/claims.md.
//
//	COORDSVC_SERVER=http://127.0.0.1:8080 HOSTNAME=worker-1 go run ./deploy/examples/claims
package main

import (
	"context"
	"log"
	"log/slog"
	"os"
	"strings"

	"github.com/coordsvc/coordsvc/client"
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := client.UntilSignal(context.Background()) // SIGTERM or SIGINT
	defer stop()
	worker, err := client.Start(ctx, client.Options{
		Servers:       strings.Split(os.Getenv("COORDSVC_SERVER"), ","), // replicas or a load balancer
		Token:         os.Getenv("COORDSVC_TOKEN"),
		Group:         "orders",
		InstanceID:    os.Getenv("HOSTNAME"), // unique in the group
		Subscriptions: []string{"invoices"},
		Logger:        slog.Default(),

		// Choose the orphans to claim.
		TakeOver: func(subscription string) bool { return subscription != "" },
		// The old owner has stopped. Start, and write with the token.
		OnClaim: func(_ context.Context, c client.Claim) error {
			log.Printf("begin %s under the token %d", c.Subscription, c.FencingToken)
			return nil
		},
		// Another worker has it now.
		OnClaimLost: func(_ context.Context, c client.Claim) { log.Printf("stop %s", c.Subscription) },
		// ctx ends with the drain window. Successors wait until this returns, or calls worker.HandOver.
		OnDrain: func(_ context.Context, d client.Departure) error {
			log.Printf("finish, for %s", d.Intent)
			return nil
		},
	})
	if err != nil {
		return err
	}
	_, err = worker.Campaign(client.Candidacy{Name: "nightly-report", Lead: func(ctx context.Context, epoch int64) {
		log.Printf("lead under the epoch %d", epoch)
		<-ctx.Done() // ends before another worker can lead
	}})
	if err != nil {
		return err
	}
	<-worker.Done() // the drain has ended, and the last message is sent
	return nil
}
