package rules

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// crew is a world with workers that send can_serve. They stay alive by their newest heartbeats.
type crew struct {
	*world
	beating map[string]*model.Heartbeat
}

func newCrew(t testing.TB) *crew {
	t.Helper()
	return &crew{newWorld(t, start, timeout), map[string]*model.Heartbeat{}}
}

func (c *crew) declare(change func(*model.Workload), subs ...string) {
	c.t.Helper()
	w := model.DefaultWorkload(model.DefaultGroup)
	w.Subscriptions = subs
	if change != nil {
		change(&w)
	}
	require.NoError(c.t, c.entry(func(d *state.Draft) error { return c.rules.Placement().Declare(d, &w) }))
}

// join begins a new process under an id.
func (c *crew) join(id string, canServe ...string) *model.Heartbeat {
	c.beating[id] = &model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: id, Incarnation: fmt.Sprint("i", c.draft.Number), CanServe: canServe,
		HasPending: true, HasSubscriptions: true,
	}
	c.send(id, func(*model.Heartbeat) {})
	return c.beating[id]
}

func (c *crew) send(id string, change func(*model.Heartbeat)) {
	hb := *c.beating[id]
	change(&hb)
	c.beating[id] = &hb
	c.beat(&hb)
}

func (c *crew) list(id string) (subs []string) {
	list := c.rules.Placement().ServeList(&c.draft.State, c.now, c.beating[id].Key(), c.beating[id].Incarnation)
	for _, g := range list.Grants {
		subs = append(subs, g.Subscription)
	}
	return subs
}

// obey makes the workers run exactly the subscriptions in their lists.
func (c *crew) obey(ids ...string) {
	for _, id := range ids {
		c.send(id, func(hb *model.Heartbeat) { hb.Subscriptions, hb.Follows = c.list(id), int64(c.draft.Number) })
	}
}

func (c *crew) wait(d time.Duration) {
	for end := c.now.Add(d); c.now.Before(end); {
		c.at(c.now.Add(min(end.Sub(c.now), timeout/3)))
		for _, id := range slices.Sorted(maps.Keys(c.beating)) {
			c.presence.Record(c.now, state.Name(model.DefaultGroup, id), &model.Heartbeat{}, timeout, false)
		}
		c.tick()
	}
}

func (c *crew) record(sub string) *state.Placement {
	return c.draft.Placements.Get(state.Name(model.DefaultGroup, sub))
}

// remedy reports whether a remedy has changed a subscription.
func (c *crew) remedy(m model.Remedy, sub string) (applied bool) {
	require.NoError(c.t, c.entry(func(d *state.Draft) error {
		changed, _ := c.rules.Placement().ApplyRemedy(d, model.DefaultGroup, []string{sub}, m)
		applied = len(changed) == 1
		return nil
	}))
	return applied
}

func (c *crew) edit(kind model.RemedyKind, sub string) bool {
	return c.remedy(model.Remedy{Kind: kind}, sub)
}

// events returns the newest entry's events about subscriptions.
func (c *crew) events() (lines []string) {
	for _, e := range c.emitted {
		if model.MatchEventType("subscription.*", e.Type) {
			lines = append(lines, fmt.Sprint(e.Type, " ", e.Data.Subscriptions, " ", e.Data.Reason))
		}
	}
	return lines
}

// serving returns a crew in which "a" serves s, and "b" is idle.
func serving2(t testing.TB, change func(*model.Workload)) *crew {
	t.Helper()
	c := newCrew(t)
	c.declare(change, "s")
	c.join("a", "s")
	c.join("b", "s")
	c.wait(gatherFor)
	c.obey("a", "b")
	require.Equal(t, model.PhaseServing, c.record("s").Phase)
	return c
}

