package state

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestFailedHandlers_CountsEachSubscriptionOnce(t *testing.T) {
	t.Parallel()
	start := time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC)
	d := &Draft{State: New()}
	d.Open(start)
	for sub, seconds := range map[string][]int{"often": {1, 2, 3}, "once": {2}} {
		x := &Placement{Group: "g", Subscription: sub}
		for _, s := range seconds {
			at := start.Add(time.Duration(s) * time.Second)
			x.BadRuns = append(x.BadRuns, BadRun{Process: Process{ID: "w"}, At: at, Failed: true})
		}
		d.PutPlacement(Name("g", sub), x)
	}
	assert.Equal(t, 2, d.Placements.FailedHandlers("g", "w", start, 9))
	assert.Equal(t, 1, d.Placements.FailedHandlers("g", "w", start.Add(2*time.Second), 9), "only later failures")
	assert.Equal(t, 1, d.Placements.FailedHandlers("g", "w", start, 1), "it stops at the limit")
	assert.Zero(t, d.Placements.FailedHandlers("g", "other", start, 9))
}
