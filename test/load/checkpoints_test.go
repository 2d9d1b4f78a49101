//go:build load

package load

import (
	"slices"
	"sync"
	"testing"
	"time"
)

const (
	defaultTimeout = "--heartbeat-timeout=15s"
	chartsLimit    = "--max-memory=512MiB"
	// measuredFor is a multiple of most periods.
	measuredFor = 30 * time.Second
	// withFolds is long enough for the embedded store to fold its log twice.
	withFolds = 5 * time.Minute
)

// BenchmarkCheckpoints lets tenants step on worker processes and the embedded store. Each step saves a new value.
func BenchmarkCheckpoints(b *testing.B) {
	run := func(name, language string, s shape, length time.Duration) {
		b.Run(name, func(b *testing.B) {
			service := spawn(b, defaultTimeout, chartsLimit)
			measureSteps(b, service, stepOn(b, service, s, stepWorker(b, language)), length)
		})
	}
	for _, language := range []string{"Go", "Python", "TypeScript", "Java"} {
		run(language, language, shape{tenants: 1000, workers: 1, every: 30, size: 100}, measuredFor)
	}
	run("small", "Go", shape{tenants: 10_000, workers: 20, every: 30, size: 100}, withFolds)
	run("large", "TypeScript", shape{tenants: 10_000, workers: 12, every: 10, size: 1000}, measuredFor)
}

// BenchmarkMostSteps is BenchmarkCheckpoints for nearly as many members as a group may have.
func BenchmarkMostSteps(b *testing.B) {
	service := spawn(b, defaultTimeout)
	s := shape{tenants: 99_990, workers: 110, every: 30, size: 100}
	measureSteps(b, service, stepOn(b, service, s, stepWorker(b, "Go")), withFolds)
}

func measureSteps(b *testing.B, service process, f *steppers, length time.Duration) {
	b.Helper()
	f.p99(&f.late)
	before, cpu, written := f.spent(), service.cpuSeconds(b), service.io(b).WChar
	time.Sleep(length)
	after := f.spent()
	b.ReportMetric((service.cpuSeconds(b)-cpu)/length.Seconds(), "cores")
	toDisk := float64(service.io(b).WChar-written) - (after.received - before.received)
	b.ReportMetric(toDisk/1e9/length.Hours(), "GB/h")
	b.ReportMetric(toDisk/(after.steps-before.steps), "B-written/step")
	b.ReportMetric((after.cpu-before.cpu)/length.Seconds()/float64(f.workers), "cores/worker")
	b.ReportMetric((after.steps-before.steps)/length.Seconds(), "steps/s")
	if wire := (after.wire - before.wire) / (after.steps - before.steps); wire > float64(f.size) {
		b.ReportMetric(wire, "B/step")
	}
	b.ReportMetric(f.p99(&f.late), "s-late-p99")
	reportStrain(b, service)
}

// reportStrain reports the service's peak of memory, and how often it took a living worker for crashed.
func reportStrain(b *testing.B, service process) {
	b.Helper()
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(service.mebibytes(b, "VmHWM"), "MiB-peak")
	b.ReportMetric(float64(service.metric(b, `coordsvc_events_total\{.*"peer.stale"`)), "false-crashes")
}

// BenchmarkRolloutOfSteps replaces the workers of 30,000 stepping tenants, a quarter at a time, without a memory limit.
func BenchmarkRolloutOfSteps(b *testing.B) {
	s := shape{tenants: 30_000, workers: 60, every: 30, size: 100}
	service := spawn(b, defaultTimeout)
	f := stepOn(b, service, s, stepWorker(b, "Go"))
	f.p99(&f.gaps)
	cpu, began := service.cpuSeconds(b), time.Now()
	for quarter := range slices.Chunk(f.running, s.workers/4) {
		for range quarter {
			f.start("v2")
		}
		time.Sleep(2 * time.Second) // as for a readiness probe
		var stopping sync.WaitGroup
		for _, old := range quarter {
			stopping.Go(old.stop)
		}
		stopping.Wait()
		if missing := f.await(time.Minute, func() int { return f.handlers }); missing > 0 {
			b.ReportMetric(float64(missing), "missing-when-given-up")
			break
		}
	}
	b.ReportMetric(time.Since(began).Seconds(), "s")
	b.ReportMetric((service.cpuSeconds(b)-cpu)*1000/float64(s.tenants), "cpu-ms/tenant")
	b.ReportMetric(f.p99(&f.gaps), "s-gap-p99")
	reportStrain(b, service)
}
