//go:build load

package load

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/load/crowd"
	"github.com/coordsvc/coordsvc/test/program"
)

// BenchmarkHeartbeats lets the service and a bare server take turns, and reports the medians and their ratio: to a
// server that has the same timeouts for slow clients, and to one that anybody may hold up.
func BenchmarkHeartbeats(b *testing.B) {
	bare := http.HandlerFunc(decodeOnly)
	for _, yardstick := range []struct {
		name   string
		server *http.Server
	}{
		{"same timeouts", app.NewServer(bare, slog.New(slog.DiscardHandler))},
		{"no timeouts", &http.Server{Handler: bare}}, //nolint:gosec // that is the point
	} {
		b.Run(yardstick.name, func(b *testing.B) {
			s := httptest.NewUnstartedServer(nil)
			s.Config = yardstick.server
			s.Start()
			b.Cleanup(s.Close)
			rates, of, ratio := takeTurns(b, serve(b, app.Defaults()), s.Listener.Addr().String(), 10_000)
			b.ReportMetric(rates, "heartbeats/s")
			b.ReportMetric(of, "bare/s")
			b.ReportMetric(ratio, "ratio")
		})
	}
}

// BenchmarkHeartbeatsThroughAStandby reports how many heartbeats the leader takes from a replica that passes them on,
// to those that it takes directly. Both, Consul and the callers share the machine.
func BenchmarkHeartbeatsThroughAStandby(b *testing.B) {
	consul := engine.StartConsul(b, 1)
	var replicas []string
	for _, identity := range []string{"a", "b"} {
		o := app.Defaults()
		o.Identity, o.Consul.Addr = identity, consul.Addr(1)
		replicas = append(replicas, serve(b, o)) // the first one leads
	}
	passedOn, direct, ratio := takeTurns(b, replicas[1], replicas[0], 1000) // new ones keep Consul busy for a while
	b.ReportMetric(passedOn, "passed-on/s")
	b.ReportMetric(direct, "direct/s")
	b.ReportMetric(ratio, "ratio")
}

// takeTurns lets a server and a yardstick take heartbeats of so many peers in turns, and answers the medians of their
// rates and of the ratio.
func takeTurns(b *testing.B, server, yardstick string, peers int) (rate, of, ratio float64) {
	b.Helper()
	const turn = time.Second
	toServer, toYardstick := crowd.Requests(server, peers), crowd.Requests(yardstick, peers)
	measure := func(address string, all [][]byte) float64 {
		rate, err := crowd.Saturate(b.Context(), address, all, turn)
		if err != nil {
			b.Fatal(err)
		}
		return rate
	}
	// All peers are known and both are warm before anything counts.
	for sent := 0.0; sent < float64(2*peers); {
		sent += measure(server, toServer) * turn.Seconds()
	}
	measure(yardstick, toYardstick)
	var rates, yardsticks, ratios []float64
	for b.Loop() {
		r, y := measure(server, toServer), measure(yardstick, toYardstick)
		rates, yardsticks, ratios = append(rates, r), append(yardsticks, y), append(ratios, r/y)
	}
	b.ReportMetric(0, "ns/op")
	return median(rates), median(yardsticks), median(ratios)
}

// BenchmarkMemory reports what a peer with three subscriptions costs at a hundred thousand of them.
func BenchmarkMemory(b *testing.B) {
	const peers = 100_000
	var costs []float64
	o := app.Defaults()
	o.HeartbeatTimeout = new(time.Hour) // nobody beats twice here, and a fleet that turns stale is another measurement
	for b.Loop() {
		address := serve(b, o)
		before := heap()
		beat(b, address, peers)
		costs = append(costs, float64(settledHeap(b)-before)/peers)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(costs), "B/peer")
}

// beat sends a heartbeat of each of so many peers in a hundred groups, which have three subscriptions of their own.
func beat(b *testing.B, address string, peers int, labels ...string) {
	b.Helper()
	const batch = 1000
	for first := 0; first < peers; first += batch {
		var body strings.Builder
		for i := first; i < first+batch; i++ {
			fmt.Fprintf(&body,
				`,{"instance_id":"worker-%06d","group":"group-%d","subscriptions":["a-%d","b-%d","c-%d"],"labels":{%s}}`,
				i, i%100, i, i, i, strings.Join(labels, ","))
		}
		post(b, address, "/v1/heartbeats/batch", `{"heartbeats":[`+body.String()[1:]+`]}`)
	}
}

// BenchmarkTimeoutToWebhook reports how long after the end of its heartbeat timeout a silent peer's event arrives.
func BenchmarkTimeoutToWebhook(b *testing.B) {
	o := app.Defaults()
	o.HeartbeatTimeout = new(500 * time.Millisecond)
	address := serve(b, o)
	arrived := make(chan time.Time, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err == nil {
			arrived <- time.Now()
		}
	}))
	b.Cleanup(receiver.Close)
	post(b, address, "/v1/webhooks", fmt.Sprintf(`{"url":%q,"event_types":["peer.stale"]}`, receiver.URL))
	var waits []float64
	for i := 0; b.Loop(); i++ {
		beat := time.Now()
		post(b, address, "/v1/heartbeats", fmt.Sprintf(`{"instance_id":"worker-%d","group":"group-%d"}`, i, i))
		waits = append(waits, float64((<-arrived).Sub(beat.Add(*o.HeartbeatTimeout)).Microseconds())/1000)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(waits), "ms-to-webhook")
	b.ReportMetric(slices.Max(waits), "ms-to-webhook-max")
}

