package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

const alertAfter = 30 * time.Second

// alarms returns the newest entry's events for people.
func (w *world) alarms() (lines []string) {
	for _, e := range w.emitted {
		if model.MatchEventType("subscription.*", e.Type) {
			lines = append(lines, fmt.Sprint(e.Type, " ", e.Data.InstanceID, " ", e.Data.SubscriptionNames()))
		}
	}
	return lines
}

func TestUpdateAlarms_AnUndeclaredOrphanRaisesItsAlarmAfterAlertAfter(t *testing.T) {
	t.Parallel()
	raised := []string{"subscription.orphaned a [s u]"}
	around(t, timeout+1+alertAfter, [3][]string{nil, raised, raised}, func(w *world, at time.Duration) []string {
		w.beats(0, "a", 0, "u", "s")
		w.status(timeout+1, "a")
		w.status(at, "a")
		return w.alarms()
	})
}

func TestUpdateAlarms_TheAlarmOfOrphansEndsWithTheLastOne(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 0, "s", "u")
	w.status(timeout+1, "a")
	w.status(time.Minute, "a")
	w.beats(time.Minute, "b", 0, "s")
	assert.Empty(t, w.alarms())
	assert.Equal(t, 1, w.draft.OpenAlarms.Count(state.AlarmKey{Group: model.DefaultGroup},
		model.EventSubscriptionOrphaned))
	w.beats(time.Minute, "b", 0, "s", "u")
	assert.Equal(t, []string{"subscription.orphaned_ended a [u]"}, w.alarms())
	w.beats(11*time.Minute, "b", 0, "s", "u")
	assert.Zero(t, w.draft.Outages.Len(), "the records are kept for ten minutes")
}

func TestDismissalOf_EndsOnlyUndeclaredOrphansAndTheirAlarm(t *testing.T) {
	t.Parallel()
	const stopped = timeout + 1
	c := newCrew(t)
	c.beats(0, "a", 0, "declared", "own")
	c.status(stopped, "a")
	c.declare(func(w *model.Workload) { w.DismissAfter = time.Hour }, "declared")
	c.status(time.Minute, "a")
	orphanOf := func(sub string) *state.Orphan {
		return c.draft.Peers.LookUp(model.DefaultGroup, "a").Episode.Find(sub)
	}
	c.beats(stopped+time.Hour-1, "other", 0, "more")
	assert.Equal(t, model.OrphanOpen, orphanOf("own").State)
	c.status(stopped+time.Hour, "a")
	assert.Equal(t, model.ResolvedDismissed, orphanOf("own").Resolution)
	assert.Equal(t, []string{"subscription.orphaned_ended a [own]"}, c.alarms())
	assert.Equal(t, model.OrphanOpen, orphanOf("declared").State)
}

func TestDismissalOf_NamesThatNeverReturnLeaveNothing(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	for i := range 10 {
		c.beats(0, fmt.Sprint("pod-", i), 0, fmt.Sprint("queue-", i))
		c.leaves(0, fmt.Sprint("pod-", i), 0)
	}
	c.status(timeout+1, "pod-0")
	c.status(10*time.Minute, "pod-0")
	assert.False(t, health.OrphansPileUp(&c.draft.State, model.DefaultGroup), "all workers are down")
	c.beats(10*time.Minute, "new", 0)
	assert.Contains(t, health.OfGroup(&c.draft.State, c.now, model.DefaultGroup).Problems[0].Cause, "dismiss_after")
	c.declare(func(w *model.Workload) { scalesToZero(w, time.Minute) })
	c.leaves(10*time.Minute, "new", 0)
	c.status(48*time.Hour, "new")
	assert.Zero(t, c.draft.PeerAlarms.Len())
	assert.Nil(t, c.draft.Peers.LookUp(model.DefaultGroup, "pod-0"))
}

func TestUpdateAlarms_AnOverdueWorkerRaisesItsAlarmAfterAlertAfter(t *testing.T) {
	t.Parallel()
	const deadline = 5 * time.Second
	raised := []string{"subscription.overdue a [s]"}
	around(t, deadline+alertAfter, [3][]string{nil, raised, raised}, func(w *world, at time.Duration) []string {
		w.beats(0, "a", 1, "s")
		w.leaves(0, "a", deadline)
		for after := deadline; after < at; after += 7 * time.Second {
			w.beats(after, "a", 1, "s")
		}
		w.status(at, "a")
		return w.alarms()
	})
}

