package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestPlace_MovesWorkEarlyIfADrainingOwnerCrashes(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.leaves(c.now.Sub(start), "a", time.Hour)
	c.wait(time.Minute)
	c.send("a", func(*model.Heartbeat) {})
	delete(c.beating, "a")
	c.wait(timeout - time.Second)
	require.Empty(t, c.list("b"))
	c.wait(2 * time.Second)
	assert.Equal(t, []string{"s"}, c.list("b"))
}

func TestForceHandover_AvoidsEveryHangingProcess(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.join("c", "s")
	for _, id := range []string{"a", "b"} {
		c.obey(id)
		c.pause("s", time.Time{})
		c.send(id, func(hb *model.Heartbeat) {
			hb.Subscriptions, hb.Pending, hb.Follows = nil, []string{"s"}, int64(c.draft.Number)
		})
		require.True(t, c.edit(model.RemedyResume, "s"))
		require.True(t, c.edit(model.RemedyForce, "s"))
	}
	assert.Equal(t, []string{"s"}, c.list("c"))
}

func TestPlace_LargeDeclarationDoesNotDelayAnotherGroup(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	join := func(group, incarnation, names string) {
		c.beat(&model.Heartbeat{Group: group, InstanceID: "w", Incarnation: incarnation, CanServe: []string{names}})
	}
	join("z", "1", "s")
	c.wait(gatherFor)
	join("a", "1", "p{1..10000}")
	join("z", "2", "s")
	assert.True(t, c.draft.PlacementsPending())
	assert.Equal(t, "2", c.draft.Placements.Get(state.Name("z", "s")).Owner.Incarnation)
}

// It counts allocations, so it does not run beside other tests.
func TestPlace_SearchesImmovableSubscriptionsOnce(t *testing.T) {
	c := newCrew(t)
	settle := func() {
		for c.tick(); c.size > 0; {
			c.tick()
		}
	}
	cost := func(step func()) float64 {
		warm := false
		return testing.AllocsPerRun(1, func() {
			if warm {
				step()
			}
			warm = true
		})
	}
	c.declare(func(w *model.Workload) { w.AlertAfter = time.Hour }, "unoffered{1..1000}")
	for _, id := range []string{"a1", "a2", "b1"} {
		c.join(id, id[:1]+"{1..500}")
	}
	c.join("big", "c{1..1000}")
	c.join("full", "d{1..1000}")
	c.send("full", func(hb *model.Heartbeat) { hb.Capacity = 1 })
	settle()
	c.wait(gatherFor)
	settle()
	c.obey("a1", "a2", "b1", "big", "full")
	settle()
	joining := cost(func() {
		require.NoError(t, c.entry(func(d *state.Draft) (err error) {
			for i := 0; i < 20 && err == nil; i++ {
				_, err = c.rules.Heartbeat(d, &model.Heartbeat{
					Group: model.DefaultGroup, InstanceID: fmt.Sprint("w", i), Incarnation: "1",
					CanServe: []string{"b{1..500}"},
				}, false, model.Seen{Newest: true})
			}
			return err
		}))
	})
	for i := range 20 {
		c.beating[fmt.Sprint("w", i)] = nil
	}
	settle()
	c.wait(choice.SettleTime - 1)
	balancing := cost(func() { c.wait(1) })
	require.Greater(t, c.draft.Placements.InTransition(model.DefaultGroup), 50)
	assert.Less(t, joining, 80_000.0, "a search for each worker needs 225,000")
	assert.Less(t, balancing, 400_000.0, "a search for each move needs 2,100,000")
}

func TestRemove_FreesNothingUntilTheProcessHasStoppedOrTimedOut(t *testing.T) {
	t.Parallel()
	removed := func(t *testing.T, change func(*model.Workload)) *crew {
		t.Helper()
		c := serving2(t, change)
		require.NoError(t, c.entry(func(d *state.Draft) error {
			peers.Remove(d, c.peer("a").Name(), "removed")
			return nil
		}))
		return c
	}
	t.Run("it stops slowly", func(t *testing.T) {
		t.Parallel()
		c := removed(t, nil)
		c.send("a", func(*model.Heartbeat) {})
		assert.Empty(t, c.list("a"))
		c.send("a", func(hb *model.Heartbeat) {
			hb.Subscriptions, hb.Pending, hb.Follows = nil, []string{"s"}, int64(c.draft.Number)
		})
		c.wait(4 * timeout)
		require.Equal(t, model.PhaseStopping, c.record("s").Phase)
		c.send("a", func(hb *model.Heartbeat) { hb.Pending = nil })
		assert.Equal(t, model.PhaseStarting, c.record("s").Phase)
	})
	t.Run("it finishes", func(t *testing.T) {
		t.Parallel()
		c := removed(t, nil)
		c.finish("a")
		assert.Equal(t, []string{"s"}, c.list("b"))
	})
	for stops, wait := range map[bool]time.Duration{false: timeout, true: timeout + 2*time.Second} {
		t.Run(fmt.Sprint("it is silent, and stops when cut off: ", stops), func(t *testing.T) {
			t.Parallel()
			c := removed(t, func(w *model.Workload) { w.StopWhenCutOff = stops })
			c.presence.Remove(state.Name(model.DefaultGroup, "a"))
			delete(c.beating, "a")
			c.wait(wait - 1)
			require.Empty(t, c.list("b"))
			c.wait(1)
			assert.Equal(t, []string{"s"}, c.list("b"))
			assert.Empty(t, c.record("s").BadRuns)
		})
	}
}
