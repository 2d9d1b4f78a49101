// Command goworker is the Go client's worker for coordsvc worker-check. Its argument is placed, elected or reporting.
package main

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

func work(ctx context.Context, name string) {
	fmt.Println("coordsvc-check: start", name)
	<-ctx.Done()
	stopping, _ := time.ParseDuration(os.Getenv("COORDSVC_WORKER_STOP_SECONDS") + "s")
	time.Sleep(stopping)
	fmt.Println("coordsvc-check: stop", name)
}

func main() {
	ctx, cancel := client.UntilSignal(context.Background())
	defer cancel()
	o := client.Options{
		Servers: strings.Split(os.Getenv("COORDSVC_SERVER"), ","), InstanceID: client.DefaultInstanceID(),
		Logger: slog.Default(),
	}
	switch os.Args[1] {
	case "placed":
		o.Handlers = map[string]client.Handler{"s-{0..1}": func(ctx context.Context, s *client.Share) error {
			work(ctx, s.Subscription)
			return nil
		}}
	case "elected":
		o.JoinLater = true
	case "reporting":
		o.Subscriptions = []string{"s"}
		o.OnClaimLost = func(context.Context, client.Claim) {}
	}
	worker, err := client.Start(ctx, o)
	if err == nil && o.JoinLater {
		lead := func(ctx context.Context, _ int64) { work(ctx, "chief") }
		_, err = worker.Campaign(client.Candidacy{Name: "chief", Lead: lead})
	}
	if err != nil {
		log.Fatal(err)
	}
	<-worker.Done()
}
