package state

import (
	"fmt"
	"maps"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

// fullHistory returns the records of 20 rollouts of 10,000 subscriptions on 1,000 workers.
func fullHistory() map[string][]byte {
	records := map[string][]byte{}
	d := &Draft{State: New()}
	at := time.Date(2026, 7, 27, 12, 0, 0, 123456789, time.UTC)
	for rollout := range RunsKept {
		for worker := range 1000 {
			d.Open(at)
			for i := range 10 {
				d.EndRun(&Run{
					Group: "orders", Subscription: fmt.Sprint("invoices-", 10*worker+i), Token: d.Number, EndedAt: at,
					Process: Process{
						ID:          fmt.Sprintf("orders-worker-%010d-%05d", rollout, worker),
						Incarnation: fmt.Sprintf("%032d", worker),
					},
					RunState: RunState{
						Version: fmt.Sprintf("%010d", rollout), GrantedAt: at, ReadyAt: at, End: model.RunDrained,
					},
				})
			}
			maps.Copy(records, d.Close())
		}
	}
	return records
}

func liveHeap() float64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc)
}

// BenchmarkLoadRuns reports what a full history adds to the start of a leader, to its memory and to the store.
func BenchmarkLoadRuns(b *testing.B) {
	records := fullHistory()
	stored := 0
	for _, value := range records {
		stored += len(value)
	}
	before := liveHeap()
	var s State
	for b.Loop() {
		s = New()
		require.NoError(b, s.Load(maps.Clone(records)))
	}
	b.ReportMetric((liveHeap()-before)/(1<<20), "MiB-heap")
	b.ReportMetric(float64(stored)/(1<<20), "MiB-stored")
	require.Equal(b, 200_000, s.Usage.Total(model.ResourceRuns))
	runtime.KeepAlive(records)
}

func TestLoad_TheCrashesOfAReleasedRestAreItsStreak(t *testing.T) {
	t.Parallel()
	s := New()
	require.NoError(t, s.Load(map[string][]byte{s.Placements.StoredKey(Name("g", "s")): []byte(
		`{"group":"g","subscription":"s","phase":"free","resting":true,"losses":[{"id":"a"},{"id":"b"},{"id":"c"}]}`)}))
	require.Equal(t, 3, s.Placements.Get(Name("g", "s")).Crashes())
}
