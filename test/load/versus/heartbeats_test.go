//go:build load

package versus

import (
	"context"
	"errors"
	"fmt"
	"maps"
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

// BenchmarkHeartbeats runs the servers at the same time, so that they share the machine's noise. Consul runs by itself,
// because it takes a whole core at the larger size.
func BenchmarkHeartbeats(b *testing.B) {
	for _, n := range []int{1000, 10_000} {
		b.Run(fmt.Sprint("together/", n), func(b *testing.B) {
			measureAll(b, n, map[string]watcher{"coordsvc": startCoordsvc(b), "etcd": startEtcd(b), bare: startBare(b)})
		})
		b.Run(fmt.Sprint("alone/", n), func(b *testing.B) { measureAll(b, n, map[string]watcher{"Consul": startConsul(b)}) })
	}
}

func measureAll(b *testing.B, n int, servers map[string]watcher) {
	b.Helper()
	var registering, measuring errgroup.Group
	registering.SetLimit(64)
	for i := range n {
		for _, w := range servers {
			registering.Go(func() error { return w.register(b.Context(), 1+i, time.Hour) })
		}
	}
	require.NoError(b, registering.Wait())
	results := map[string]map[string]float64{}
	for name, w := range servers {
		byUnit := map[string]float64{"ns/op": 0}
		results[name] = byUnit
		measuring.Go(func() error { return w.measure(b.Context(), n, byUnit) })
		time.Sleep(time.Second / 3) // so that their heartbeats are not sent at the same instants
	}
	require.NoError(b, measuring.Wait())
	for _, name := range slices.Sorted(maps.Keys(results)) {
		b.Run(name, func(b *testing.B) {
			for unit, value := range results[name] {
				b.ReportMetric(value, unit)
			}
		})
	}
}

func (w watcher) measure(ctx context.Context, n int, byUnit map[string]float64) error {
	process, err := procfs.NewProc(w.pid)
	if err != nil {
		return err
	}
	if _, err := w.beatFor(ctx, n, 1); err != nil {
		return err
	}
	var delays []float64
	var noticing errgroup.Group
	if w.notices != nil {
		noticing.Go(func() (err error) {
			delays, err = w.fallSilent(ctx, n+1)
			return err
		})
	}
	before, beforeErr := process.Stat()
	began := time.Now()
	beats, err := w.beatFor(ctx, n, measuredRounds)
	byUnit["heartbeats/s"] = float64(beats) / time.Since(began).Seconds()
	after, afterErr := process.Stat()
	status, statusErr := process.NewStatus()
	err = errors.Join(err, beforeErr, afterErr, statusErr, noticing.Wait())
	byUnit["cpu-µs/heartbeat"] = (after.CPUTime() - before.CPUTime()) * 1e6 / float64(beats)
	byUnit["MiB"] = float64(status.VmRSS) / (1 << 20)
	byUnit["MiB-anonymous"] = float64(status.RssAnon) / (1 << 20)
	if len(delays) > 0 {
		byUnit["ms-notice-median"] = delays[len(delays)/2]
		byUnit["ms-notice-worst"] = slices.Max(delays)
	}
	return err
}

// beatFor spreads some rounds of heartbeats evenly over their time, and returns how many the server has taken in it.
func (w watcher) beatFor(ctx context.Context, n, rounds int) (sent int, err error) {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	began, counts := time.Now(), make([]int, connections)
	end := began.Add(time.Duration(rounds) * beatEvery)
	var beating errgroup.Group
	for c := range connections {
		beating.Go(func() error {
			beat, err := w.connect(ctx)
			for i := c; err == nil && i < n*rounds && time.Now().Before(end); i += connections {
				time.Sleep(time.Until(began.Add(time.Duration(i) * beatEvery / time.Duration(n))))
				err = beat(1 + i%n)
				counts[c]++
			}
			return err
		})
	}
	err = beating.Wait()
	for _, count := range counts {
		sent += count
	}
	return sent, err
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