func TestLoad_GivesAStallOfFormat9ItsOutageWithoutAnEvent(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	s := &state.Stall{Group: model.DefaultGroup, InstanceID: "a", Subscription: "s", Since: c.now, BehindSeconds: 1}
	require.NoError(t, c.entry(func(d *state.Draft) error { peers.MarkStalled(d, s); return nil }))
	raised := *c.draft.Outages.Of(s.Group, "s")
	c.reload(func(stored map[string][]byte) {
		delete(stored, "secret/outage/default/s")
		require.Contains(t, stored, "secret/stall/default/a/s")
		stored["secret/stall/default/a/s"] = fmt.Appendf(nil,
			`{"group": "default", "instance_id": "a", "subscription": "s", "since": %q, "incident": %q, "raised_in": %d}`,
			s.Since.Format(time.RFC3339Nano), raised.Incident, raised.RaisedIn)
	})
	assert.Empty(t, c.emitted)
	assert.Equal(t, &raised, c.draft.Outages.Of(s.Group, "s"))
}

func TestUpdateStalls_AStallOutlastsItsRunWhileAnotherIsExpected(t *testing.T) {
	t.Parallel()
	stall := func(c *crew, id string) {
		require.NoError(t, c.entry(func(d *state.Draft) error {
			peers.MarkStalled(d, &state.Stall{
				Group: model.DefaultGroup, InstanceID: id, Subscription: "s", Since: c.now, BehindSeconds: 1,
			})
			return nil
		}))
	}
	for name, c := range map[string]struct {
		then func(*crew)
		want []string
	}{
		"the next run starts":  {func(c *crew) { c.obey("b") }, []string{"a"}},
		"that stalls too":      {func(c *crew) { c.obey("b"); stall(c, "b") }, []string{"b"}},
		"it is paused":         {func(c *crew) { c.pause("s", time.Time{}) }, nil},
		"it becomes unserved":  {func(c *crew) { c.wait(6 * time.Minute) }, nil},
		"it is wanted no more": {func(c *crew) { c.finish("b"); c.declare(nil) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			crew := serving2(t, nil)
			stall(crew, "a")
			crew.finish("a")
			c.then(crew)
			var on []string
			for _, s := range crew.draft.Stalls.All() {
				on = append(on, s.InstanceID)
			}
			assert.Equal(t, c.want, on)
		})
	}
}

func TestStallLingers(t *testing.T) {
	t.Parallel()
	silent, still := &state.Stall{Reports: 3}, &state.Stall{Position: 7}
	at := func(position int64, behind float64) model.Work {
		return model.Work{Position: position, HasPosition: true, BehindSeconds: behind}
	}
	for name, c := range map[string]struct {
		stall       *state.Stall
		work        model.Work
		young, want bool
	}{
		"no report yet":                {silent, model.Work{Reports: model.NoReport}, false, true},
		"the old run's report":         {silent, model.Work{Reports: 3}, true, true},
		"a report":                     {silent, model.Work{Reports: 1}, true, false},
		"reports are expected no more": {silent, model.Work{}, true, false},
		"no position yet":              {still, model.Work{}, true, true},
		"a version without positions":  {still, model.Work{}, false, false},
		"the same position":            {still, at(7, 60), false, true},
		"nothing handled yet":          {still, at(0, 60), false, true},
		"another position":             {still, at(8, 60), true, false},
		"caught up":                    {still, at(7, 0), true, false},
	} {
		assert.Equal(t, c.want, peers.EarlierStallLasts(c.stall, c.work, c.young), name)
	}
}

func TestUpdateAlarms_ACrashLoopCountsAsOrphanedUntilAProcessLasts(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lives, until time.Duration
		drains       bool
		want         []string
	}{
		"a loop": {5 * time.Second, 2 * time.Minute, false, []string{
			"35s subscription.orphaned a [s]", "3m0s subscription.orphaned_ended a [s]",
		}},
		"a brief loop":        {time.Second, 20 * time.Second, false, nil},
		"two crashes":         {40 * time.Second, 80 * time.Second, false, nil},
		"a crash each minute": {time.Minute, time.Hour, false, []string{"3m0s subscription.orphaned a [s]"}},
		"orderly restarts":    {5 * time.Second, time.Hour, true, nil},
	} {
		w := newWorld(t, start, timeout)
		var got []string
		for at := time.Duration(0); at < 5*time.Minute; at += time.Second {
			if c.drains && at%c.lives == 0 {
				w.leaves(at, "a", 0)
			}
			w.at(start.Add(at))
			w.beat(&model.Heartbeat{
				Group: model.DefaultGroup, InstanceID: "a", Subscriptions: []string{"s"}, HasSubscriptions: true,
				Incarnation: min(at, c.until).Truncate(c.lives).String(),
			})
			for _, line := range w.alarms() {
				got = append(got, fmt.Sprint(at, " ", line))
			}
		}
		assert.Equal(t, c.want, got, name)
	}
}

func TestUpdateAlarms_AMemberThatTheStoreHasLostIsOrphanedUntilItIsAddedAgain(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s{..}")
	c.send("a", func(hb *model.Heartbeat) { hb.Subscriptions = []string{"s"} })
	c.obey("a")
	c.wait(timeout + alertAfter)
	assert.Equal(t, []string{"subscription.orphaned a [s]"}, c.alarms())
	c.put("s", "")
	c.obey("a")
	assert.Zero(t, c.draft.PeerAlarms.Len())
}
