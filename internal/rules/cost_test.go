package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// The record is encoded whole, which allocates a few times for each orphan. Rebuilding its indexes takes 70 each.
func TestTakeOver_ReindexesOnlyTheResolvedOrphan(t *testing.T) {
	const orphans, taken = 1000, 20
	w := newWorld(t, start, time.Hour)
	subs := make([]string, orphans)
	for i := range subs {
		subs[i] = fmt.Sprint("s", i)
	}
	w.beats(0, "old", 1, subs...)
	w.leaves(0, "old", time.Minute)
	next := 0
	allocations := testing.AllocsPerRun(taken-1, func() {
		w.beats(0, fmt.Sprint("w", next), 0, subs[next])
		next++
	})
	assert.Less(t, allocations, 10.0*orphans)
	assert.Equal(t, orphans-taken, w.draft.Peers.Orphaned(""))
}
