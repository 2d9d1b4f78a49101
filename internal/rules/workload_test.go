package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestClaim_GroupMigratesToPlacementAndBack(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.beats(0, "old", 1, "s")
	c.join("new", "s")
	c.wait(gatherFor)
	assert.Empty(t, c.list("new"), "what an old worker reports is served")

	c.leaves(gatherFor, "old", time.Minute)
	assert.Empty(t, c.list("new"), "it may still run")
	c.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: "old", Intent: model.IntentGraceful, Finished: true,
		HasDrainTimeout: true,
	})
	assert.Equal(t, []string{"s"}, c.list("new"))
	c.beats(gatherFor, "back", 0)
	_, err := c.claims("back", "s")
	require.ErrorIs(t, err, model.ErrClaimTaken, "it is starting")
	c.obey("new")
	placed := c.record("s").Token

	c.leaves(gatherFor, "new", time.Minute)
	claim, err := c.claims("back", "s")
	require.NoError(t, err)
	assert.False(t, claim.Ready)
	assert.Greater(t, claim.Token, placed)
	c.obey("new")
	c.tick()
	assert.True(t, c.draft.Claims.Get(claim.Name()).Ready, "the orphan stays for the workers that claim")
}

func TestLostSubscriptions_RecoveredPeerLosesToNewOwner(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.beats(0, "old", 1, "s")
	c.join("new", "s")
	c.wait(timeout + time.Second)
	c.tick()
	require.Equal(t, []string{"s"}, c.list("new"))
	c.beats(c.now.Sub(start), "old", 1, "s")
	assert.Equal(t, []model.Loss{{Subscription: "s", Holder: "new", FencingToken: c.record("s").Token}},
		c.rules.Peers().LostSubscriptions(&c.draft.State, c.peer("old"),
			&model.Heartbeat{Subscriptions: []string{"s"}}))
	assert.Equal(t, []string{"s"}, c.list("new"))
}

func TestServeList_IsNilIfPlacementIsOff(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.declare(func(w *model.Workload) { w.WatchOnly = true }, "s")
	assert.Nil(t,
		c.rules.Placement().ServeList(&c.draft.State, c.now, c.beating["a"].Key(), c.beating["a"].Incarnation))
	assert.Equal(t, state.Served, c.record("s").Condition())
	c.declare(nil, "s")
	assert.Equal(t, []string{"s"}, c.list("a"))
}

func TestOfferUnchanged_NewRevisionAloneNeedsNoWrite(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	known := func(id string) bool {
		hb := *c.beating[id]
		hb.Follows = int64(c.draft.Number)
		return c.rules.Placement().OfferUnchanged(&c.draft.State, c.now, c.peer(id), &hb)
	}
	c.pause("s", time.Time{})
	assert.False(t, known("a"))
	assert.True(t, known("b"))
}

func TestRoomForNames_OneGroupCannotFillTheStore(t *testing.T) {
	t.Parallel()
	d := &state.Draft{State: state.New()}
	d.Open(start)
	offer := func(group string, n int) error {
		_, err := newCrew(t).rules.Heartbeat(d, &model.Heartbeat{
			Group: group, InstanceID: fmt.Sprint("w", n), Incarnation: "1",
			CanServe: []string{fmt.Sprint(n, "-{1..10000}")},
		}, false, model.Seen{Newest: true})
		return err
	}
	for n := range 10 {
		require.NoError(t, offer("greedy", n))
	}
	require.ErrorIs(t, offer("greedy", 10), model.ErrLimit)
	require.NoError(t, offer("other", 10))
}
