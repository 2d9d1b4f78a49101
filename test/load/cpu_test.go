//go:build load

package load

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/test/load/crowd"
)

// TestMain lets this binary stand in for `coordsvc serve --listen ADDRESS`, as the bare server.
func TestMain(m *testing.M) {
	if len(os.Args) < 4 || os.Args[1] != "serve" {
		os.Exit(m.Run())
	}
	server := app.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet { // spawn waits for an empty list
			_, _ = io.WriteString(w, "{}")
			return
		}
		decodeOnly(w, r)
	}), slog.New(slog.DiscardHandler))
	server.Addr = os.Args[3]
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	go func() { _ = server.ListenAndServe(); stop() }()
	<-ctx.Done()
}

// cpuSeconds is the processor time that the process has used. Linux counts it in hundredths of a second.
func (p process) cpuSeconds(b *testing.B) float64 {
	b.Helper()
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.pid))
	require.NoError(b, err)
	var user, system float64
	_, err = fmt.Sscan(strings.Join(strings.Fields(string(stat))[13:15], " "), &user, &system)
	require.NoError(b, err)
	return (user + system) / 100
}

// BenchmarkHeartbeatCPU reports the processor time of one heartbeat, and the bare server's divided by it.
func BenchmarkHeartbeatCPU(b *testing.B) {
	self, err := os.Executable()
	require.NoError(b, err)
	const peers, turn = 10_000, 200 * time.Millisecond // short turns expose both to the same noise
	servers := [2]process{spawn(b), spawnProgram(b, self)}
	requests := crowd.Requests(servers[0].address, peers)
	_, err = crowd.Saturate(b.Context(), servers[0].address, requests, 5*time.Second)
	require.NoError(b, err)
	await(b, servers[0].address, "/v1/peers?limit=1", peers)
	var answered, cpu [2]float64
	for b.Loop() {
		for range 40 {
			requests = slices.Concat(requests[peers/4:], requests[:peers/4]) // one turn does not reach all peers
			for i, p := range servers {
				before := p.cpuSeconds(b)
				rate, err := crowd.Saturate(b.Context(), p.address, requests, turn)
				require.NoError(b, err)
				answered[i] += rate * turn.Seconds()
				cpu[i] += p.cpuSeconds(b) - before
			}
		}
	}
	ours, bare := cpu[0]/answered[0], cpu[1]/answered[1]
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ours*1e6, "cpu-µs")
	b.ReportMetric(bare/ours, "ratio")
}
