package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (c *crew) move(sub, to string) error {
	return c.entry(func(d *state.Draft) error {
		_, err := c.rules.Placement().Move(d, model.SubscriptionKey{Group: model.DefaultGroup, Subscription: sub}, to)
		return err
	})
}

func TestMove_BalancingMovesOthersAndLeavesThePinnedAlone(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s{1..4}")
	c.join("b", "s{1..4}")
	c.wait(choice.SettleTime)
	c.settle()
	c.wait(failures.MinHealthyRun)
	require.Equal(t, []string{"s1", "s3"}, c.list("a"))
	require.NoError(t, c.move("s2", "b"), "it stays where it is")
	require.NoError(t, c.move("s1", ""))
	c.settle()
	c.wait(failures.MinHealthyRun)
	c.settle()
	assert.Equal(t, []string{"s1", "s2"}, c.list("b"))
	require.NoError(t, c.move("s3", "b"))
	require.NoError(t, c.move("s4", "b"))
	c.settle()
	assert.Empty(t, c.list("a"))
	assert.Equal(t, "by an operator", c.draft.Runs.Of(model.DefaultGroup, "s3")[0].Detail)

	c.wait(failures.MinHealthyRun)
	c.edit(model.RemedyResume, "s3")
	c.settle()
	assert.Equal(t, []string{"s3"}, c.list("a"))
}

func TestRemedy_UnpinEndsOnlyThePin(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	assert.False(t, c.edit(model.RemedyUnpin, "s"))
	c.join("a", "s") // a crash
	c.settle()
	require.NoError(t, c.move("s", c.record("s").Owner.ID))
	require.True(t, c.edit(model.RemedyUnpin, "s"))
	assert.Empty(t, c.record("s").PinnedTo)
	assert.Len(t, c.record("s").BadRuns, 1)

	c.pause("s", time.Time{})
	c.edit(model.RemedyUnpin, "s")
	assert.NotNil(t, c.record("s").Pause)
}

func TestCheckPin_EndsWhenTheSubscriptionLosesItsOwner(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		happens func(*crew)
		pinned  string
	}{
		"a new config":  {func(c *crew) { c.put("s", "1") }, "a"},
		"a restart":     {func(c *crew) { c.edit(model.RemedyRestart, "s") }, ""},
		"a failure":     {func(c *crew) { c.fail("a", "s") }, ""},
		"a drain":       {func(c *crew) { c.leave("a") }, ""},
		"a cordon":      {func(c *crew) { c.cordon("a") }, ""},
		"a new process": {func(c *crew) { c.join("a", "s") }, ""},
	} {
		crew := serving2(t, nil)
		require.NoError(t, crew.move("s", "a"))
		c.happens(crew)
		crew.settle()
		assert.Equal(t, c.pinned, crew.record("s").PinnedTo, name)
	}
}

func TestMove_AStagedWorkerPreparesFirst(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.join("c", "s")
	c.prepared("b")
	c.prepared("c")
	require.NoError(t, c.move("s", "c"))
	begun := c.record("s").Preparation
	for _, again := range []string{"c", ""} {
		require.NoError(t, c.move("s", again))
		assert.Same(t, begun, c.record("s").Preparation)
	}
	require.NoError(t, c.move("s", "a"))
	assert.Empty(t, c.prepares("c"), "a move to the owner cancels it")

	require.NoError(t, c.move("s", "b"))
	c.refuse("b", "no memory", "s")
	assert.Equal(t, []string{"s"}, c.list("a"))
	assert.Empty(t, c.record("s").PinnedTo)

	require.NoError(t, c.move("s", "c"))
	c.prepared("c", "s")
	c.settle()
	assert.Equal(t, []string{"s"}, c.list("c"))
	assert.Equal(t, "c", c.record("s").PinnedTo)
}

func TestMove_EndsTheWaitOfASubscriptionWithoutAnOwner(t *testing.T) {
	t.Parallel()
	c := serving2(t, func(w *model.Workload) { w.ReturnWithin = time.Hour })
	c.join("c", "s")
	c.finish("a")
	require.True(t, c.record("s").AwaitsReturn)
	require.NoError(t, c.move("s", "c"))
	assert.Equal(t, []string{"s"}, c.list("c"))
}

func TestMove_NamesTheObstacle(t *testing.T) {
	t.Parallel()
	offer := func(change func(*model.Heartbeat)) func(*crew) { return func(c *crew) { c.send("b", change) } }
	for obstacle, c := range map[string]struct {
		to      string
		prepare func(*crew)
	}{
		`no worker "typo"`: {"typo", func(*crew) {}},
		"it is paused":     {"b", func(c *crew) { c.pause("s", time.Time{}) }},
		"placement turned off": {
			"b", func(c *crew) { c.declare(func(w *model.Workload) { w.WatchOnly = true }, "s") },
		},
		`"b" is draining`:       {"b", func(c *crew) { c.leave("b") }},
		`"b" is cordoned`:       {"b", func(c *crew) { c.cordon("b") }},
		"no other healthy":      {"", func(c *crew) { c.cordon("b") }},
		`"b" does not offer it`: {"b", offer(func(hb *model.Heartbeat) { hb.CanServe = []string{"t"} })},
		"refuses it: no disk":   {"b", func(c *crew) { c.refuse("b", "no disk", "s") }},
		`"b" is full`: {"b", offer(func(hb *model.Heartbeat) {
			hb.CanServe = []string{"s", "t"}
			hb.Capacity = 1
		})},
	} {
		crew := serving2(t, nil)
		c.prepare(crew)
		err := crew.move("s", c.to)
		require.ErrorIs(t, err, model.ErrUnmovable, obstacle)
		assert.ErrorContains(t, err, obstacle)
	}
	require.ErrorIs(t, serving2(t, nil).move("typo", "b"), model.ErrNotFound)
}

func TestMove_OutlastsTheLossOfTheOldOwner(t *testing.T) {
	t.Parallel()
	for _, stop := range []bool{false, true} {
		c := serving2(t, func(w *model.Workload) {
			w.ReturnWithin = time.Hour
			w.StopWhenCutOff = stop
		})
		c.join("c", "s")
		require.NoError(t, c.move("s", "c"))
		delete(c.beating, "a")
		c.wait(2 * timeout)
		assert.Equal(t, []string{"s"}, c.list("c"))
	}
}

func TestDisplace_TakesAPinnedSubscriptionLast(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s1", "s2", "rare")
	c.send("a", func(hb *model.Heartbeat) { hb.Capacity = 2 })
	c.pause("rare", time.Time{})
	c.wait(gatherFor)
	c.settle()
	require.NoError(t, c.move("s1", "a"))
	c.join("b", "s1", "s2")
	c.edit(model.RemedyResume, "rare")
	c.settle()
	assert.Equal(t, []string{"rare", "s1"}, c.list("a"))
}

func TestMove_TheRunOfAnOwnerThatNeverStoppedEndsAtItsLastHeartbeat(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.wait(time.Minute)
	c.obey("a")
	frozenAt := c.now
	delete(c.beating, "a")
	c.wait(time.Second)
	require.NoError(t, c.entry(func(d *state.Draft) error {
		_, err := c.rules.Placement().Move(d, model.SubscriptionKey{Group: model.DefaultGroup, Subscription: "s"}, "b")
		return err
	}))
	c.wait(timeout)
	require.Equal(t, []string{"s"}, c.list("b"))
	run := c.draft.Runs.Of(model.DefaultGroup, "s")[0]
	assert.Equal(t, "by an operator; its worker did not confirm the stop", run.Detail)
	assert.WithinDuration(t, frozenAt, run.EndedAt, 0)
}
