package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (c *crew) prepares(id string) (subs []string) {
	list := c.rules.Placement().ServeList(&c.draft.State, c.now, c.beating[id].Key(), c.beating[id].Incarnation)
	for _, g := range list.Prepare {
		subs = append(subs, g.Subscription)
	}
	return subs
}

func (c *crew) prepared(id string, subs ...string) {
	c.send(id, func(hb *model.Heartbeat) { hb.Prepared = append([]string{}, subs...) })
}

const drainWindow = 20 * time.Minute

func (c *crew) leave(id string) {
	c.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: id, Incarnation: c.beating[id].Incarnation, Intent: model.IntentGraceful,
		HasDrainTimeout: true, DrainTimeout: drainWindow,
	})
}

// preparing returns a crew in which "a" drains and still serves s, while "b" prepares it.
func preparing(t *testing.T, change func(*model.Workload)) *crew {
	t.Helper()
	c := serving2(t, change)
	c.prepared("b")
	c.leave("a")
	require.Equal(t, []string{"s"}, c.list("a"))
	require.Equal(t, []string{"s"}, c.prepares("b"))
	require.Empty(t, c.list("b"))
	return c
}

func TestMoveTo_TheOwnerStopsOnlyAfterItsSuccessorHasPrepared(t *testing.T) {
	t.Parallel()
	c := preparing(t, nil)
	names, _ := c.draft.Placements.ListSize(model.DefaultGroup, "b")
	assert.Equal(
		t,
		[]int{0, 1, 1},
		[]int{c.draft.Placements.Count("default", "a"), c.draft.Placements.Count("default", "b"), names},
	)
	assert.Equal(t, 1, c.draft.Placements.InTransition(model.DefaultGroup))
	c.prepared("b", "s")
	assert.Empty(t, c.list("a"))
	assert.Empty(t, c.list("b"))
	assert.Equal(t, []string{"s"}, c.prepares("b"))
	c.obey("a")
	assert.Equal(t, []string{"s"}, c.list("b"))
	assert.Empty(t, c.prepares("b"))
}

func TestMoveTo_ARunThatHasYetToProveHealthyMovesWithoutAPreparation(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.prepared("b")
	c.change("s", func(x *state.Placement) { x.Add(failures.BadRun{At: c.now, Failed: true}) })
	c.leave("a")
	assert.Empty(t, c.list("a"))
	assert.Empty(t, c.prepares("b"))
}

func TestFollowPreparation_TheSuccessorKeepsItsHeadStartIfTheOwnerCrashes(t *testing.T) {
	t.Parallel()
	for _, stop := range []bool{false, true} {
		c := preparing(t, func(w *model.Workload) { w.StopWhenCutOff = stop })
		c.join("0-idle", "s")
		delete(c.beating, "a")
		for c.record("s").Owner.ID == "a" {
			require.Equal(t, []string{"s"}, c.prepares("b"))
			c.wait(time.Second)
		}
		assert.Equal(t, []string{"s"}, c.list("b"))
	}
}

func TestCheckPreparer_TheOwnerNoticesNothingIfTheSuccessorIsLost(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(*crew){
		"drains":   func(c *crew) { c.leave("b") },
		"finishes": func(c *crew) { c.finish("b") },
		"crashes":  func(c *crew) { delete(c.beating, "b"); c.wait(2 * timeout) },
		"no offer": func(c *crew) { c.send("b", func(hb *model.Heartbeat) { hb.CanServe = []string{} }) },
	} {
		c := preparing(t, nil)
		token := c.record("s").Token
		c.join("c", "s")
		c.prepared("c")
		lose(c)
		c.wait(time.Second)
		assert.Equal(t, []string{"s"}, c.prepares("c"), name)
		assert.Equal(t, model.PhaseServing, c.record("s").Phase, name)
		assert.Equal(t, token, c.record("s").Token, name)
	}
}

func TestFollowPreparation_Deadlines(t *testing.T) {
	t.Parallel()
	c := preparing(t, nil)
	c.wait(5*time.Minute - 1)
	require.NotEmpty(t, c.prepares("b"))
	c.wait(1)
	assert.Empty(t, c.prepares("b"))
	assert.Contains(t, c.draft.Runs.Of(model.DefaultGroup, "s")[0].Detail, "while preparing: it took longer")
	assert.Zero(t, c.draft.Runs.Of(model.DefaultGroup, "s")[0].GivenToken())
	assert.Equal(t, state.Served, c.record("s").Condition())
	c.wait(time.Second)
	assert.NotEmpty(t, c.prepares("b"), "there is no other worker")

	c.wait(drainWindow/2 - 5*time.Minute - time.Second - 1)
	require.Equal(t, model.PhaseServing, c.record("s").Phase)
	c.wait(1)
	assert.Equal(t, model.PhaseStopping, c.record("s").Phase)
	assert.NotEmpty(t, c.prepares("b"))
}

func TestCancelPreparation_ByAPauseOrANewConfig(t *testing.T) {
	t.Parallel()
	c := preparing(t, nil)
	c.pause("s", time.Time{})
	assert.Empty(t, c.prepares("b"))

	c = preparing(t, nil)
	c.prepared("b", "s")
	c.put("s", "1")
	assert.Empty(t, c.prepares("b"))
}

func TestHandOver_PreparesNothingForAnOwnerThatShouldReturn(t *testing.T) {
	t.Parallel()
	c := serving2(t, func(w *model.Workload) { w.ReturnWithin = time.Minute })
	c.prepared("b")
	c.leave("a")
	assert.Empty(t, c.list("a"))
	assert.Empty(t, c.prepares("b"))
}

func TestCheckOwner_APreparationOutlastsAnOwnerThatStopsByItself(t *testing.T) {
	t.Parallel()
	c := preparing(t, nil)
	c.send("a", func(hb *model.Heartbeat) { hb.Subscriptions, hb.Pending = nil, []string{"s"} })
	assert.Equal(t, model.PhaseStopping, c.record("s").Phase)
	assert.Equal(t, []string{"s"}, c.prepares("b"))
}

func TestFollowPreparation_WaitsForAReportAfterAnOutageOfTheService(t *testing.T) {
	t.Parallel()
	c := preparing(t, func(w *model.Workload) { w.StartWithin = time.Second })
	c.draft.QuietUntil = c.now.Add(time.Minute)
	c.wait(time.Minute - 1)
	assert.Equal(t, []string{"s"}, c.prepares("b"))
}

func TestCancelPreparation_ByARemoval(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	c.join("b", "t-{..}")
	c.prepared("b")
	c.leave("a")
	require.Equal(t, []string{"t-1"}, c.prepares("b"))
	c.drop("t-1")
	assert.Empty(t, c.prepares("b"))
	assert.Empty(t, c.list("a"))
}

func TestFollowPreparation_ALeftoverInPreparedMakesNoSecondOwner(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.prepared("b", "s")
	assert.Equal(t, []string{"s"}, c.list("a"), "it moves nothing")
	c.leave("a")
	assert.Empty(t, c.list("a"))
	assert.Empty(t, c.list("b"), "it still waits for the stop")
	c.obey("a")
	assert.Equal(t, []string{"s"}, c.list("b"))
}
