package rules

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// inOutage returns a crew whose worker a has run 1,000 subscriptions, and now refuses them all. The worker b can take
// them, but no time has passed for a retry.
func inOutage(t *testing.T) *crew {
	t.Helper()
	c := newCrew(t)
	c.join("a", "t-{1..1000}")
	c.wait(gatherFor)
	c.catchUp()
	c.obey("a")
	c.catchUp()
	c.join("b", "t-{1..1000}")
	c.send("a", func(hb *model.Heartbeat) {
		hb.Cannot = map[string]string{}
		for _, sub := range hb.Subscriptions {
			hb.Cannot[sub] = "no database"
		}
		hb.Subscriptions = nil
	})
	c.catchUp()
	c.obey("a")
	c.catchUp()
	require.Len(t, c.beating["a"].Cannot, 1000)
	return c
}

// catchUp makes ledger entries until no placement is queued.
func (c *crew) catchUp() {
	for c.tick(); c.draft.PlacementsPending() || c.draft.Full(); {
		c.tick()
	}
}

func (c *crew) overdue() int { return len(slices.Collect(c.draft.Placements.Due(c.now))) }

func (c *crew) beatInOther(id string, follows uint64, cannot map[string]string) {
	c.beat(&model.Heartbeat{
		Group: "other", InstanceID: id, Incarnation: "i", CanServe: []string{"s"}, HasPending: true,
		HasSubscriptions: true, Follows: int64(follows), Cannot: cannot,
	})
}

func TestPlace_ServesAnotherGroupWhileRetriesAreOverdue(t *testing.T) {
	t.Parallel()
	for name, joinsEarly := range map[string]bool{"its retry is due": true, "it waits for a worker": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := inOutage(t)
			other := func() *state.Placement { return c.draft.Placements.Get(state.Name("other", "s")) }
			refusal := map[string]string{"s": "no"}
			c.postponeRetries(c.now.Add(time.Hour))
			c.beatInOther("x", 0, nil)
			c.wait(gatherFor)
			c.beatInOther("x", c.draft.Number, refusal)
			c.beatInOther("x", c.draft.Number, refusal)
			if joinsEarly {
				c.beatInOther("y", 0, nil)
			} else {
				c.wait(time.Second)
			}
			c.postponeRetries(c.now.Add(1))
			require.False(t, other().Owned())

			c.at(c.now.Add(time.Second))
			c.beatInOther("y", 0, nil)
			c.tick()
			assert.Equal(t, "y", other().Owner.ID)
			assert.Greater(t, c.overdue(), 500)
		})
	}
}

func (c *crew) postponeRetries(until time.Time) {
	require.NoError(c.t, c.entry(func(d *state.Draft) error {
		for name, old := range d.View().Placements.All(model.DefaultGroup) {
			x := *old
			x.NotBefore = until
			d.PutPlacement(name, &x)
		}
		return nil
	}))
	c.catchUp()
}

func TestWakeAfterRecoveries_DoesNotWaitForOverdueRetries(t *testing.T) {
	t.Parallel()
	c := inOutage(t)
	onset := c.now
	c.at(c.now.Add(time.Second))
	require.NoError(t, c.entry(func(d *state.Draft) error { d.QueueRecovery(model.DefaultGroup, onset); return nil }))
	woken := 0
	for _, x := range c.draft.Placements.All() {
		if !x.Owned() && x.Failures == 0 {
			woken++
		}
	}
	assert.Positive(t, woken)
	assert.Greater(t, c.overdue(), 500)
}

func TestPutPeer_QueuesOnlyWhatAWorkersReportChanges(t *testing.T) {
	t.Parallel()
	for name, waits := range map[string]time.Duration{"dropped": 0, "orphaned": timeout} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := inOutage(t)
			c.postponeRetries(c.now.Add(time.Hour))
			c.wait(waits)
			c.catchUp()
			require.Equal(t, 1000, len(c.peer("a").Drops)+c.draft.Peers.Orphaned(""))

			p := *c.peer("a")
			p.Placement = new(*p.Placement)
			p.Placement.Refusals = maps.Clone(p.Placement.Refusals)
			delete(p.Placement.Refusals, "t-7")
			c.draft.Open(c.now)
			c.draft.PutPeer(&p)
			assert.Equal(t, []string{state.Name(model.DefaultGroup, "t-7")}, slices.Collect(c.draft.DirtyPlacements()))
		})
	}
}