func TestPlace_AppliesEachDeadlineOnTime(t *testing.T) {
	t.Parallel()
	unserved := func(c *crew) bool { return c.record("s").IsUnserved() }
	owner := func(id string) func(*crew) bool { return func(c *crew) bool { return c.record("s").Owner.ID == id } }
	for name, c := range map[string]struct {
		begin func(testing.TB) *crew
		after time.Duration
		holds func(*crew) bool
	}{
		"alert_after, never served": {func(t testing.TB) *crew {
			c := newCrew(t)
			c.declare(nil, "s")
			return c
		}, 30 * time.Second, unserved},
		"alert_after, in the grace": {func(t testing.TB) *crew {
			c := newCrew(t)
			c.draft.QuietUntil = start.Add(time.Minute)
			c.declare(nil, "s")
			return c
		}, time.Minute, unserved},
		"alert_after, in an announced stop": {func(t testing.TB) *crew {
			c := serving2(t, nil)
			c.leave("a")
			return c
		}, drainWindow + 30*time.Second, unserved},
		"alert_after, after a slow stop": {func(t testing.TB) *crew {
			c := serving2(t, nil)
			c.finish("b")
			c.leave("a")
			c.wait(10 * time.Minute)
			c.obey("a")
			return c
		}, 30 * time.Second, unserved},
		"start_within": {func(t testing.TB) *crew {
			c := serving2(t, nil)
			c.send("a", func(hb *model.Heartbeat) { hb.Subscriptions, hb.Pending = nil, []string{"s"} })
			return c
		}, 5 * time.Minute, func(c *crew) bool { return unserved(c) && c.record("s").Phase == model.PhaseStopping }},
		"gathering": {func(t testing.TB) *crew {
			c := newCrew(t)
			c.join("a", "s")
			return c
		}, 3 * time.Second, owner("a")},
		"gathering at most": {func(t testing.TB) *crew {
			c := newCrew(t)
			for _, id := range []string{"a", "b", "c", "d"} {
				c.join(id, "s")
				c.wait(2400 * time.Millisecond)
			}
			c.join("e", "s")
			return c
		}, 400 * time.Millisecond, owner("a")},
		"gathering on an empty store": {func(t testing.TB) *crew {
			c := newCrew(t)
			c.beating["a"] = &model.Heartbeat{Group: model.DefaultGroup, InstanceID: "a", Incarnation: "1"}
			c.send("a", func(hb *model.Heartbeat) { hb.CanServe, hb.Follows = []string{"s"}, 1 })
			return c
		}, timeout, owner("a")},
		"return_within": {func(t testing.TB) *crew {
			c := serving2(t, func(w *model.Workload) { w.ReturnWithin = time.Minute })
			c.finish("a")
			return c
		}, time.Minute, owner("b")},
		"stop when cut off, replaced under its id": {func(t testing.TB) *crew {
			c := serving2(t, func(w *model.Workload) { w.StopWhenCutOff = true })
			c.join("a", "u")
			return c
		}, timeout + 2*time.Second, owner("b")},
		"a pause": {func(t testing.TB) *crew {
			c := serving2(t, nil)
			c.pause("s", c.now.Add(time.Hour))
			c.obey("a")
			return c
		}, time.Hour, owner("a")},
	} {
		for _, off := range []time.Duration{-1, 0, 1} {
			w := c.begin(t)
			w.wait(c.after + off)
			assert.Equal(t, off >= 0, c.holds(w), "%s, %d ns", name, off)
		}
	}
}

func (c *crew) finish(id string) {
	c.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: id, Incarnation: c.beating[id].Incarnation,
		Intent: model.IntentGraceful, Finished: true, HasDrainTimeout: true,
	})
	delete(c.beating, id)
	c.tick()
}

func (c *crew) pause(sub string, until time.Time) {
	m := model.Remedy{Kind: model.RemedyPause, Reason: "migration"}
	if !until.IsZero() {
		m.Length = until.Sub(c.now)
	}
	require.True(c.t, c.remedy(m, sub))
}

func TestPlace_AlarmWorksWithoutPlacedWorkers(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.declare(nil, "p{1..3}", "u")
	c.wait(30 * time.Second)
	assert.Equal(t, []string{"subscription.unserved [p1 p2 p3 u] no_worker"}, c.events())
	c.beats(30*time.Second, "kafka", 0, "p1", "p2")
	assert.Equal(t, []string{"subscription.served [p1 p2] served"}, c.events())
	c.pause("p3", time.Time{})
	assert.Equal(t, []string{"subscription.paused [p3] migration", "subscription.served [p3] paused"}, c.events())
	c.declare(nil, "p{1..3}")
	assert.Equal(t, []string{"subscription.served [u] retired"}, c.events())
	assert.Nil(t, c.record("u"))
}

func TestPlace_StopCountsOnlyAfterTheWorkerConfirmsIt(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	first := c.record("s").Token
	c.leaves(c.now.Sub(start), "a", time.Minute)
	assert.Empty(t, c.list("a"))
	c.send("a", func(hb *model.Heartbeat) { hb.Subscriptions = nil })
	assert.Empty(t, c.list("b"), "a follows an older list")
	c.send("a", func(hb *model.Heartbeat) { hb.Pending, hb.Follows = []string{"s"}, int64(c.draft.Number) })
	assert.Empty(t, c.list("b"), "a is still stopping")
	c.send("a", func(hb *model.Heartbeat) { hb.Pending = nil })
	assert.Equal(t, []string{"s"}, c.list("b"))
	assert.Greater(t, c.record("s").Token, first)
}

