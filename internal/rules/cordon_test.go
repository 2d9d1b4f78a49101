package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (c *crew) tryCordon(id string) error {
	return c.entry(func(d *state.Draft) error {
		_, err := placement.Cordon(d, model.PeerKey{Group: model.DefaultGroup, InstanceID: id}, "")
		return err
	})
}

func (c *crew) cordon(id string) { require.NoError(c.t, c.tryCordon(id)) }

func (c *crew) uncordon(id string) {
	key := model.PeerKey{Group: model.DefaultGroup, InstanceID: id}
	require.NoError(c.t, c.entry(func(d *state.Draft) error { return placement.Uncordon(d, key) }))
}

func TestCordon_TheWorkerHandsOverAndGetsNothingUntilItIsWithdrawn(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s{1..4}")
	c.join("b", "s{1..4}")
	c.wait(choice.SettleTime)
	c.settle()
	c.cordon("a")
	c.settle()
	assert.Len(t, c.list("b"), 4)
	c.join("a", "s{1..4}")
	c.wait(2 * choice.SettleTime)
	c.settle()
	assert.Empty(t, c.list("a"), "it outlasts a restart")
	assert.Equal(t, model.StatusHealthy, c.peer("a").Status)

	c.uncordon("a")
	c.wait(choice.SettleTime - 1)
	assert.Zero(t, c.draft.Placements.InTransition(model.DefaultGroup), "others may be uncordoned next")
	c.wait(1)
	c.settle()
	assert.Len(t, c.list("a"), 2)
}

func TestLeaveCordoned_TheOwnerServesOnUntilAnotherWorkerHasRoom(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.cordon("b")
	c.cordon("a")
	c.wait(time.Hour)
	assert.Equal(t, state.Served, c.record("s").Condition())
	assert.Equal(t, []string{"s"}, c.list("a"))
	c.uncordon("b")
	c.settle()
	assert.Equal(t, []string{"s"}, c.list("b"))
}

func TestLeaveCordoned_TheOwnerServesOnWhileItsSuccessorFailsToPrepare(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.prepared("b")
	c.cordon("a")
	require.Equal(t, []string{"s"}, c.prepares("b"))
	c.fail("b", "s")
	assert.Empty(t, c.prepares("b"))
	c.wait(time.Second)
	assert.Equal(t, []string{"s"}, c.prepares("b"))
	assert.Equal(t, []string{"s"}, c.list("a"))
}

func TestCordon_NoSubscriptionAwaitsTheReturnOfACordonedWorker(t *testing.T) {
	t.Parallel()
	waits := func(w *model.Workload) { w.ReturnWithin = time.Hour }
	c := serving2(t, waits)
	c.finish("a")
	require.Empty(t, c.list("b"))
	c.cordon("a")
	assert.Equal(t, []string{"s"}, c.list("b"))

	c = serving2(t, waits)
	c.prepared("b")
	c.cordon("b")
	c.cordon("a")
	c.leave("a")
	c.uncordon("b")
	assert.Equal(t, []string{"s"}, c.prepares("b"))
}

func TestCordon_RefusesAPeerThatChoosesItsOwnWork(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.join("chooser")
	require.ErrorIs(t, c.tryCordon("chooser"), model.ErrNotPlaced)
	require.ErrorIs(t, c.tryCordon("typo"), model.ErrNotFound)
	c.declare(func(w *model.Workload) { w.WatchOnly = true }, "s")
	require.ErrorIs(t, c.tryCordon("a"), model.ErrNotPlaced)
}

func TestLeaveCordoned_AvoidsAWorkerOnWhichTheSubscriptionHangs(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.edit(model.RemedyRestart, "s")
	c.edit(model.RemedyForce, "s")
	c.obey("b")
	c.cordon("b")
	require.ErrorIs(t, c.move("s", ""), model.ErrUnmovable)
	assert.Equal(t, []string{"s"}, c.list("b"))
	c.obey("a")
	c.settle()
	assert.Equal(t, []string{"s"}, c.list("a"), "the old handler has stopped")
}

func TestFillWorker_TakesWhatDoesNotRunBeforeWhatACordonedWorkerStillRuns(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	join := func(id string) {
		c.beating[id] = &model.Heartbeat{
			Group: model.DefaultGroup, InstanceID: id, Incarnation: "1", CanServe: []string{"s{1..4}"}, Capacity: 2,
			HasPending: true, HasSubscriptions: true,
		}
		c.send(id, func(*model.Heartbeat) {})
	}
	join("a")
	c.wait(gatherFor)
	c.settle()
	c.cordon("a")
	join("b")
	assert.Equal(t, []string{"s3", "s4"}, c.list("b"))
	assert.Equal(t, []string{"s1", "s2"}, c.list("a"))
}

func TestUncordon_CancelsThePreparationsOfTheCordon(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.prepared("b")
	c.cordon("a")
	c.uncordon("a")
	assert.Empty(t, c.prepares("b"))
	assert.Equal(t, []string{"s"}, c.list("a"))
}

func TestHandOver_TheLastWorkerDoesNotWaitForACordonedOne(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.cordon("b")
	c.leave("a")
	c.wait(lastWorkerWait)
	assert.Empty(t, c.list("a"))
}

func TestUncordon_BeginsNoRollout(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s{1..4}")
	c.join("b", "s{1..4}")
	c.wait(choice.MaxRolloutPause + 1)
	for _, id := range []string{"a", "b"} {
		c.cordon(id)
		c.settle()
		c.uncordon(id)
		c.wait(choice.SettleTime)
		c.settle()
	}
	assert.Nil(t, c.draft.Rollouts.Newest(model.DefaultGroup))
}
