//go:build load

package load

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/load/crowd"
)

// fleetNames is how many subscriptions a fleet shares.
const fleetNames = 10_000

// placedFleet is the placed workers of one server.
type placedFleet struct {
	process
	tally    *crowd.Tally
	answered atomic.Int64
	workers  []worker
	// lifelines is true if the workers open them.
	lifelines bool
	// end closes all connections, and stops the server.
	end func()
	run func(*crowd.Worker) (done chan struct{})
}

type worker struct {
	*crowd.Worker
	done chan struct{}
}

func newFleet(b *testing.B, server process) *placedFleet {
	b.Helper()
	ctx, cancel := context.WithCancel(b.Context())
	var running sync.WaitGroup
	f := &placedFleet{process: server, tally: crowd.NewTally()}
	f.run = func(w *crowd.Worker) chan struct{} {
		done := make(chan struct{})
		running.Go(func() {
			defer close(done)
			if err := w.Run(ctx); ctx.Err() == nil {
				assert.NoError(b, err, w.ID)
			}
		})
		return done
	}
	f.end = func() {
		cancel()
		running.Wait()
		server.stop()
	}
	b.Cleanup(f.end)
	return f
}

// spawnWithDefaults starts the binary with its default heartbeat timeout.
func spawnWithDefaults(b *testing.B, args ...string) process {
	b.Helper()
	return spawn(b, append([]string{"--heartbeat-timeout", "15s"}, args...)...)
}

// join starts workers, all at once.
func (f *placedFleet) join(n int, version string) {
	for range n {
		w := &crowd.Worker{
			Address: f.address, ID: fmt.Sprintf("orders-%s-%05d", version, len(f.workers)), Version: version,
			CanServe: fmt.Sprintf("shard-{0..%d}", fleetNames-1), Tally: f.tally, Answered: &f.answered,
			Lifeline: f.lifelines,
		}
		f.workers = append(f.workers, worker{w, f.run(w)})
	}
}

// leave drains workers, all at once, and returns when their subscriptions run elsewhere.
func (f *placedFleet) leave(b *testing.B, workers []worker) {
	b.Helper()
	var leaving sync.WaitGroup
	for _, w := range workers {
		leaving.Go(func() {
			assert.NoError(b, w.Leave(b.Context()))
			<-w.done
		})
	}
	leaving.Wait()
	f.awaitRunning(b)
}

func (f *placedFleet) awaitRunning(b *testing.B) {
	b.Helper()
	require.Eventually(b, func() bool { return f.tally.Running() == fleetNames }, 2*time.Minute, 5*time.Millisecond)
}

// roll replaces all workers, a quarter at a time. The new ones get two seconds, as from a readiness probe.
func (f *placedFleet) roll(b *testing.B) {
	b.Helper()
	for quarter := range slices.Chunk(f.workers, len(f.workers)/4) {
		f.join(len(quarter), "b")
		time.Sleep(2 * time.Second)
		f.leave(b, quarter)
	}
}

// restFor is long enough for several garbage collections.
const restFor = 40 * time.Second

// atRest measures a server whose workers only repeat their held heartbeats. It returns the processor time of one
// heartbeat, and the mean of the resident memory that each worker adds.
func atRest(b *testing.B, server process, workers int) (seconds, kibibytes float64) {
	b.Helper()
	empty := server.mebibytes(b, "VmRSS")
	f := newFleet(b, server)
	defer f.end()
	f.lifelines = workers <= mostWithLifelines
	f.join(workers, "a")
	f.awaitRunning(b)
	time.Sleep(5 * time.Second)
	cpu, answered := f.cpuSeconds(b), f.answered.Load()
	resident := 0.0
	for range restFor / time.Second {
		time.Sleep(time.Second)
		resident += f.mebibytes(b, "VmRSS") / restFor.Seconds()
	}
	seconds = (f.cpuSeconds(b) - cpu) / float64(f.answered.Load()-answered)
	return seconds, (resident - empty) * 1024 / float64(workers)
}

// BenchmarkHeldAtRest compares the service with a bare server, which only holds the heartbeats of 8,000 workers.
func BenchmarkHeldAtRest(b *testing.B) {
	const workers = 8000
	var cpus, memories, cpuRatios, memoryRatios []float64
	for b.Loop() {
		bareCPU, bareMemory := atRest(b, spawnBare(b, fmt.Sprint("--held=", workers)), workers)
		cpu, memory := atRest(b, spawnWithDefaults(b), workers)
		cpus, cpuRatios = append(cpus, cpu), append(cpuRatios, bareCPU/cpu)
		memories, memoryRatios = append(memories, memory), append(memoryRatios, bareMemory/memory)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(cpus)*1e6, "cpu-µs")
	b.ReportMetric(median(cpuRatios), "cpu-ratio")
	b.ReportMetric(median(memories), "KiB/worker")
	b.ReportMetric(median(memoryRatios), "memory-ratio")
}

