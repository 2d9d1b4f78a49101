//go:build load

package load

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/test/engine"
)

// BenchmarkCheckpoints lets 10,000 subscriptions on 100 workers each save a new value every second: in a loop of their
// own, or as periodic steps, which flush. It reports the service's processor time without and with the saves, and the
// handovers of one more subscription that saves.
func BenchmarkCheckpoints(b *testing.B) {
	count := func(_ context.Context, _ *client.Share, n int) (int, error) { return n + 1, nil }
	for name, saves := range map[string]client.Handler{
		"loops": saveEachSecond, "steps": client.Step(client.StepOptions{Every: time.Second}, count),
	} {
		b.Run(name+"/embedded", func(b *testing.B) { measureCheckpoints(b, saves) })
		b.Run(name+"/postgres", func(b *testing.B) {
			db := engine.StartPostgres(b, 1)
			measureCheckpoints(b, saves, "--postgres-url", db.URL(db.Addr(1)))
		})
	}
}

func saveEachSecond(ctx context.Context, share *client.Share) error {
	for n := 0; share.Sleep(ctx, time.Second); n++ {
		if err := share.Save(map[string]int{"offset": n}); err != nil {
			return err
		}
	}
	return nil
}

func measureCheckpoints(b *testing.B, saves client.Handler, flags ...string) {
	b.Helper()
	const names, workers, length = 10_000, 100, 15 * time.Second
	service := spawn(b, append(flags, "--heartbeat-timeout", "15s")...)
	saving := make(chan struct{})
	save := func(ctx context.Context, share *client.Share) error {
		select {
		case <-saving:
			return saves(ctx, share)
		case <-ctx.Done():
			return nil
		}
	}
	start := func(group, id, offer string, h client.Handler) {
		w, err := client.Start(context.WithoutCancel(b.Context()), client.Options{
			Servers: []string{"http://" + service.address}, Group: group, InstanceID: id, Capacity: names / workers,
			Handlers: map[string]client.Handler{offer: h},
		})
		require.NoError(b, err)
		b.Cleanup(func() { w.Abandon(); <-w.Done() })
	}
	for i := range workers {
		start("g", fmt.Sprint("w", i), fmt.Sprintf("tenant-{1..%d}", names), save)
	}
	started := make(chan time.Time, 1)
	for _, id := range []string{"a", "b"} {
		start("other", id, "s", func(ctx context.Context, share *client.Share) error {
			started <- time.Now()
			<-ctx.Done()
			return share.Save(share.Token)
		})
	}
	<-started
	await(b, service.address, "/v1/workloads/g/subscriptions?limit=1&condition=served", names)

	measure := func() (cores float64, handovers []time.Duration) {
		cpu := service.cpuSeconds(b)
		began := time.Now()
		for ; time.Since(began) < length; time.Sleep(time.Second / 2) {
			asked := time.Now()
			restartOther(b, service.address)
			handovers = append(handovers, (<-started).Sub(asked))
		}
		slices.Sort(handovers)
		return (service.cpuSeconds(b) - cpu) / time.Since(began).Seconds(), handovers
	}
	idle, _ := measure()
	close(saving)
	await(b, service.address, "/v1/workloads/g/checkpoints?limit=1", names)
	cores, handovers := measure()
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(idle, "cores-without")
	b.ReportMetric(cores, "cores")
	b.ReportMetric(handovers[len(handovers)/2].Seconds(), "s-handover-p50")
	b.ReportMetric(slices.Max(handovers).Seconds(), "s-handover-max")
	require.Less(b, cores, 0.5)
	require.Less(b, slices.Max(handovers), 200*time.Millisecond)
}
