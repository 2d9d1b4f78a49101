//go:build load

package load

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// BenchmarkIsolation compares how long a new peer of the group "calm" takes to register beside an idle group, and
// beside one in trouble. Two services take turns. In every kind of trouble a worker also restarts five times a second.
func BenchmarkIsolation(b *testing.B) {
	for _, trouble := range []struct {
		name  string
		cause func(b *testing.B, address string)
	}{
		{"20,000 orphans and 400 waiting workers", orphansAndWaiters},
		{"900 streams", func(b *testing.B, address string) { hold(b, address, "/v1/events?group=troubled", 900) }},
		{"100 webhooks", func(b *testing.B, address string) { webhooks(b, address, 100, http.StatusNoContent) }},
		{"a dead webhook", deadWebhook},
	} {
		b.Run(trouble.name, func(b *testing.B) {
			idle, troubled := spawn(b).address, spawn(b).address
			trouble.cause(b, troubled)
			var alone, beside []float64
			for b.Loop() {
				alone = append(alone, register(b, idle)...)
				stop := crashLoop(b, troubled)
				beside = append(beside, register(b, troubled)...)
				stop()
			}
			b.ReportMetric(0, "ns/op")
			for _, p := range []int{50, 99} {
				of, took := percentile(alone, p), percentile(beside, p)
				b.ReportMetric(took, fmt.Sprintf("p%d-ms", p))
				b.ReportMetric(took/of, fmt.Sprintf("p%d-ratio", p))
				assert.LessOrEqual(b, took, 3*of, "p%d", p)
			}
		})
	}
}

// BenchmarkIsolationMemory reports by what factor memory grows while trouble lasts three times as long.
func BenchmarkIsolationMemory(b *testing.B) {
	p := spawn(b)
	orphansAndWaiters(b, p.address)
	deadWebhook(b, p.address)
	peak := func(rounds int) (most float64) {
		for range rounds {
			restarts(b, p.address, 500)
			most = max(most, p.mebibytes(b, "RssAnon"))
		}
		return most
	}
	early, late := peak(16), peak(48)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(late, "MiB")
	b.ReportMetric(late/early, "growth")
	assert.Less(b, late, 1.2*early)
}

func percentile(of []float64, p int) float64 {
	slices.Sort(of)
	return of[len(of)*p/100]
}

// register lets 400 peers join at random instants, and returns the milliseconds of each.
func register(b *testing.B, address string) (took []float64) {
	b.Helper()
	for range 400 {
		time.Sleep(rand.N(10 * time.Millisecond))
		began := time.Now()
		post(b, address, "/v1/heartbeats",
			fmt.Sprintf(`{"group":"calm","instance_id":"w%d","subscriptions":["s%[1]d"]}`, began.UnixNano()))
		took = append(took, time.Since(began).Seconds()*1000)
	}
	return took
}

// restarts has a worker start and end so often: each end leaves an orphan, and each start resolves it.
func restarts(b *testing.B, address string, n int) {
	b.Helper()
	for range n {
		worker := fmt.Sprintf(`{"group":"troubled","instance_id":"looping","incarnation":"%d",`, time.Now().UnixNano())
		post(b, address, "/v1/heartbeats", worker+`"subscriptions":["poison"]}`)
		post(b, address, "/v1/shutdowns", worker+`"intent":"health_failure","finished":true}`)
	}
}

func crashLoop(b *testing.B, address string) (stop func()) {
	b.Helper()
	ctx, cancel := context.WithCancel(b.Context())
	var looping sync.WaitGroup
	looping.Go(func() {
		for ctx.Err() == nil {
			restarts(b, address, 1)
			time.Sleep(200 * time.Millisecond)
		}
	})
	return func() { cancel(); looping.Wait() }
}

func orphansAndWaiters(b *testing.B, address string) {
	b.Helper()
	for worker := range 20 {
		subs := make([]string, 1000)
		for i := range subs {
			subs[i] = fmt.Sprintf(`"s-%d-%d"`, worker, i)
		}
		post(b, address, "/v1/shutdowns", fmt.Sprintf(
			`{"group":"troubled","instance_id":"w%d","intent":"graceful","finished":true,"subscriptions":[%s]}`,
			worker, strings.Join(subs, ",")))
	}
	await(b, address, "/v1/orphans?claimable=true", 20_000)
	hold(b, address, "/v1/orphans?claimable=true&wait=60s&group=calm", 200)
	hold(b, address, "/v1/orphans?claimable=true&wait=60s&group=troubled&cause=stale", 200)
}

// hold keeps n requests open until the benchmark ends.
func hold(b *testing.B, address, path string, n int) {
	b.Helper()
	var open sync.WaitGroup
	b.Cleanup(open.Wait)
	ctx := b.Context()
	for range n {
		open.Go(func() {
			for ctx.Err() == nil {
				r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, http.NoBody)
				r.Header.Set("Accept", "text/event-stream, application/json;q=0.5")
				if answer, err := http.DefaultClient.Do(r); err == nil {
					assert.Equal(b, http.StatusOK, answer.StatusCode)
					_, _ = io.Copy(io.Discard, answer.Body)
					_ = answer.Body.Close()
				}
			}
		})
	}
}

func webhooks(b *testing.B, address string, n, status int) {
	b.Helper()
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "3600")
		w.WriteHeader(status)
	}))
	b.Cleanup(receiver.Close)
	for range n {
		post(b, address, "/v1/webhooks", fmt.Sprintf(`{"url":%q,"groups":["troubled"]}`, receiver.URL))
	}
}

// deadWebhook leaves an endpoint with a full queue and a full log.
func deadWebhook(b *testing.B, address string) {
	b.Helper()
	webhooks(b, address, 1, http.StatusServiceUnavailable)
	restarts(b, address, 6000)
}
