//go:build load

package load

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/test/program"
)

// BenchmarkTakeover reports the time from a signal to an agent until the next owner's handler runs, with default
// settings. Each turn ends twenty agents, each in a group of its own.
func BenchmarkTakeover(b *testing.B) {
	for name, c := range map[string]struct {
		signal        syscall.Signal
		apart, target time.Duration
	}{
		"kill":     {syscall.SIGKILL, 700 * time.Millisecond, 1200 * time.Millisecond},
		"kill all": {syscall.SIGKILL, time.Microsecond, 1500 * time.Millisecond},
		"stop":     {syscall.SIGTERM, 100 * time.Millisecond, time.Second},
	} {
		b.Run(name, func(b *testing.B) {
			server := "http://" + spawn(b, "--heartbeat-timeout", "15s").address
			var took []time.Duration
			for turn := 0; b.Loop(); turn++ {
				owners, taken := make([]*os.Process, 20), make([]chan time.Time, 20)
				var starting sync.WaitGroup
				for i := range owners {
					starting.Go(func() { owners[i], taken[i] = pair(b, server, fmt.Sprint("g", turn, "-", i)) })
				}
				starting.Wait()
				signalled, pace := make([]time.Time, len(owners)), time.Tick(c.apart)
				for i, owner := range owners {
					<-pace
					signalled[i] = time.Now()
					require.NoError(b, owner.Signal(c.signal))
				}
				for i := range owners {
					took = append(took, (<-taken[i]).Sub(signalled[i]))
				}
			}
			slices.Sort(took)
			p99 := took[(len(took)-1)*99/100]
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(took[len(took)/2].Milliseconds()), "ms-p50")
			b.ReportMetric(float64(p99.Milliseconds()), "ms-p99")
			require.Less(b, p99, c.target)
		})
	}
}

// pair starts an agent that serves one subscription, and a worker that stands by and says when it gets it.
func pair(b *testing.B, server, group string) (owner *os.Process, taken chan time.Time) {
	b.Helper()
	path := program.Current(b)
	agent := exec.CommandContext(b.Context(), path, "agent", "--server", server, "--group", group, "--each", "s", "--",
		"sh", "-c", "echo started; exec sleep 600")
	out, err := agent.StdoutPipe()
	require.NoError(b, err)
	require.NoError(b, agent.Start())
	b.Cleanup(func() { _ = agent.Wait() })
	require.True(b, bufio.NewScanner(out).Scan())
	taken = make(chan time.Time, 1)
	placedWorker(b, server, group, "next", "s", func() { taken <- time.Now() })
	return agent.Process, taken
}

func placedWorker(b *testing.B, server, group, id, names string, started func()) {
	b.Helper()
	w, err := client.Start(context.WithoutCancel(b.Context()), client.Options{
		Servers: []string{server}, Group: group, InstanceID: id,
		Handlers: map[string]client.Handler{names: func(ctx context.Context, _ *client.Share) error {
			started()
			<-ctx.Done()
			return nil
		}},
	})
	require.NoError(b, err)
	b.Cleanup(func() { w.Abandon(); <-w.Done() })
}

// BenchmarkPlacedMemory reports what a worker with can_serve costs at a hundred thousand, which share 10,000
// subscriptions. The records of those are counted too.
func BenchmarkPlacedMemory(b *testing.B) {
	const workers, batch = 100_000, 1000
	var costs []float64
	o := app.Defaults()
	o.HeartbeatTimeout = new(time.Hour)
	for b.Loop() {
		address := serve(b, o)
		before := heap()
		for first := 0; first < workers; first += batch {
			var body strings.Builder
			for i := first; i < first+batch; i++ {
				fmt.Fprintf(&body, `,{"instance_id":"worker-%06d","incarnation":"%026d","can_serve":["p-{1..10000}"]}`, i, i)
			}
			post(b, address, "/v1/heartbeats/batch", `{"heartbeats":[`+body.String()[1:]+`]}`)
		}
		costs = append(costs, float64(settledHeap(b)-before)/workers)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(costs), "B/worker")
	require.Less(b, median(costs), 2048.0)
}

// BenchmarkHeldHeartbeats reports what the service spends on 1,000 workers of the Go client with 10,000 subscriptions:
// the time until all run, and at rest the memory of a worker with its connection, and the share of a core.
func BenchmarkHeldHeartbeats(b *testing.B) {
	const workers, subscriptions = 1000, 10_000
	service := spawn(b, "--heartbeat-timeout", "15s")
	before, began := service.mebibytes(b, "RssAnon"), time.Now()
	for i := range workers {
		placedWorker(b, "http://"+service.address, "g", fmt.Sprint("w", i), "p-{1..10000}", func() {})
	}
	await(b, service.address, "/v1/workloads/g/subscriptions?condition=served", subscriptions)
	placed := time.Since(began)
	var shares []float64
	for b.Loop() {
		spent := service.cpuSeconds(b)
		time.Sleep(10 * time.Second)
		shares = append(shares, (service.cpuSeconds(b)-spent)/10)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(placed.Seconds(), "s-until-served")
	b.ReportMetric((service.mebibytes(b, "RssAnon")-before)*1024/workers, "KiB/worker")
	b.ReportMetric(median(shares), "cores")
}
