// Command goworker is a worker on the Go client that prints what it begins and stops. Arguments: server, id,
// subscriptions.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

func main() {
	ctx, cancel := client.UntilSignal(context.Background())
	defer cancel()
	finishing, _ := time.ParseDuration(os.Getenv("FINISHING")) // unset: the worker is idle
	var running sync.Map
	for _, name := range os.Args[3:] {
		running.Store(name, true)
	}
	stop := func(name any) {
		if _, was := running.LoadAndDelete(name); was {
			fmt.Println("stop", name, time.Now().UnixMilli())
		}
	}
	worker, err := client.Start(ctx, client.Options{
		Servers: os.Args[1:2], InstanceID: os.Args[2], Subscriptions: os.Args[3:],
		TakeOver: func(name string) bool { return name != "unwanted" },
		OnClaim: func(_ context.Context, c client.Claim) error {
			running.Store(c.Subscription, true)
			fmt.Println("begin", c.Subscription, time.Now().UnixMilli())
			return nil
		},
		OnClaimLost: func(_ context.Context, c client.Claim) { stop(c.Subscription) },
		OnDrain: func(context.Context, client.Departure) error {
			time.Sleep(finishing)
			for name := range running.Range {
				stop(name)
			}
			return nil
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	<-worker.Done()
}