// rollout is what the start of a fleet and one rollout have cost.
type rollout struct {
	start time.Duration
	// cpu is the processor time of the whole rollout, divided by its moves.
	cpu, peakMebibytes float64
	// requests is the number of heartbeats and shutdown notifications in that time, divided by the moves.
	requests float64
	// otherGroup is how long a change in another group took, at p99.
	otherGroup time.Duration
	crowd.Moves
}

// mostWithLifelines keeps a fleet below 20,000 open files, which is a common limit.
const mostWithLifelines = 4000

func measureRollout(b *testing.B, server process, workers int) (r rollout) {
	b.Helper()
	const gathering = 3 * time.Second
	f := newFleet(b, server)
	defer f.end()
	f.lifelines = workers <= mostWithLifelines
	f.join(workers, "a")
	await(b, f.address, "/v1/peers?limit=1", workers)
	gathered := time.Now().Add(gathering)
	f.awaitRunning(b)
	r.start = time.Since(gathered)
	await(b, f.address, "/v1/workloads/orders/subscriptions?condition=served&limit=1", fleetNames)
	f.tally.Take()
	before, answered := f.cpuSeconds(b), f.answered.Load()
	otherGroup := standBy(b, f.address)
	f.roll(b)
	r.otherGroup = otherGroup()
	await(b, f.address, "/v1/workloads/orders/subscriptions?condition=served&limit=1", fleetNames)
	r.Moves = f.tally.Take()
	r.cpu = (f.cpuSeconds(b) - before) / float64(r.Starts)
	r.requests = float64(f.answered.Load()-answered) / float64(r.Starts)
	r.peakMebibytes = f.mebibytes(b, "VmHWM")
	require.Zero(b, r.Overlaps)
	return r
}

// BenchmarkRollout starts fleets of three sizes, and replaces their workers.
func BenchmarkRollout(b *testing.B) {
	const yardstickWorkers = 8000
	bare, _ := atRest(b, spawnBare(b, fmt.Sprint("--held=", yardstickWorkers)), yardstickWorkers)
	for _, workers := range []int{100, 1000} {
		b.Run(strconv.Itoa(workers), func(b *testing.B) {
			var starts, cpus, requests, gaps, peaks []float64
			for b.Loop() {
				r := measureRollout(b, spawnWithDefaults(b), workers)
				starts, cpus = append(starts, r.start.Seconds()), append(cpus, r.cpu)
				gaps, peaks = append(gaps, r.Gap(99).Seconds()), append(peaks, r.peakMebibytes)
				requests = append(requests, r.requests)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(median(starts), "s-to-run")
			b.ReportMetric(median(cpus)*1e6, "cpu-µs/move")
			b.ReportMetric(median(cpus)/bare, "bare-heartbeats/move")
			b.ReportMetric(median(requests), "requests/move")
			b.ReportMetric(median(gaps), "s-gap-p99")
			b.ReportMetric(slices.Max(peaks), "peak-MiB")
		})
	}
}

// BenchmarkLargeRollout replaces 8,000 workers.
func BenchmarkLargeRollout(b *testing.B) {
	var cpus, gaps, waits []float64
	for b.Loop() {
		r := measureRollout(b, spawn(b, "--heartbeat-timeout", "15s"), 8000)
		cpus = append(cpus, r.cpu)
		gaps = append(gaps, r.Gap(99).Seconds())
		waits = append(waits, r.otherGroup.Seconds())
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(cpus)*1e6, "cpu-µs/move")
	b.ReportMetric(median(gaps), "s-gap-p99")
	b.ReportMetric(median(waits)*1000, "ms-other-group")
}

// BenchmarkManifestsLimit replaces the workers that the manifests' memory limit is meant for. None may be refused.
func BenchmarkManifestsLimit(b *testing.B) {
	var peaks []float64
	for b.Loop() {
		peaks = append(peaks, measureRollout(b, spawnWithDefaults(b, "--max-memory", "512MiB"), 3500).peakMebibytes)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(slices.Max(peaks), "peak-MiB")
	require.Less(b, slices.Max(peaks), 512.0)
}
