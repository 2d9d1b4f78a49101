//go:build load

package versus

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

const (
	beatEvery, timeout = 10 * time.Second, 25 * time.Second
	connections        = 8
	// silent is how many further workers stop after their first heartbeat.
	silent = 20
	// The first round of heartbeats is not measured, because the servers still digest the registrations.
	measuredRounds = 4
)

// watcher is a server that notices silent workers. Workers are numbered from 1.
type watcher struct {
	pid int
	// register makes a worker known. It may ignore a timeout that is longer than the usual one.
	register func(ctx context.Context, worker int, timeout time.Duration) error
	// connect opens a connection for heartbeats.
	connect func(ctx context.Context) (beat func(worker int) error, _ error)
	// notices reports each worker that has timed out, until ctx ends. It is nil for the bare server.
	notices func(ctx context.Context, notice func(worker int))
}

// BenchmarkHeartbeats measures one server at a time, because Consul takes a whole core at the larger size.
func BenchmarkHeartbeats(b *testing.B) {
	for _, n := range []int{1000, 10_000} {
		for _, server := range []struct {
			name  string
			start func(*testing.B) watcher
		}{{"coordsvc", startCoordsvc}, {"etcd", startEtcd}, {"Consul", startConsul}, {bare, startBare}} {
			b.Run(fmt.Sprint(server.name, "/", n), func(b *testing.B) { server.start(b).measure(b, n) })
		}
	}
}

func (w watcher) measure(b *testing.B, n int) {
	b.Helper()
	var registering errgroup.Group
	registering.SetLimit(64)
	for i := range n {
		registering.Go(func() error { return w.register(b.Context(), 1+i, time.Hour) })
	}
	require.NoError(b, registering.Wait())
	w.beatFor(b, n, 1)

	process, err := procfs.NewProc(w.pid)
	require.NoError(b, err)
	before, err := process.Stat()
	require.NoError(b, err)
	var delays []float64
	var noticing errgroup.Group
	if w.notices != nil {
		noticing.Go(func() (err error) {
			delays, err = w.fallSilent(b.Context(), n+1)
			return err
		})
	}
	began := time.Now()
	beats := float64(w.beatFor(b, n, measuredRounds))
	took := time.Since(began)
	after, err := process.Stat()
	require.NoError(b, err)
	status, err := process.NewStatus()
	require.NoError(b, err)
	require.NoError(b, noticing.Wait())

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(beats/took.Seconds(), "heartbeats/s")
	b.ReportMetric((after.CPUTime()-before.CPUTime())*1e6/beats, "cpu-µs/heartbeat")
	b.ReportMetric(float64(status.VmRSS)/(1<<20), "MiB")
	b.ReportMetric(float64(status.RssAnon)/(1<<20), "MiB-anonymous")
	if len(delays) > 0 {
		b.ReportMetric(delays[len(delays)/2], "ms-notice-median")
		b.ReportMetric(slices.Max(delays), "ms-notice-worst")
	}
}

// beatFor spreads some rounds of heartbeats evenly over their time, and returns how many the server has taken in it.
func (w watcher) beatFor(b *testing.B, n, rounds int) (sent int) {
	b.Helper()
	ctx, disconnect := context.WithCancel(b.Context())
	defer disconnect()
	began, counts := time.Now(), make([]int, connections)
	var beating errgroup.Group
	for c := range connections {
		beating.Go(func() error {
			beat, err := w.connect(ctx)
			for i := c; err == nil && i < n*rounds && time.Since(began) < time.Duration(rounds)*beatEvery; i += connections {
				time.Sleep(time.Until(began.Add(time.Duration(i) * beatEvery / time.Duration(n))))
				err = beat(1 + i%n)
				counts[c]++
			}
			return err
		})
	}
	require.NoError(b, beating.Wait())
	for _, count := range counts {
		sent += count
	}
	return sent
}

// fallSilent lets further workers send one heartbeat each. It returns the milliseconds from their deadlines to the
// notices, sorted.
func (w watcher) fallSilent(ctx context.Context, first int) (delays []float64, _ error) {
	ctx, stop := context.WithTimeout(ctx, 4*timeout)
	defer stop()
	beat, err := w.connect(ctx)
	if err != nil {
		return nil, err
	}
	deadlines := map[int]time.Time{}
	for worker := first; worker < first+silent; worker++ {
		if err := w.register(ctx, worker, timeout); err != nil {
			return nil, err
		}
		deadlines[worker] = time.Now().Add(timeout)
		if err := beat(worker); err != nil {
			return nil, err
		}
		time.Sleep(330 * time.Millisecond) // out of step with any server's polling
	}
	w.notices(ctx, func(worker int) {
		if deadline, isSilent := deadlines[worker]; isSilent {
			delays = append(delays, time.Since(deadline).Seconds()*1000)
			delete(deadlines, worker)
		}
		if len(deadlines) == 0 {
			stop()
		}
	})
	if len(deadlines) > 0 {
		return nil, fmt.Errorf("%d silent workers were not noticed", len(deadlines))
	}
	slices.Sort(delays)
	return delays, nil
}
