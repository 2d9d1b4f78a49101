//go:build load

package versus

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/coordsvc/coordsvc/client"
)

// The protocols by which a worker gets its names.
const (
	placement = "coordsvc"
	classic   = "classic"
	kip848    = "kip-848"
)

// bare makes this binary a server instead.
const bare = "bare"

// The shortest session is the least that a broker allows by default. The heartbeat bounds how late a member learns of
// a rebalance.
const shortSession, shortHeartbeat = 6 * time.Second, 500 * time.Millisecond

// TestMain lets this binary be a worker. It prints "start N" and "stop N" for each of its names.
func TestMain(m *testing.M) {
	protocol := flag.String("work", "", "be a worker of this protocol")
	server := flag.String("server", "", "the worker's server")
	group := flag.String("group", "", "the worker's group")
	version := flag.String("version", "", "the worker's version")
	short := flag.Bool("short-session", false, "use the shortest session")
	flag.Parse()
	if *protocol == bare {
		serveBare(*server)
	}
	if *protocol == "" {
		os.Exit(m.Run())
	}
	ctx, stop := client.UntilSignal(context.Background())
	var err error
	if *protocol == placement {
		err = serve(ctx, *server, *group, *version)
	} else {
		err = consume(ctx, *server, *group, protocolOptions(*protocol, *short))
	}
	stop()
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func say(what string, name any) { _, _ = fmt.Fprintln(os.Stdout, what, name) }

func serve(ctx context.Context, server, group, version string) error {
	options := client.Options{
		Servers: []string{"http://" + server}, Group: group, Labels: map[string]string{"version": version},
		Logger: slog.New(slog.DiscardHandler),
	}
	return client.Run(ctx, options, map[string]client.Handler{
		fmt.Sprintf("n-{0..%d}", names-1): func(ctx context.Context, share *client.Share) error {
			say("start", share.Index)
			<-ctx.Done()
			say("stop", share.Index)
			return nil
		},
	})
}

func protocolOptions(protocol string, short bool) []kgo.Opt {
	switch {
	case protocol == kip848: // its timeouts are the group's, on the broker
		return []kgo.Opt{kgo.ServerSideBalancer()}
	case short:
		return []kgo.Opt{kgo.SessionTimeout(shortSession), kgo.HeartbeatInterval(shortHeartbeat)}
	}
	return nil
}

// consume joins a group whose topic has the same name. The client's default balancer is cooperative-sticky.
func consume(ctx context.Context, broker, group string, options []kgo.Opt) error {
	report := func(what string) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			for _, partition := range partitions[group] {
				say(what, partition)
			}
		}
	}
	consumer, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(broker), kgo.ConsumerGroup(group), kgo.ConsumeTopics(group), kgo.DisableAutoCommit(),
		kgo.OnPartitionsAssigned(report("start")), kgo.OnPartitionsRevoked(report("stop")),
		kgo.OnPartitionsLost(report("stop")))...)
	if err != nil {
		return err
	}
	defer consumer.Close()
	for ctx.Err() == nil {
		consumer.PollFetches(ctx)
	}
	return nil
}
