package rules

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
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

// kindSpread lets workers join a fleet at rest. It returns the largest difference in one kind between two workers.
func kindSpread(t *testing.T, ranges map[string]string, before, more int) (spread int) {
	t.Helper()
	c := newCrew(t)
	for i := range before + more {
		c.join(fmt.Sprint("w", i), slices.Sorted(maps.Values(ranges))...)
		if i+1 == before {
			c.wait(choice.SettleTime) // many names take several entries
			c.settle()
		}
	}
	c.wait(choice.SettleTime)
	c.settle()
	for kind := range ranges {
		var loads []int
		for id := range c.beating {
			loads = append(loads, c.draft.Placements.CountOfKind(model.DefaultGroup, id, kind))
		}
		require.Positive(t, slices.Max(loads), kind)
		spread = max(spread, slices.Max(loads)-slices.Min(loads))
	}
	return spread
}

func TestPlace_BalancingKeepsKindsMixed(t *testing.T) {
	t.Parallel()
	uneven := map[string]string{
		"index-#": "index-{0..11}", "mail-#.eu": "mail-{00..35}.eu", "v2-sync-#": "v2-sync-{1..7}",
	}
	assert.LessOrEqual(t, kindSpread(t, uneven, 4, 5), 2)
	for _, kinds := range []string{"ab", "abc", "abcde"} {
		for _, size := range []int{8, 12, 16, 64} {
			ranges := map[string]string{}
			for _, kind := range kinds {
				ranges[string(kind)+"-#"] = fmt.Sprintf("%c-{1..%d}", kind, size)
			}
			for _, before := range []int{1, 2, 3, 5} {
				for _, more := range []int{1, 2, 4} {
					assert.LessOrEqual(t, kindSpread(t, ranges, before, more), 2, "%v on %d+%d", ranges, before, more)
				}
			}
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
	assert.Equal(t, 6, c.draft.Placements.CountIn(model.DefaultGroup, state.Served))
	c.wait(choice.SettleTime)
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

func (c *crew) weigh(weights map[string]int) {
	require.NoError(c.t, c.entry(func(d *state.Draft) error {
		for sub, weight := range weights {
			d.QueueWeight(state.Name(model.DefaultGroup, sub), weight)
		}
		return nil
	}))
}

func TestPlace_BalancingMovesTheWeightNearestToHalfOfTheGap(t *testing.T) {
	t.Parallel()
	// "a" has s1, s3 and s5, and "b" has the others, with a weight of 100 each.
	for name, c := range map[string]struct {
		s1, s3, s5 int
		kept       []string
	}{
		"within the slack":     {150, 150, 100, []string{"s1", "s3", "s5"}},
		"the best fit":         {50, 600, 250, []string{"s1", "s3"}},
		"each is too heavy":    {160, 160, 160, []string{"s1", "s3", "s5"}},
		"half of the slack":    {190, 190, 190, []string{"s3", "s5"}},
		"one move, not two":    {50, 400, 150, []string{"s1", "s3"}},
		"a giant stays, alone": {5000, 100, 100, []string{"s1"}},
	} {
		crew := newCrew(t)
		crew.join("a", "s{1..6}")
		crew.join("b", "s{1..6}")
		crew.wait(choice.SettleTime)
		crew.settle()
		crew.wait(failures.MinHealthyRun)
		crew.weigh(map[string]int{"s1": c.s1, "s3": c.s3, "s5": c.s5})
		crew.settle()
		assert.Equal(t, c.kept, crew.list("a"), name)
	}
}

func TestPick_ChoosesByWeightButCapacityCountsNames(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	for _, id := range []string{"a", "b", "c"} {
		c.join(id, "s{1..6}")
	}
	c.send("c", func(hb *model.Heartbeat) { hb.Capacity = 3 })
	c.wait(gatherFor)
	c.settle()
	c.weigh(map[string]int{"s2": 500, "s3": 5, "s6": 5})
	c.leave("a")
	c.settle()
	assert.Equal(t, []string{"s1", "s3", "s6"}, c.list("c"))
	assert.Equal(t, []string{"s2", "s4", "s5"}, c.list("b"))
}

func TestMakeRoom_GivesOnlyALoneMarkedSubscriptionAPlaceOnTheOldVersion(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		version string
		broken  int
		swaps   bool
	}{{"v2", 1, true}, {"v2", 2, false}, {"v1", 1, false}} {
		c := newCrew(t)
		join := func(version, id string) {
			c.joinAs(version, id, "s{1..4}")
			c.send(id, func(hb *model.Heartbeat) { hb.Capacity = 2 })
		}
		join("v1", "a")
		join("v1", "old")
		c.wait(gatherFor)
		c.settle()
		join(tc.version, "new")
		c.wait(2 * choice.MaxRolloutPause)
		c.finish("a")
		c.settle()
		failing, healthy := c.list("new")[:tc.broken], c.list("old")
		c.fail("new", failing...)
		c.wait(time.Second)
		c.fail("new", failing...)
		c.settle()
		assert.Equal(t, tc.swaps, !slices.Equal(healthy, c.list("old")), tc)
	}
}
