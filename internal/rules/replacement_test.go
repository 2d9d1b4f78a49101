package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// afterAlarm is how long a replacement waits for work that was left in order.
const afterAlarm = alertAfter + 2*time.Second

// asks sends a replacement's request for s and u, and returns the outcome with the granted subscriptions.
func (w *world) asks(id string) string {
	w.t.Helper()
	var decision model.ReplacementDecision
	require.NoError(w.t, w.entry(func(d *state.Draft) (err error) {
		decision, err = w.rules.Takeover().Replace(d, model.PeerKey{Group: model.DefaultGroup, InstanceID: id},
			[]string{"s", "u"})
		return err
	}))
	return fmt.Sprint(decision.Outcome, decision.Subscriptions)
}

// standsIn sends a replacement's heartbeat, and returns what it has lost.
func (w *world) standsIn(id string, subs ...string) []model.Loss {
	hb := heartbeatOf(1, subs...)
	hb.InstanceID = id
	hb.Replacement = true
	hb.Labels = map[string]string{model.VersionLabel: "v0"}
	w.beat(hb)
	return w.rules.Peers().LostSubscriptions(&w.draft.State, w.peer(id), hb)
}

func (w *world) ends(id string, intent model.Intent, finished bool) {
	w.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: id, Incarnation: "one", Intent: intent, Finished: finished,
		DrainTimeout: time.Minute, HasDrainTimeout: true, Subscriptions: []string{"s", "u"}, HasSubscriptions: true,
	})
}

func (w *world) waits(d time.Duration) {
	w.at(w.now.Add(d))
	w.tick()
}

// replaceA lets the worker a crash, and r stand in for it.
func (w *world) replaceA() {
	w.waits(timeout + 1)
	require.Equal(w.t, "start[s u]", w.asks("r"))
	require.Empty(w.t, w.standsIn("r", "s", "u"))
}

func (w *world) dismisses(id, sub string) {
	require.NoError(w.t, w.entry(func(d *state.Draft) error {
		return peers.DismissOrphan(d, w.peer(id).Name(), w.peer(id).Episode.Find(sub).ID, "")
	}))
}

func TestReplace_StartsByHowTheFormerWorkerHasLeft(t *testing.T) {
	t.Parallel()
	const never = -1
	leaves := func(intent model.Intent) func(*crew) { return func(c *crew) { c.ends("a", intent, true) } }
	replacementLeaves := func(intent model.Intent) func(*crew) {
		return func(c *crew) {
			c.replaceA()
			c.ends("r", intent, true)
		}
	}
	for name, tt := range map[string]struct {
		story func(*crew)
		// after is the wait by default, and withDismissAfter the one in a group with that setting.
		after, withDismissAfter time.Duration
	}{
		"it still runs":    {func(*crew) {}, never, never},
		"it has crashed":   {func(c *crew) { c.waits(timeout + 1) }, 0, 0},
		"it has failed":    {leaves(model.IntentHealthFailure), 0, 0},
		"it was preempted": {leaves(model.IntentPreemption), 0, 0},
		"it left in order": {leaves(model.IntentGraceful), afterAlarm, never},
		"it dropped the work": {func(c *crew) {
			c.lost("a")
			c.waits(timeout)
			c.lost("a")
		}, afterAlarm, never},
		"it was forgotten": {func(c *crew) {
			c.waits(timeout + 1)
			_ = c.entry(func(d *state.Draft) error { peers.Remove(d, c.peer("a").Name(), ""); return nil })
		}, never, never},
		"a worker has claimed the work": {func(c *crew) {
			c.waits(timeout + 1)
			require.True(c.t, c.mayBegin("s") && c.mayBegin("u"))
		}, never, never},
		"a placed worker offers the work": {func(c *crew) {
			c.waits(timeout + 1)
			c.beat(c.join("p", "s", "u"))
		}, never, never},
		"a replacement runs":        {func(c *crew) { c.replaceA() }, never, never},
		"a replacement has failed":  {replacementLeaves(model.IntentHealthFailure), afterAlarm, afterAlarm},
		"a replacement was stopped": {replacementLeaves(model.IntentMaintenance), afterAlarm, afterAlarm},
		"it has failed to stop in order": {func(c *crew) {
			c.ends("a", model.IntentGraceful, false)
			c.ends("a", model.IntentHealthFailure, true)
		}, afterAlarm, never},
		"a replacement handed back": {replacementLeaves(model.IntentPreemption), 0, 0},
		"a replacement is done":     {replacementLeaves(model.IntentGraceful), never, never},
		"a replacement has crashed": {func(c *crew) { c.replaceA(); c.waits(timeout + 1) }, 0, 0},
		"two have crashed early": {func(c *crew) {
			c.replaceA()
			c.waits(timeout + 1)
			require.Equal(c.t, "start[s u]", c.asks("r2"))
			c.waits(timeout + 1)
		}, afterAlarm, afterAlarm},
	} {
		for dismissAfter, after := range map[time.Duration]time.Duration{0: tt.after, time.Hour: tt.withDismissAfter} {
			c := newCrew(t)
			c.declare(func(w *model.Workload) { w.DismissAfter = dismissAfter })
			c.lost("a", "s", "u")
			tt.story(c)
			switch {
			case after == never:
				assert.Equal(t, "exit[]", c.asks("next"), name)
				assert.Nil(t, c.peer("next"), name)
				continue
			case after > 0:
				c.waits(after - 1)
				assert.Equal(t, health.Down, c.level(), name)
				assert.Equal(t, "wait[]", c.asks("next"), name)
				c.waits(1)
			}
			assert.Equal(t, "start[s u]", c.asks("next"), name)
			assert.Equal(t, "start[s u]", c.asks("next"), "%s: a repeat", name)
			assert.Equal(t, "exit[]", c.asks("duplicate"), name)
		}
	}
}

