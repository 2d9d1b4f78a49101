// Worker serves the names p0 to p3, or stands in the election e, with the released package.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

func work(ctx context.Context, name string, token int64) {
	fmt.Println("begin", name, token)
	<-ctx.Done()
	fmt.Println("stop", name)
}

func serve(ctx context.Context, options client.Options) error {
	return client.Run(ctx, options, map[string]client.Handler{
		"p{0..3}": func(ctx context.Context, share *client.Share) error {
			work(ctx, share.Subscription, share.Token)
			return nil
		},
	})
}

func elect(ctx context.Context, options client.Options) error {
	worker, err := client.Start(ctx, options)
	if err != nil {
		return err
	}
	lead := func(ctx context.Context, epoch int64) { work(ctx, "e", epoch) }
	if _, err := worker.Campaign(client.Candidacy{Name: "e", TTL: 20 * time.Second, Lead: lead}); err != nil {
		return err
	}
	<-worker.Done()
	return nil
}

func main() {
	ctx, stop := client.UntilSignal(context.Background())
	defer stop()
	options := client.Options{Servers: []string{os.Getenv("COORDSVC_SERVER")}, InstanceID: client.DefaultInstanceID()}
	run := map[string]func(context.Context, client.Options) error{"serve": serve, "elect": elect}[os.Args[1]]
	if err := run(ctx, options); err != nil {
		log.Fatal(err)
	}
}
