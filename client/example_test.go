package client_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"

	"github.com/coordsvc/coordsvc/client"
)

// consumer is the host's own work.
type consumer struct{ log *slog.Logger }

func (c *consumer) start(subscription string, token int64) error {
	c.log.Info("starting", "subscription", subscription, "fencing_token", token)
	return nil
}

func (c *consumer) stop(subscription string)            { c.log.Info("stopping", "subscription", subscription) }
func (c *consumer) finish(context.Context) error        { return nil }
func (c *consumer) report(ctx context.Context, _ int64) { <-ctx.Done() }

// A whole worker: it serves, takes over what it claims, leads where it is elected, and drains on SIGTERM.
func Example_worker() {
	work := &consumer{log: slog.Default()}
	ctx, stop := client.UntilSignal(context.Background())
	defer stop()
	host, _ := os.Hostname()
	worker, err := client.Start(ctx, client.Options{
		Servers:       []string{"http://coordsvc-0:8080", "http://coordsvc-1:8080", "http://coordsvc-2:8080"},
		Group:         "orders",
		InstanceID:    host,
		Subscriptions: []string{"invoices"},
		Token:         os.Getenv("COORDSVC_TOKEN"),
		Logger:        slog.Default(),
		TakeOver:      func(string) bool { return true }, // whatever others leave behind
		OnClaim: func(_ context.Context, c client.Claim) error {
			return work.start(c.Subscription, c.FencingToken)
		},
		OnClaimLost: func(_ context.Context, c client.Claim) { work.stop(c.Subscription) },
		OnDrain:     func(ctx context.Context, _ client.Departure) error { return work.finish(ctx) },
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	if _, err := worker.Campaign(client.Candidacy{Name: "nightly-report", Lead: work.report}); err != nil {
		fmt.Println(err)
		return
	}
	<-worker.Done()
}

// The least: a worker that is seen to live, and seen to leave.
func ExampleStart() {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/v1/shutdowns" {
			w.WriteHeader(http.StatusAccepted)
			_, _ = fmt.Fprint(w, `{"status": "draining"}`)
			return
		}
		_, _ = fmt.Fprint(w, `{"status": "terminated", "heartbeat_timeout_seconds": 15, "next_heartbeat_seconds": 5}`)
	}))
	defer service.Close()
	ctx, leave := context.WithCancel(context.Background())
	defer leave()
	worker, err := client.Start(ctx, client.Options{
		Servers: []string{service.URL}, InstanceID: "worker-1", Subscriptions: []string{"invoices"},
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	leave()
	<-worker.Done()
	fmt.Println("has left")
	// Output: has left
}

func ExampleRun() {
	ctx, stop := client.UntilSignal(context.Background())
	defer stop()
	options := client.Options{Servers: []string{"http://127.0.0.1:8080"}, Group: "orders"}
	err := client.Run(ctx, options, map[string]client.Handler{
		"invoices-{0..15}": func(ctx context.Context, share *client.Share) error {
			fmt.Println("serving", share.Subscription, "with the fencing token", share.Token)
			<-ctx.Done() // consume until the subscription moves
			return nil
		},
	})
	if err != nil {
		panic(err)
	}
}