// onEachStore runs a benchmark on the embedded store, and on each engine but Kubernetes.
func onEachStore(b *testing.B, benchmark func(b *testing.B, o app.Options)) {
	b.Helper()
	b.Run("embedded", func(b *testing.B) {
		o := app.Defaults()
		benchmark(b, o)
	})
	b.Run("postgres", func(b *testing.B) {
		db, o := engine.StartPostgres(b, 1), app.Defaults()
		o.Store.URL = db.URL(db.Addr(1))
		benchmark(b, o)
	})
	b.Run("consul", func(b *testing.B) {
		consul := engine.StartConsul(b, 1)
		o := app.Defaults()
		o.Consul.Addr = consul.Addr(1)
		benchmark(b, o)
	})
	for _, name := range engine.Stores() {
		b.Run(name, func(b *testing.B) {
			o := app.Defaults()
			o.Store.URL = engine.StartStore(b, name, 1).URL()
			benchmark(b, o)
		})
	}
}

// BenchmarkMassEvent reports how long after their timeout 10,000 peers that vanish at once are recorded and
// told, each of them.
func BenchmarkMassEvent(b *testing.B) {
	onEachStore(b, func(b *testing.B, o app.Options) {
		const peers = 10_000
		o.HeartbeatTimeout = new(10 * time.Second)
		address := serve(b, o)
		var took []float64
		for b.Loop() {
			for range 2 { // the first time, they are news
				beat(b, address, peers)
			}
			due := time.Now().Add(*o.HeartbeatTimeout)
			await(b, address, "/v1/peers?status=stale&limit=1", peers)
			took = append(took, time.Since(due).Seconds())
		}
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(median(took), "s-to-tell")
	})
}

// BenchmarkStart reports the time from the start of the binary to its first stored change, and its peak memory, with
// known peers that have three subscriptions each.
func BenchmarkStart(b *testing.B) {
	b.Run("100000", func(b *testing.B) { benchmarkStart(b, 100_000) })
	b.Run("250000", func(b *testing.B) {
		benchmarkStart(b, 250_000, `"version":"2026.12.4"`, `"zone":"eu-west-1a"`, `"node":"node-17"`, `"app":"shop"`)
	})
}

func benchmarkStart(b *testing.B, peers int, labels ...string) {
	b.Helper()
	onEachStore(b, func(b *testing.B, o app.Options) {
		args := []string{
			"--data-dir", b.TempDir(), "--consul-addr", o.Consul.Addr, "--store-url", o.Store.URL,
		}
		path := program.Current(b) // outside the measured time
		first := spawnProgram(b, path, args...)
		beat(b, first.address, peers, labels...)
		first.stop()
		var took, peak []float64
		for b.Loop() {
			began := time.Now()
			p := spawnProgram(b, path, args...)
			post(b, p.address, "/v1/plans", `{"strategy":"sticky"}`)
			await(b, p.address, "/v1/peers?status=healthy&limit=1", peers)
			took, peak = append(took, time.Since(began).Seconds()), append(peak, p.mebibytes(b, "VmHWM"))
			p.stop()
		}
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(median(took), "s-to-answer")
		b.ReportMetric(slices.Max(peak), "peak-MiB")
		if o.Consul.Addr+o.Store.URL != "" && (median(took) > 20 || slices.Max(peak) > 1024) {
			b.Errorf("the promise is 20 s and 1,024 MiB; it took %.1f s and %.0f MiB", took, peak)
		}
	})
}

// await asks for a list until so many are on it.
func await(b *testing.B, address, list string, total int) {
	b.Helper()
	for {
		r, err := http.NewRequestWithContext(b.Context(), http.MethodGet, "http://"+address+list, http.NoBody)
		if err != nil {
			b.Fatal(err)
		}
		if answer, err := http.DefaultClient.Do(r); err == nil {
			var found struct{ Total int }
			err = json.NewDecoder(answer.Body).Decode(&found)
			_ = answer.Body.Close()
			if err == nil && answer.StatusCode == http.StatusOK && found.Total == total {
				return
			}
		}
		select {
		case <-b.Context().Done():
			b.Fatal(b.Context().Err())
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// serve runs the service on a free port until the benchmark ends, with a store of its own.
func serve(b *testing.B, o app.Options) string {
	b.Helper()
	o.DataDir = b.TempDir()
	address, stop := run(b, o)
	b.Cleanup(stop)
	return address
}

// run runs the service on a free port until stop is called.
func run(b *testing.B, o app.Options) (address string, stop func()) {
	b.Helper()
	listening := make(chan string, 1)
	o.Listen, o.LogOutput = "127.0.0.1:0", io.Discard
	o.OnListening = func(a net.Addr) { listening <- a.String() }
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- app.Run(ctx, o) }()
	stop = func() {
		cancel()
		if err := <-ended; err != nil {
			b.Error(err)
		}
	}
	select {
	case address = <-listening:
	case err := <-ended:
		b.Fatal(err)
	}
	return address, stop
}

func post(b *testing.B, address, path, body string) {
	b.Helper()
	r, err := http.NewRequestWithContext(b.Context(), http.MethodPost, "http://"+address+path, strings.NewReader(body))
	if err != nil {
		b.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		b.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode >= 300 || bytes.Contains(text, []byte(`"problem"`)) {
		b.Fatalf("%s: %d %v %.300s", path, answer.StatusCode, err, text)
	}
}

func heap() int64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// settledHeap is the heap once what is still to be written is written: two looks a second apart that agree
// within a percent.
func settledHeap(b *testing.B) int64 {
	b.Helper()
	last := heap()
	for range 120 {
		time.Sleep(time.Second)
		now := heap()
		if d := now - last; d < now/100 && -d < now/100 {
			return now
		}
		last = now
	}
	b.Fatal("the heap does not settle")
	return 0
}

func median(of []float64) float64 {
	slices.Sort(of)
	return of[len(of)/2]
}
