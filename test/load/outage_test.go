//go:build load

package load

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/load/crowd"
)

// BenchmarkOutage lets 20,000 subscriptions on 80 workers fail for ten minutes. Until all run again, it restarts a
// subscription of another group twice a second, and reports the time until the next owner's handler runs.
func BenchmarkOutage(b *testing.B) {
	const names, workers, outage = 20_000, 80, 10 * time.Minute
	f := newFleet(b, spawnWithDefaults(b))
	var failing atomic.Bool
	for i := range workers {
		f.run(&crowd.Worker{
			Address: f.address, ID: fmt.Sprint("orders-", i), Version: "a", Tally: f.tally, Answered: &f.answered,
			CanServe: fmt.Sprintf("part%d-{1..%d}", i%2, names/2), Failing: &failing, // a list has 10,000 names at most
		})
	}
	allRun := func() bool { return f.tally.Running() == names }
	require.Eventually(b, allRun, 2*time.Minute, 10*time.Millisecond)
	started := make(chan time.Time, 1)
	for _, id := range []string{"a", "b"} {
		placedWorker(b, "http://"+f.address, "other", id, "s", func() { started <- time.Now() })
	}
	<-started

	cpu := f.cpuSeconds(b)
	failing.Store(true)
	var handovers []time.Duration
	handOverUntil := func(done func() bool) {
		for ; !done(); time.Sleep(time.Second / 2) {
			asked := time.Now()
			restartOther(b, f.address)
			handovers = append(handovers, (<-started).Sub(asked))
		}
	}
	back := time.Now().Add(outage)
	handOverUntil(func() bool { return time.Now().After(back) })
	cores := (f.cpuSeconds(b) - cpu) / outage.Seconds()
	failing.Store(false)
	handOverUntil(func() bool { return allRun() || time.Since(back) > 5*time.Minute })
	require.True(b, allRun())

	slices.Sort(handovers)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(handovers[len(handovers)/2].Seconds(), "s-handover-p50")
	b.ReportMetric(slices.Max(handovers).Seconds(), "s-handover-max")
	b.ReportMetric(cores, "cores")
	b.ReportMetric(time.Since(back).Seconds(), "s-until-all-run")
	require.Less(b, slices.Max(handovers), time.Second)
}

func restartOther(b *testing.B, address string) {
	b.Helper()
	request, err := http.NewRequestWithContext(b.Context(), http.MethodPost,
		"http://"+address+"/v1/workloads/other/restart", strings.NewReader(`{"all":true}`))
	require.NoError(b, err)
	request.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(request)
	require.NoError(b, err)
	require.NoError(b, answer.Body.Close())
	require.Equal(b, http.StatusOK, answer.StatusCode)
}