func TestPlace_NewWorkerKeepsWhatItAlreadyRuns(t *testing.T) {
	t.Parallel()
	c, subs := newCrew(t), ranges.Expand([]string{"s{100..399}"})
	hb := &model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: "a", Incarnation: "1", CanServe: []string{"s{100..399}"},
		Subscriptions: subs,
	}
	c.beating["a"] = hb
	c.beat(hb)
	assert.Nil(t, c.rules.Placement().ServeList(&c.draft.State, c.now, hb.Key(), "1"),
		"one entry does not hold them all")
	for range 3 {
		c.tick()
	}
	assert.Equal(t, subs, c.list("a"))
	assert.Empty(t, c.rules.Placement().ServeList(&c.draft.State, c.now, hb.Key(), "0").Grants,
		"another process under the id")
}

func TestPlace_StaysUnservedIfAllWorkersAreFull(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s{1..3}")
	c.send("a", func(hb *model.Heartbeat) { hb.Capacity = 2 })
	c.wait(gatherFor)
	c.obey("a")
	c.wait(27 * time.Second)
	assert.Equal(t, []string{"subscription.unserved [s3] no_room"}, c.events())
	c.send("a", func(hb *model.Heartbeat) { hb.Capacity = 1 })
	assert.Len(t, c.list("a"), 1)
	c.obey("a")
	c.join("b", "s{1..3}")
	assert.Len(t, c.list("b"), 2)
}

func TestPlace_UnwantedSubscriptionIsOrphanedOnlyByACrash(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "old")
	c.join("b", "lost")
	c.wait(gatherFor)
	c.obey("a", "b")
	c.leaves(c.now.Sub(start), "a", time.Minute)
	assert.Empty(t, c.list("a"), "only a leaving worker offers it")
	c.obey("a")
	c.finish("a")
	delete(c.beating, "b")
	c.wait(time.Minute)
	assert.Equal(t, model.ResolvedRetired, c.peer("a").Episode.Find("old").Resolution)
	assert.Nil(t, c.record("old"))
	assert.Equal(t, model.OrphanOpen, c.peer("b").Episode.Find("lost").State)
	assert.True(t, c.record("lost").IsUnserved())
}

func TestPause_LeavesNoOrphanAndRefusesClaims(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.pause("s", time.Time{})
	c.obey("a")
	c.wait(time.Minute)
	assert.Zero(t, c.draft.Peers.Orphaned(""))
	assert.Equal(t, state.Paused, c.record("s").Condition())
	_, err := c.claims("x", "s")
	require.ErrorIs(t, err, model.ErrClaimDelayed)
	require.False(t, c.edit(model.RemedyResume, "typo"))
	require.True(t, c.edit(model.RemedyResume, "s"))
	assert.Equal(t, []string{"s"}, c.list("a"))
}

func TestForceHandover_IsNeededIfAHandlerNeverStops(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	require.False(t, c.edit(model.RemedyForce, "s"))
	c.send("a", func(hb *model.Heartbeat) { hb.CanServe = []string{"u"} })
	c.send("a", func(hb *model.Heartbeat) {
		hb.Subscriptions, hb.Pending, hb.Follows = nil, []string{"s"}, int64(c.draft.Number)
	})
	c.wait(30 * time.Second)
	assert.Contains(t, c.events(), "subscription.unserved [s] stopping")
	c.wait(time.Hour)
	assert.Empty(t, c.list("b"))
	require.True(t, c.edit(model.RemedyForce, "s"))
	assert.Equal(t, []string{"s"}, c.list("b"))
}

// For any offers and capacities, every subscription that fits is placed, and no move to a worker with two fewer
// remains.
func TestPlace_BalancesAsEvenlyAsCanServeAllows(t *testing.T) {
	t.Parallel()
	subs := ranges.Expand([]string{"s{1..9}"})
	rapid.Check(t, func(r *rapid.T) {
		c, ids := newCrew(t), []string{"a", "b", "c", "d"}[:rapid.IntRange(1, 4).Draw(r, "workers")]
		for _, id := range ids {
			c.join(id, rapid.SliceOfNDistinct(rapid.SampledFrom(subs), 1, 9, rapid.ID).Draw(r, "offer")...)
			c.send(id, func(hb *model.Heartbeat) { hb.Capacity = rapid.Int64Range(0, 5).Draw(r, "capacity") })
			c.wait(gatherFor)
			c.obey(id)
		}
		c.wait(choice.SettleTime)
		for range 20 {
			c.obey(ids...)
			c.wait(failures.MinHealthyRun / 2)
		}
		for _, x := range c.draft.Placements.All() {
			for _, id := range ids {
				hb, load := c.beating[id], len(c.list(id))
				if slices.Contains(hb.CanServe, x.Subscription) && (hb.Capacity == 0 || load < int(hb.Capacity)) {
					require.Equal(r, model.PhaseServing, x.Phase, "%s has room for %s", id, x.Subscription)
					require.Less(r, len(c.list(x.Owner.ID))-load, 2, "%s could go to %s", x.Subscription, id)
				}
				require.True(r, hb.Capacity == 0 || load <= int(hb.Capacity))
			}
		}
	})
}
