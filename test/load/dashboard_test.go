//go:build load

package load

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/test/load/crowd"
)

const (
	fleet     = 10_000
	perSecond = 2_000
	people    = 200
)

// fleetOptions give each peer time for its turn: the whole fleet beats once in five seconds.
func fleetOptions() app.Options {
	o := app.Defaults()
	o.HeartbeatTimeout = new(15 * time.Second)
	return o
}

// BenchmarkPage reports how long a page takes and how much it weighs while 10,000 peers beat.
func BenchmarkPage(b *testing.B) {
	address := serve(b, fleetOptions())
	if err := crowd.Announce(b.Context(), address, fleet); err != nil {
		b.Fatal(err)
	}
	beating(b, address)
	for _, path := range []string{
		"/", "/peers", "/peers?sort=load", "/peers?by=version", "/subscriptions",
	} {
		b.Run(path, func(b *testing.B) { measurePage(b, address, path) })
	}
}

func measurePage(b *testing.B, address, path string) {
	b.Helper()
	var times []float64
	heaviest := int64(0)
	for b.Loop() {
		for range 50 {
			took, size, err := crowd.Page(b.Context(), address, path)
			if err != nil {
				b.Fatal(err)
			}
			times, heaviest = append(times, took.Seconds()*1000), max(heaviest, size)
			time.Sleep(30 * time.Millisecond)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(times), "ms-median")
	b.ReportMetric(times[len(times)*95/100], "ms-p95")
	b.ReportMetric(float64(heaviest)/1024, "KiB")
	if slow := times[len(times)*95/100]; slow >= 50 || heaviest > 100<<10 {
		b.Errorf("p95 is %.1f ms and the heaviest answer %d bytes; promised are less than 50 ms and at most 100 KiB",
			slow, heaviest)
	}
}

// beating has the fleet beat until the benchmark ends.
func beating(b *testing.B, address string) {
	b.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- crowd.Beat(ctx, address, crowd.Requests(address, fleet), perSecond) }()
	b.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			b.Error(err)
		}
	})
}

// BenchmarkDashboards reports what 200 open dashboards cost: memory, and the share of heartbeats that a saturated
// service answers with them to those without, in turns.
func BenchmarkDashboards(b *testing.B) {
	address := serve(b, fleetOptions())
	if err := crowd.Announce(b.Context(), address, fleet); err != nil {
		b.Fatal(err)
	}
	all := crowd.Requests(address, fleet)
	beat := func() float64 {
		rate, err := crowd.Saturate(b.Context(), address, all, 2*time.Second)
		if err != nil {
			b.Fatal(err)
		}
		return rate
	}
	beat()
	var with, without, ratios, memory, fetches []float64
	alone := beat()
	for b.Loop() {
		before := inUse()
		d, err := crowd.Open(b.Context(), address, people)
		if err != nil {
			b.Fatal(err)
		}
		began := time.Now()
		watched := beat()
		during := time.Since(began).Seconds()
		memory = append(memory, float64(inUse()-before)/(1<<20))
		pages, _ := d.Fetched()
		if err := d.Close(); err != nil {
			b.Fatal(err)
		}
		earlier := alone
		alone = beat() // the mean of before and after: the machine itself is faster at one time than at another
		with, without = append(with, watched), append(without, alone)
		ratios = append(ratios, 2*watched/(earlier+alone))
		fetches = append(fetches, float64(pages)/during)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(without), "heartbeats/s")
	b.ReportMetric(median(with), "watched/s")
	b.ReportMetric(median(ratios), "ratio")
	b.ReportMetric(slices.Max(memory), "MiB")
	b.ReportMetric(median(fetches), "fetches/s")
	if ratio, most := median(ratios), slices.Max(memory); ratio <= 0.9 || most >= 64 {
		b.Errorf("the ratio is %.3f and the cost %.1f MiB; promised are more than 0.9 and less than 64 MiB", ratio,
			most)
	}
}

// inUse is what is alive, stacks included; the dashboards' own side of it counts too.
func inUse() int64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc + m.StackInuse)
}

// BenchmarkGroupPage reports the same for the page of a group with 10,000 subscriptions. Each has moved three times.
func BenchmarkGroupPage(b *testing.B) {
	const subscriptions, moves = 10_000, 3
	for _, workers := range []int{20, 1000} {
		b.Run(fmt.Sprint(workers, " workers"), func(b *testing.B) {
			service := spawn(b, "--heartbeat-timeout", "15s")
			for i := range workers {
				placedWorker(b, "http://"+service.address, "g", fmt.Sprint("w", i), "p-{1..10000}", func() {})
			}
			for range moves {
				await(b, service.address, "/v1/workloads/g/subscriptions?condition=served", subscriptions)
				post(b, service.address, "/v1/workloads/g/restart", `{"all": true}`)
			}
			await(b, service.address, "/v1/workloads/g/subscriptions?condition=served", subscriptions)
			for _, path := range []string{"/groups/g", "/", "/subscriptions", "/peers?sort=load"} {
				b.Run(path, func(b *testing.B) { measurePage(b, service.address, path) })
			}
		})
	}
}
