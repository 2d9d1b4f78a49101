package state

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func openDraft() *Draft {
	d := &Draft{State: New()}
	d.Open(time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC))
	return d
}

func TestTimeKey_NeverWrapsAround(t *testing.T) {
	t.Parallel()
	var keys []string
	for _, year := range []int{1, 1677, 1969, 1971, 2026, 2262, 2263, 2554, 2555, 2611, 9999} {
		keys = append(keys, timeKey(time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)))
	}
	assert.True(t, slices.IsSorted(keys), "%v", keys)
}

func TestDue_YieldsEachRecordOnlyOnce(t *testing.T) {
	t.Parallel()
	d := openDraft()
	d.PutStaleGroup(&StaleGroup{Group: "stays", Until: d.Now.Add(-time.Second)})
	d.PutStaleGroup(&StaleGroup{Group: "now", Until: d.Now})
	d.PutStaleGroup(&StaleGroup{Group: "later", Until: d.Now.Add(1)})
	var seen []string
	for g := range WhileRoom(d, d.StaleGroups.Expired(d.Now)) {
		seen = append(seen, g.Group)
		d.PutStaleGroup(new(*g))
	}
	assert.Equal(t, []string{"stays", "now"}, seen)
}

func TestConsume_StopsIfTheCallerKeepsTheElement(t *testing.T) {
	t.Parallel()
	assert.Equal(t, []string{"a"}, slices.Collect(Consume(openDraft(), func() string { return "a" })))
	assert.Empty(t, slices.Collect(Consume(openDraft(), func() string { return "" })))
}

func TestDirtyQueues_TerminateIfARuleRequeuesItsRecord(t *testing.T) {
	t.Parallel()
	d, steps := openDraft(), 0
	d.EnqueuePeer("a", nil)
	for m := range d.DirtyPeers() {
		d.EnqueuePeer(m.Name, nil)
		steps++
	}
	d.dirtyClaims.Insert("a")
	for name := range d.DirtyClaims() {
		d.dirtyClaims.Insert(name)
		steps++
	}
	assert.Equal(t, 2*(1+maxRequeued), steps)
}
