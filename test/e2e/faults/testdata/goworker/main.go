// Command goworker is the Go worker under faults. Its arguments are a group, an instance id and a version.
// With a single argument, it is the agent's program for the subscription or election of that name.
package main

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

func say(what, name string, token int64) {
	fmt.Println(what, name, token, time.Now().UnixMicro(), os.Getpid())
}

// work needs 0.2 s to stop.
func work(ctx context.Context, name string, token int64) {
	say("start", name, token)
	<-ctx.Done()
	time.Sleep(200 * time.Millisecond)
	say("stop", name, token)
}

func count(_ context.Context, s *client.Share, last int) (int, error) {
	fmt.Println("step", s.Subscription, s.Token, time.Now().UnixMicro(), last)
	return last + 1, nil
}

func main() {
	ctx, cancel := client.UntilSignal(context.Background())
	defer cancel()
	if len(os.Args) == 2 {
		token, _ := strconv.ParseInt(os.Getenv("COORDSVC_FENCING_TOKEN"), 10, 64)
		work(ctx, os.Args[1], token)
		return
	}
	handle := plant(os.Getenv("FAULTS_DEFECT"))
	o := client.Options{
		Servers: strings.Split(os.Getenv("COORDSVC_SERVER"), ","), CAFile: os.Getenv("COORDSVC_TLS_CA_FILE"),
		Group: os.Args[1], InstanceID: os.Args[2], Labels: map[string]string{"version": os.Args[3]},
		Logger: slog.Default(),
	}
	if o.Group == "steps" {
		o.Handlers = map[string]client.Handler{"s-{..}": client.Step(client.StepOptions{Every: time.Second}, count)}
	} else if o.Group != "election" {
		o.Staged = true
		o.Handlers = map[string]client.Handler{"s-{..}": func(ctx context.Context, s *client.Share) error {
			if _, err := s.Own(ctx); err != nil {
				return err
			}
			s.Ready()
			handle(ctx, s.Subscription, s.Token)
			return nil
		}}
	}
	worker, err := client.Start(ctx, o)
	if err == nil && o.Handlers == nil {
		lead := func(ctx context.Context, epoch int64) { handle(ctx, "chief", epoch) }
		_, err = worker.Campaign(client.Candidacy{Name: "chief", Lead: lead})
	}
	if err != nil {
		log.Fatal(err)
	}
	<-worker.Done()
	lingering.Wait()
}
