package rules

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (c *crew) editMembers(e model.MemberEdit) (counts model.MemberCounts) {
	for e.Len() > 0 {
		require.NoError(c.t, c.entry(func(d *state.Draft) (err error) {
			e, err = c.rules.Placement().EditMembers(d, model.DefaultGroup, e, &counts)
			return err
		}))
	}
	return counts
}

func (c *crew) put(sub, config string) model.MemberCounts {
	return c.editMembers(model.MemberEdit{Put: []model.Member{{Subscription: sub, Config: config}}})
}

func (c *crew) drop(sub string) { c.editMembers(model.MemberEdit{Remove: []string{sub}}) }

func (c *crew) grants(id string) []model.Grant {
	return c.rules.Placement().ServeList(&c.draft.State, c.now, c.beating[id].Key(), c.beating[id].Incarnation).Grants
}

// servingMember returns a crew in which "a" serves the member t-1 with the config 1.
func servingMember(t *testing.T) *crew {
	t.Helper()
	c := newCrew(t)
	c.join("a", "t-{..}")
	c.wait(gatherFor)
	require.Zero(t, c.draft.Placements.Len(), "an open range declares nothing")
	c.put("t-1", "1")
	require.Equal(t, "1", c.grants("a")[0].Config)
	c.obey("a")
	require.Equal(t, model.PhaseServing, c.record("t-1").Phase)
	return c
}

func TestServeList_HasTheConfigOnlyUntilTheSubscriptionRuns(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	assert.Empty(t, c.grants("a")[0].Config)
	c.send("a", func(hb *model.Heartbeat) { hb.Subscriptions = nil })
	assert.Equal(t, "1", c.grants("a")[0].Config)
}

func TestOffered_AnOpenRangeCoversOnlyDeclaredNamesWithItsPrefix(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	c.declare(nil, "t-2", "u-1")
	c.put("t", "")
	assert.Equal(t, []string{"t-1", "t-2"}, c.list("a"))
	assert.Equal(t, "no_worker", placement.Obstacle(&c.draft.State, c.record("t")))
	c.join("b", "{..}")
	assert.Equal(t, []string{"t", "u-1"}, c.list("b"))

	c.declare(nil, "u-1")
	assert.Equal(t, []string{"t-1"}, c.list("a"), "a shorter list keeps the members")
	require.NoError(t, c.entry(func(d *state.Draft) error { return placement.Undeclare(d, model.DefaultGroup) }))
	assert.Equal(t, []string{"t-1"}, c.list("a"), "deleting the workload keeps the members")
}

func TestFollowMember_ANameThatReturnsWhileItStopsWaitsForThatStop(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	token := c.record("t-1").Token
	c.drop("t-1")
	c.put("t-1", "1")
	assert.Empty(t, c.list("a"))
	c.obey("a")
	assert.Equal(t, "1", c.grants("a")[0].Config)
	assert.Greater(t, c.record("t-1").Token, token)
}

func TestFollowMember_ANewConfigEndsTheWaitAfterFailures(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	c.fail("a", "t-1")
	require.False(t, c.record("t-1").Owned())
	assert.Equal(t, model.MemberCounts{}, c.put("t-1", "1"))
	assert.False(t, c.record("t-1").Owned())
	assert.Equal(t, model.MemberCounts{Changed: 1}, c.put("t-1", "2"))
	assert.Equal(t, "2", c.grants("a")[0].Config)
}

func TestFollowMember_ARemovedMemberLeavesNoPause(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	c.pause("t-1", time.Time{})
	c.obey("a")
	c.drop("t-1")
	assert.Nil(t, c.record("t-1"))
}

func TestFollowMember_AMemberGivesItsConfigToANameThatAWorkerLists(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.put("s", "")
	assert.Equal(t, model.PhaseServing, c.record("s").Phase)
	for _, edit := range []func(){func() { c.put("s", "1") }, func() { c.drop("s") }} {
		edit()
		assert.Empty(t, c.list("a"))
		c.obey("a")
		assert.Equal(t, []string{"s"}, c.list("a"))
		c.obey("a")
	}
}

func (w *world) storeMember(d *state.Draft, m model.Member) {
	w.t.Helper()
	edit := model.MemberEdit{Put: []model.Member{m}}
	_, err := w.rules.Placement().EditMembers(d, model.DefaultGroup, edit, new(model.MemberCounts))
	require.NoError(w.t, err)
}

func TestConfigOutdated_ATokenIsNotListedWithALaterConfig(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	c.send("a", func(hb *model.Heartbeat) { hb.Subscriptions = nil })
	require.NoError(t, c.entry(func(d *state.Draft) error {
		c.storeMember(d, model.Member{Subscription: "t-1", Config: "2"})
		assert.Empty(t, c.list("a"), "the entry may be full before the rules restart it")
		return nil
	}))
}

