package memory

import (
	"log/slog"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
)

const mib = 1 << 20

func TestBudget_RefusesWorkersBeforeItIsExhausted(t *testing.T) {
	t.Parallel()
	b := New(t.Context(), Options{Limit: 100 * mib, Logger: slog.New(slog.DiscardHandler)})
	for _, c := range []struct {
		needed              int64
		worker, connections bool
	}{
		{60 * mib, true, true},
		{60*mib + 1, false, true},
		{75 * mib, false, true},
		{75*mib + 1, false, false},
		{10 * mib, true, true},
	} {
		b.needed = func() int64 { return c.needed }
		assert.Equal(t, c.connections, !b.Exhausted(), c.needed)
		assert.Equal(t, c.worker, !b.Use().IsLow(), c.needed)
	}
}

func TestReadUsage_CountsWhatIsLiveAndNoGarbage(t *testing.T) { //nolint:paralleltest // it measures the process
	runtime.GC()
	before := readUsage().needed()
	kept := make([]byte, 32*mib)
	runtime.GC()
	assert.InDelta(t, 32*mib, readUsage().needed()-before, 4*mib)
	runtime.KeepAlive(kept)
	runtime.GC()
	assert.InDelta(t, before, readUsage().needed(), 4*mib)
}

// run allocates at a rate for ten seconds. It returns the last percentage, and counts the ends of bursts.
func (p *pacer) run(live, perSecond, threshold int64) (percent, bursts int) {
	for range 40 {
		var ended bool
		percent, ended = p.next(usage{live: live, allocated: p.allocated + perSecond/4}, threshold)
		if ended {
			bursts++
		}
	}
	return percent, bursts
}

func TestPacer_LetsTheHeapGrowWithTheWork(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		live, perSecond, threshold int64
		want                       int
	}{
		"tiny and busy":        {0, 500 * mib, 0, 300},
		"small and busy":       {32 * mib, 500 * mib, 0, 200},
		"medium and busy":      {400 * mib, 500 * mib, 0, 50},
		"large and busy":       {4096 * mib, 500 * mib, 0, 30},
		"at rest":              {200 * mib, 6 * mib, 0, 20},
		"in between":           {64 * mib, 7 * mib, 0, 50},
		"close to its limit":   {50 * mib, 500 * mib, 75 * mib, 50},
		"beyond the threshold": {400 * mib, 500 * mib, 300 * mib, 20},
	} {
		got, _ := new(pacer).run(c.live, c.perSecond, c.threshold)
		assert.Equal(t, c.want, got, name)
	}
}

func TestPacer_ReportsTheEndOfABurstOnce(t *testing.T) {
	t.Parallel()
	var p pacer
	for i, step := range []struct {
		perSecond int64
		want      int
	}{{6 * mib, 0}, {500 * mib, 0}, {15 * mib, 0}, {6 * mib, 1}, {15 * mib, 0}, {6 * mib, 0}} {
		_, bursts := p.run(200*mib, step.perSecond, 0)
		assert.Equal(t, step.want, bursts, i)
	}
}
