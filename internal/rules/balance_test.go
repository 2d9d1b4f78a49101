package rules

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// settle lets all workers follow their lists until nothing moves.
func (c *crew) settle() {
	for {
		c.obey(slices.Sorted(maps.Keys(c.beating))...)
		if c.draft.Placements.InTransition(model.DefaultGroup) == 0 {
			return
		}
	}
}

func TestPlace_BalancingKeepsKindsMixed(t *testing.T) {
	t.Parallel()
	kinds := map[string]string{
		"index-#": "index-{0..11}", "mail-#.eu": "mail-{00..35}.eu", "v2-sync-#": "v2-sync-{1..7}",
	}
	for _, fleet := range []struct{ before, after int }{{1, 2}, {1, 5}, {2, 4}, {3, 4}, {4, 9}} {
		c := newCrew(t)
		for i := range fleet.after {
			c.join(fmt.Sprint("w", i), slices.Sorted(maps.Values(kinds))...)
			if i+1 == fleet.before {
				c.wait(gatherFor)
				c.settle()
			}
		}
		c.wait(settleAfter)
		c.settle()
		for kind := range kinds {
			var loads []int
			for id := range c.beating {
				loads = append(loads, c.draft.Placements.CountOfKind(model.DefaultGroup, id, kind))
			}
			require.Positive(t, slices.Max(loads), kind)
			assert.LessOrEqual(t, slices.Max(loads)-slices.Min(loads), 2, "%+v: %s has %v", fleet, kind, loads)
		}
	}
}

func TestPlace_MovesASubscriptionToMakeRoom(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("blue", "orders-{0..3}")
	c.join("green", "orders-{0..3}", "returns-{0..1}")
	for id := range c.beating {
		c.send(id, func(hb *model.Heartbeat) { hb.Capacity = 3 })
	}
	c.wait(gatherFor)
	c.settle()
	assert.Equal(t, 6, c.draft.Placements.In(model.DefaultGroup, state.Served))
	c.wait(settleAfter)
	assert.Zero(t, c.draft.Placements.InTransition(model.DefaultGroup), "balancing does not undo it")
}

// fullPair returns the workers "a" and "b", each with a capacity of 1, after they have got their work.
func fullPair(t *testing.T, canServe ...string) *crew {
	t.Helper()
	c := newCrew(t)
	for _, id := range []string{"a", "b"} {
		c.join(id, canServe...)
		c.send(id, func(hb *model.Heartbeat) { hb.Capacity = 1 })
	}
	c.wait(gatherFor)
	c.settle()
	return c
}

func TestPlace_AWorkerThatMakesRoomStaysWithinItsCapacity(t *testing.T) {
	t.Parallel()
	c := fullPair(t, "big-{1..2}", "s")
	c.join("idle", "big-{1..2}")
	assert.Empty(t, c.list("a"), "it has yet to stop big-1")
	assert.Len(t, c.list("b"), 1, "one move is enough")
	c.settle()
	assert.Equal(t, []string{"s"}, c.list("a"))
}

func TestPlace_SwapsASubscriptionThatFailsOnTheOnlyWorkerWithRoom(t *testing.T) {
	t.Parallel()
	c := fullPair(t, "s", "u")
	c.failAndRetry()
	c.fail("a", "s")
	c.settle()
	assert.Equal(t, []string{"s"}, c.list("b"))
	assert.Equal(t, []string{"u"}, c.list("a"))
}
