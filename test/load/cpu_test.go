//go:build load

package load

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/load/crowd"
	"github.com/coordsvc/coordsvc/test/program"
)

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
	servers := [2]process{spawn(b), spawnBare(b)}
	requests := crowd.Requests(servers[0].address, 10_000)
	join(b, servers[0], requests)
	ours, bare := costOfEach(b, servers, requests)
	b.ReportMetric(ours*1e6, "cpu-µs")
	b.ReportMetric(bare/ours, "ratio")
}

// BenchmarkHeartbeatCPUBesideTheRelease divides the processor time of one heartbeat by that of the last release.
func BenchmarkHeartbeatCPUBesideTheRelease(b *testing.B) {
	for _, c := range []struct{ names, workers int }{{3, 10_000}, {500, 40}} {
		b.Run(fmt.Sprint(c.names, " names"), func(b *testing.B) {
			servers := [2]process{spawn(b), spawnProgram(b, program.BaselineCoordsvc(b))}
			names := make([]string, c.names)
			for i := range names {
				names[i] = fmt.Sprintf("order-projection-%03d", i)
			}
			requests := crowd.RequestsWith(servers[0].address, c.workers, names)
			join(b, servers[0], requests)
			join(b, servers[1], requests)
			ours, released := costOfEach(b, servers, requests)
			b.ReportMetric(ours*1e6, "cpu-µs")
			b.ReportMetric(ours/released, "of-release")
		})
	}
}

func join(b *testing.B, server process, requests [][]byte) {
	b.Helper()
	for server.metric(b, `coordsvc_peers\{`) < len(requests) {
		_, err := crowd.Saturate(b.Context(), server.address, requests, 5*time.Second)
		require.NoError(b, err)
	}
}

// costOfEach returns two servers' seconds of processor time for a request. They take 40 short turns, which expose both
// to the same noise.
func costOfEach(b *testing.B, servers [2]process, requests [][]byte) (first, second float64) {
	b.Helper()
	const turn = 200 * time.Millisecond
	var answered, cpu [2]float64
	for b.Loop() {
		for range 40 {
			quarter := len(requests) / 4
			requests = slices.Concat(requests[quarter:], requests[:quarter]) // one turn does not reach all peers
			for i, p := range servers {
				before := p.cpuSeconds(b)
				rate, err := crowd.Saturate(b.Context(), p.address, requests, turn)
				require.NoError(b, err)
				answered[i] += rate * turn.Seconds()
				cpu[i] += p.cpuSeconds(b) - before
			}
		}
	}
	b.ReportMetric(0, "ns/op")
	return cpu[0] / answered[0], cpu[1] / answered[1]
}