func TestReplace_WaitsWhileTheWorkMayRun(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.lost("a", "s", "u")
	w.ends("a", model.IntentPreemption, false)
	assert.Equal(t, "wait[]", w.asks("r"), "a is draining")
	assert.Empty(t, w.says())
	w.ends("a", model.IntentPreemption, true)
	w.draft.QuietUntil = w.now.Add(time.Second)
	assert.Equal(t, "wait[]", w.asks("r"), "a successor may have started during a failover")
	w.waits(time.Second)
	require.NoError(t, w.entry(func(d *state.Draft) error {
		return notify.BeginSilence(d, nil, &state.Silence{Group: model.DefaultGroup, Until: d.Now.Add(time.Second)})
	}))
	assert.Equal(t, "wait[]", w.asks("r"), "the group is silenced")
	w.waits(time.Second)
	w.dismisses("a", "u")
	assert.Equal(t, "start[s]", w.asks("r"))
	assert.Equal(t, []string{"peer.joined r", "orphan.resolved a taken_over [s]"}, w.says())
}

func TestLostSubscriptions_AReplacementYieldsToAnOrdinaryWorker(t *testing.T) {
	t.Parallel()
	for _, id := range []string{"a", "b"} {
		w := newWorld(t, start, timeout)
		w.lost("a", "s", "u")
		w.replaceA()
		report := heartbeatOf(1, "s")
		for range 4 {
			assert.Empty(t, w.lost(id, "s"))
			assert.Equal(t, []model.Loss{{Subscription: "s", Holder: id}}, w.standsIn("r", "s", "u"))
			assert.Zero(t, w.draft.Conflicts.Len())
			w.waits(timeout / 3)
		}
		w.ends("r", model.IntentPreemption, false)
		assert.Empty(t, w.lost(id, "s"))
		assert.True(t, peers.AwaitsReplacement(&w.draft.State, report))
		w.ends("r", model.IntentPreemption, true)
		assert.False(t, peers.AwaitsReplacement(&w.draft.State, report))
		assert.Equal(t, "start[u]", w.asks("next"))
	}
}

func TestClaim_IsReadyOnceTheReplacementHasStopped(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.lost("a", "s", "u")
	w.replaceA()
	assert.Equal(t, 2, w.draft.ReplacedOrphans("").Len)
	assert.False(t, w.mayBegin("s"))
	assert.Equal(t, []model.Loss{{Subscription: "s", Holder: "b"}}, w.standsIn("r", "s", "u"))
	left := w.draft.ReplacedOrphans(model.DefaultGroup).First(2)
	require.Len(t, left, 1)
	assert.Equal(t, w.peer("a").Episode.Find("u").ID, left[0].ID)
	w.ends("r", model.IntentPreemption, false)
	assert.False(t, w.claimOn("s").Ready)
	w.ends("r", model.IntentPreemption, true)
	assert.True(t, w.claimOn("s").Ready)
}

