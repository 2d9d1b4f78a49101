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
	const peers, turn = 10_000, 200 * time.Millisecond // short turns expose both to the same noise
	servers := [2]process{spawn(b), spawnBare(b)}
	requests := crowd.Requests(servers[0].address, peers)
	_, err := crowd.Saturate(b.Context(), servers[0].address, requests, 5*time.Second)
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