func TestMarkAllDirty_PlacesAMemberThatTheLastLeaderOnlyStored(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	require.NoError(t, c.entry(func(d *state.Draft) error {
		c.storeMember(d, model.Member{Subscription: "t-2"})
		for range d.DirtyPlacements() { // the queue is lost with its leader
		}
		d.EnqueueAll()
		return nil
	}))
	assert.NotNil(t, c.record("t-2"))
}

func TestEditMembers_ChangesNothingBeyondTheGroupsLimit(t *testing.T) {
	t.Parallel()
	d := &state.Draft{State: state.New()}
	d.Open(start)
	for i := range maxNamesInGroup - 1 {
		m := model.Member{Subscription: strconv.Itoa(i)}
		d.PutMember(state.Name("g", m.Subscription), &state.Member{Member: m, Group: "g"})
	}
	two := model.MemberEdit{Put: []model.Member{{Subscription: "a"}, {Subscription: "b"}}}
	var counts model.MemberCounts
	_, err := new(Rules).Placement().EditMembers(d, "g", two, &counts)
	require.ErrorIs(t, err, model.ErrLimit)
	assert.Zero(t, counts)
	two.Remove = []string{"0"}
	_, err = new(Rules).Placement().EditMembers(d, "g", two, &counts)
	assert.NoError(t, err)
}

func TestRelax_ARemovalMovesNoOtherMemberUnlessTheLoadsAreFarApart(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "t-{..}")
	c.join("b", "t-{..}")
	c.wait(choice.SettleTime)
	for i := range 8 {
		c.put("t-"+strconv.Itoa(i), "")
	}
	c.obey("a", "b")
	c.wait(failures.MinHealthyRun)
	for i, sub := range c.list("b") {
		c.drop(sub)
		c.obey("b")
		assert.Len(t, c.list("a"), 4-i/3)
	}
}

func TestRetire_AForcedAndRemovedMemberLeavesNoAlarmAndNoOrphan(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	c.drop("t-1")
	c.wait(time.Minute)
	assert.False(t, c.record("t-1").IsUnserved())
	require.True(t, c.edit(model.RemedyForce, "t-1"))
	delete(c.beating, "a")
	c.wait(2 * timeout)
	assert.Nil(t, c.record("t-1"))
	assert.Zero(t, c.draft.Peers.Orphaned(model.DefaultGroup))
}

func TestFollowMember_ANewConfigRestartsOnTheSameWorker(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	c.put("t-2", "")
	c.join("idle", "t-{..}")
	c.put("t-1", "2")
	c.obey("a")
	assert.Equal(t, []string{"t-1", "t-2"}, c.list("a"))
}

func TestFollowMember_RemovingAMemberResolvesTheOrphanOfItsCrashedOwner(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	delete(c.beating, "a")
	c.wait(2 * timeout)
	require.Equal(t, 1, c.draft.Peers.Orphaned(model.DefaultGroup))
	c.drop("t-1")
	c.tick()
	assert.Nil(t, c.record("t-1"))
	assert.Zero(t, c.draft.Peers.Orphaned(model.DefaultGroup))
}

func TestMarkUnsettled_ANewerRevisionAloneConfirmsTheStopOfAnUnseenMember(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	c.put("t-2", "")
	c.drop("t-2")
	require.Equal(t, model.PhaseStopping, c.record("t-2").Phase)
	c.obey("a")
	assert.Nil(t, c.record("t-2"))
}

func TestEditMembers_QueuesOnlyTheEditedName(t *testing.T) {
	t.Parallel()
	c := servingMember(t)
	c.put("t-2", "1")
	c.obey("a")
	for _, e := range []model.MemberEdit{
		{Put: []model.Member{{Subscription: "t-3"}}},
		{Put: []model.Member{{Subscription: "t-3", Config: "2"}}},
		{Remove: []string{"t-3"}},
	} {
		require.NoError(t, c.entry(func(d *state.Draft) error {
			_, err := c.rules.Placement().EditMembers(d, model.DefaultGroup, e, &model.MemberCounts{})
			assert.Equal(t, []string{state.Name(model.DefaultGroup, "t-3")}, slices.Collect(d.DirtyPlacements()))
			return err
		}))
	}
}

func TestWithdrawal_AWorkerThatReportsARemovedMemberLateLeavesNoOrphan(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*crew){
		"stops it": func(c *crew) { c.obey("a") },
		"crashes":  func(c *crew) { delete(c.beating, "a") },
		"finishes": func(c *crew) { c.finish("a") },
	} {
		c := servingMember(t)
		c.join("b", "t-{..}")
		frozen := c.beating["a"]
		delete(c.beating, "a")
		c.drop("t-1")
		c.wait(2 * timeout)
		require.Nil(t, c.record("t-1"))
		c.beating["a"] = frozen
		c.send("a", func(*model.Heartbeat) {})
		end(c)
		c.wait(3 * timeout)
		assert.Zero(t, c.draft.Peers.Orphaned(model.DefaultGroup), name)
	}
}