func TestReplacedOrphans_OutlastTheHistory(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.lost("a", "s", "u")
	w.replaceA()
	require.NoError(t, w.entry(func(d *state.Draft) error { d.ForgetPeer(w.peer("a").Name()); return nil }))
	var listed []string
	for _, o := range w.draft.ReplacedOrphans(model.DefaultGroup).From("") {
		listed = append(listed, o.InstanceID+" "+o.Subscription)
	}
	assert.Equal(t, []string{"a s", "a u"}, listed)
}

func TestApplyHeartbeat_AReplacementNeverRegainsWhatWasEnded(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		end  func(*world)
		lost int
		next string
	}{
		"nothing":   {func(w *world) { w.waits(timeout + 1) }, 0, "start[s u]"},
		"dismissed": {func(w *world) { w.waits(timeout + 1); w.dismisses("r", "s") }, 1, "start[u]"},
		"replaced":  {func(w *world) { w.waits(timeout + 1); w.asks("r2") }, 2, "exit[]"},
		"forgotten": {func(w *world) {
			_ = w.entry(func(d *state.Draft) error { peers.Remove(d, w.peer("r").Name(), ""); return nil })
		}, 2, "exit[]"},
	} {
		w := newWorld(t, start, timeout)
		w.lost("a", "s", "u")
		w.replaceA()
		tt.end(w)
		assert.Len(t, w.standsIn("r", "s", "u"), tt.lost, name)
		w.ends("r", model.IntentPreemption, true)
		assert.Equal(t, tt.next, w.asks("next"), name)
	}
}

func TestUpdateCrashes_AReplacementHidesNoCrashLoop(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	for n := range 3 {
		w.task(w.now.Sub(start), fmt.Sprint("task-", n))
		w.waits(timeout + 1)
		id := fmt.Sprint("r", n)
		require.Equal(t, "start[s]", w.asks(id))
		for range 20 {
			w.standsIn(id, "s")
			w.waits(timeout / 3)
		}
		assert.Zero(t, w.draft.Peers.CountWatched(model.DefaultGroup))
		assert.Contains(t, deploys.WhyNotComplete(&w.draft.State, model.DefaultGroup, "", w.now, w.draft.LastHeard),
			"a worker that takes over from the replacement "+id)
		w.ends(id, model.IntentPreemption, true)
	}
	assert.True(t, w.draft.Crashes.Of(model.DefaultGroup, "s").IsLoop())
}

func TestUpdateCrashes_ReplacementsThatKeepFailingKeepTheAlarmOpen(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.lost("a", "s", "u")
	w.waits(timeout + 1)
	for n := range 4 {
		id := fmt.Sprint("r", n)
		require.Equal(t, "start[s u]", w.asks(id))
		w.ends(id, model.IntentHealthFailure, true)
		w.waits(afterAlarm)
	}
	require.Equal(t, "start[s u]", w.asks("last"))
	for range 12 {
		assert.NotEqual(t, health.Fine, w.level())
		w.standsIn("last", "s", "u")
		w.waits(timeout / 3)
	}
	w.standsIn("last", "s", "u")
	w.waits(timeout / 2)
	assert.Equal(t, "2 subscriptions are running; last stands in for a",
		health.OfGroup(&w.draft.State, w.now, model.DefaultGroup).Reason)
}

func TestDismissExpired_AStoppedReplacementLeavesTheAlarmOfTheCrash(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.declare(func(w *model.Workload) { w.DismissAfter = alertAfter })
	c.lost("a", "s", "u")
	c.replaceA()
	c.ends("r", model.IntentMaintenance, true)
	c.waits(time.Hour)
	assert.Equal(t, health.Down, c.level())
}

func TestLostSubscriptions_APauseStopsAReplacement(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.declare(nil, "s", "u")
	c.lost("a", "s", "u")
	c.replaceA()
	c.pause("u", time.Time{})
	assert.Equal(t, []model.Loss{{Subscription: "u"}}, c.standsIn("r", "s", "u"))
	c.ends("r", model.IntentPreemption, true)
	assert.Equal(t, "start[s]", c.asks("next"))
}

func TestDismissOrphan_IsTooLateOnceAReplacementHasTheWork(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 0, "s")
	w.waits(timeout + 1)
	require.NoError(t, w.entry(func(d *state.Draft) error {
		k := model.PeerKey{Group: model.DefaultGroup, InstanceID: "r"}
		_, err := w.rules.Takeover().Replace(d, k, []string{"s"})
		a := w.peer("a")
		require.ErrorIs(t, peers.DismissOrphan(d, a.Name(), a.Episode.Find("s").ID, "retired"), model.ErrEnded)
		return err
	}))
}
