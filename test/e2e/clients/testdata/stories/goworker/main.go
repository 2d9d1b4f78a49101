// Command goworker is the Go client's worker for coordsvc worker-check. Its argument is one of the kinds in main.
package main

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"math"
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

func preparing(ctx context.Context, share *client.Share) error {
	if _, err := share.Own(ctx); err != nil {
		return err
	}
	share.Ready()
	work(ctx, share.Subscription)
	return nil
}

// staged obeys the file that ORDERS names.
func staged(ctx context.Context, share *client.Share) error {
	if share.Token != 0 {
		fmt.Println("early token", share.Token)
	}
	token, err := share.Own(ctx)
	fmt.Println("token", token)
	share.Load(2.5)
	share.Load(math.NaN())
	for ticks := time.Tick(100 * time.Millisecond); err == nil; err = ctx.Err() {
		switch order, _ := os.ReadFile(os.Getenv("ORDERS")); string(order) {
		case "ready":
			share.Ready()
		case "report":
			share.Report(0, 0)
		case "fail":
			return nil
		}
		<-ticks
	}
	return err
}

// count lasts until it is asked to stop, if COORDSVC_WORKER_STOP_SECONDS is set.
func count(ctx context.Context, share *client.Share, last int) (int, error) {
	fmt.Println("coordsvc-check: from", share.Subscription, last)
	fmt.Println("coordsvc-check: start", share.Subscription)
	if slowly, _ := time.ParseDuration(os.Getenv("COORDSVC_WORKER_STOP_SECONDS") + "s"); slowly > 0 {
		<-share.Stopping()
		stop, _ := share.Stop()
		fmt.Println("coordsvc-check: asked", share.Subscription, stop.Reason)
		select {
		case <-time.After(slowly):
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
	fmt.Println("coordsvc-check: stop", share.Subscription)
	return last + 1, nil
}

func turn(context.Context, *client.Share, int) (int, error) {
	fmt.Println("enter")
	time.Sleep(300 * time.Millisecond)
	fmt.Println("leave")
	return 0, nil
}

func load(ctx context.Context, share *client.Share) error {
	_, _ = turn(ctx, share, 0)
	if _, err := share.Own(ctx); err != nil {
		return err
	}
	share.Ready()
	<-ctx.Done()
	return nil
}

// erring fails while the file that NEEDS names is missing.
func erring(_ context.Context, share *client.Share, last int) (int, error) {
	fmt.Println("try", share.Token)
	if _, err := os.Stat(os.Getenv("NEEDS")); err != nil {
		return last, err
	}
	fmt.Println("done", share.Token)
	return last, nil
}

// daily is as daily.sh.
func daily(ctx context.Context, share *client.Share, last int) (int, error) {
	fmt.Println("from", last)
	switch last {
	case 10, 11:
		share.NextIn(time.Duration(last-10) * time.Hour)
	case 20:
		<-ctx.Done()
	}
	return last + 1, ctx.Err()
}

// lasting lasts until it is asked to stop. In a pause, it lasts until it is cut.
func lasting(ctx context.Context, share *client.Share, _ any) (any, error) {
	fmt.Println("began", share.Subscription)
	<-share.Stopping()
	stop, _ := share.Stop()
	fmt.Println(stop.Reason, "with", int(time.Until(stop.Deadline).Seconds()))
	if stop.Reason == "paused" {
		<-ctx.Done()
	}
	share.NextIn(0)
	return nil, nil
}

func main() {
	ctx, cancel := client.UntilSignal(context.Background())
	defer cancel()
	o := client.Options{
		Servers: strings.Split(os.Getenv("COORDSVC_SERVER"), ","), InstanceID: client.DefaultInstanceID(),
		Logger: slog.Default(), Token: os.Getenv("COORDSVC_TOKEN"), CAFile: os.Getenv("COORDSVC_TLS_CA_FILE"),
	}
	handler := func(ctx context.Context, s *client.Share) error {
		work(ctx, s.Subscription)
		return nil
	}
	switch os.Args[1] {
	case "placed":
		o.Handlers = map[string]client.Handler{"s-{0..1}": handler, "t-{..}": handler}
	case "two groups":
		o.Handlers = map[string]client.Handler{"s": handler}
		other := o
		other.Group = "other"
		if _, err := client.Start(ctx, other); err != nil {
			log.Fatal(err)
		}
	case "preparing":
		o.Handlers = map[string]client.Handler{"s": preparing}
		o.Staged = true
	case "staged":
		o.Handlers = map[string]client.Handler{"s": staged}
		o.Staged = true
		o.OnReady = func(ready bool) { fmt.Println("ready", ready) }
	case "daily":
		options := client.StepOptions{Every: 24 * time.Hour, Timeout: 3 * time.Second}
		o.Handlers = map[string]client.Handler{"s": client.Step(options, daily)}
	case "lasting":
		o.Handlers = map[string]client.Handler{"s-{0..1}": client.Step(client.StepOptions{Every: 24 * time.Hour}, lasting)}
		o.DrainTimeout = 2 * time.Minute
	case "copying":
		wrap := func(_ context.Context, _ *client.Share, last any) (any, error) { return []any{last}, nil }
		o.Handlers = map[string]client.Handler{"v-{..}": client.Step(client.StepOptions{Every: 24 * time.Hour}, wrap)}
	case "spinning":
		idle := func(context.Context, *client.Share, any) (any, error) { return nil, nil }
		o.Handlers = map[string]client.Handler{"s": client.Step(client.StepOptions{}, idle)}
	case "erring":
		o.Handlers = map[string]client.Handler{"s": client.Step(client.StepOptions{Every: time.Second / 5}, erring)}
	case "stepping":
		o.Handlers = map[string]client.Handler{"s": client.Step(client.StepOptions{Every: 3 * time.Second}, count)}
	case "limited steps":
		o.Handlers = map[string]client.Handler{"s-{0..5}": client.Step(client.StepOptions{AtOnce: 2}, turn)}
	case "limited loads":
		o.Handlers = map[string]client.Handler{"s-{0..5}": load}
		o.Staged = true
		o.AtOnce = 2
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
