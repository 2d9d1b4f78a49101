// Command steps is a Go worker whose step only makes a new value. Its arguments are the period in seconds, the value's
// bytes, and a version. Each line that it prints is "step|start|stop NAME SECONDS".
package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

func say(what string, s *client.Share) {
	fmt.Printf("%s %s %.3f\n", what, s.Subscription, float64(time.Now().UnixMilli())/1000)
}

func main() {
	every, _ := time.ParseDuration(os.Args[1] + "s")
	size, _ := strconv.Atoi(os.Args[2])
	step := client.Step(client.StepOptions{Every: every}, func(_ context.Context, s *client.Share, _ string) (string, error) {
		say("step", s)
		value := make([]byte, size/2-1)
		rand.Read(value)
		return hex.EncodeToString(value), nil
	})
	ctx, cancel := client.UntilSignal(context.Background())
	defer cancel()
	worker, err := client.Start(ctx, client.Options{
		Servers: []string{os.Getenv("COORDSVC_SERVER")}, Group: "g", Labels: map[string]string{"version": os.Args[3]},
		InstanceID: client.DefaultInstanceID(),
		Handlers: map[string]client.Handler{"t-{..}": func(ctx context.Context, s *client.Share) error {
			say("start", s)
			defer say("stop", s)
			return step(ctx, s)
		}},
	})
	if err != nil {
		log.Fatal(err)
	}
	<-worker.Done()
}
