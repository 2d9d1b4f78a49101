package rules

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// newHearingWorld lets the rules know when each heartbeat arrived, as the monitor does.
func newHearingWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, start, timeout)
	w.draft.Heard = w.presence.LastSeen
	return w
}

// task sends a heartbeat for the subscription s, from a process that is the only one with its id.
func (w *world) task(at time.Duration, id string) {
	w.at(start.Add(at))
	w.beat(&model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: id, Incarnation: id,
		Subscriptions: []string{"s"}, HasSubscriptions: true,
	})
}

func (w *world) crashes() int {
	if streak := w.draft.Crashes.Of(model.DefaultGroup, "s"); streak != nil {
		return streak.Count
	}
	return 0
}

func TestUpdateCrashes_CountsUnderNewIDs(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lives, until time.Duration
		// orderly is true for the starts that end with a shutdown notification.
		orderly func(n time.Duration) bool
		want    []string
	}{
		"every 20 s": {20 * time.Second, 2 * time.Minute, nil, []string{
			"1m15s subscription.orphaned task-2 [s]", "3m0s subscription.orphaned_ended task-2 [s]",
		}},
		"just within a minute": {59 * time.Second, 3 * time.Minute, nil, []string{
			"3m12s subscription.orphaned task-2 [s]", "4m53s subscription.orphaned_ended task-2 [s]",
		}},
		"after a minute":   {70 * time.Second, time.Hour, nil, []string{"3m45s subscription.orphaned task-2 [s]"}},
		"a brief loop":     {5 * time.Second, 30 * time.Second, nil, nil},
		"every second job": {20 * time.Second, time.Hour, func(n time.Duration) bool { return n%2 == 0 }, nil},
	} {
		w := newHearingWorld(t)
		var got []string
		for at := time.Duration(0); at < 5*time.Minute; at += time.Second {
			n := min(at, c.until) / c.lives
			if at > 0 && at%c.lives == 0 && c.orderly != nil && c.orderly(n-1) {
				w.leaves(at, fmt.Sprint("task-", int(n-1)), 0)
			}
			w.task(at, fmt.Sprint("task-", int(n)))
			for _, line := range w.alarms() {
				got = append(got, fmt.Sprint(at, " ", line))
			}
		}
		assert.Equal(t, c.want, got, name)
	}
}

func TestUpdateCrashes_CountsShutdownsThatReportAFailure(t *testing.T) {
	t.Parallel()
	for intent, want := range map[model.Intent]int{model.IntentHealthFailure: 4, model.IntentGraceful: 0} {
		w := newHearingWorld(t)
		for at := time.Duration(0); at <= time.Minute; at += 20 * time.Second {
			id := fmt.Sprint("task-", at)
			w.task(at, id)
			w.at(start.Add(at + 6*time.Second))
			for _, finished := range []bool{false, true} {
				w.announce(&model.Shutdown{
					Group: model.DefaultGroup, InstanceID: id, Incarnation: id, Intent: intent,
					DrainTimeout: time.Second, HasDrainTimeout: true, Finished: finished,
				})
			}
		}
		assert.Equal(t, want, w.crashes(), intent)
		assert.Equal(t, want > 0, w.draft.Crashes.Loops(model.DefaultGroup).Len > 0, intent)
	}
}

func TestUpdateCrashes_AnOldWorkerCoversACrashingCanaryButDoesNotHideIt(t *testing.T) {
	t.Parallel()
	for version, want := range map[string][]string{
		"v1": nil,
		"v2": {"3m0s subscription.orphaned canary [s]", "5m15s subscription.orphaned_ended canary [s]"},
	} {
		w := newHearingWorld(t)
		var got []string
		beat := func(id, incarnation, version string) {
			w.beat(&model.Heartbeat{
				Group: model.DefaultGroup, InstanceID: id, Incarnation: incarnation, Subscriptions: []string{"s"},
				Labels: map[string]string{model.VersionLabel: version},
			})
			isConflict := func(l string) bool { return strings.Contains(l, "conflict") }
			for _, line := range slices.DeleteFunc(w.alarms(), isConflict) {
				got = append(got, fmt.Sprint(w.draft.Now.Sub(start), " ", line))
			}
		}
		for at := time.Duration(0); at < 7*time.Minute; at += time.Second {
			w.at(start.Add(at))
			if at >= 2*time.Minute && at <= 4*time.Minute {
				beat("canary", strconv.Itoa(int(at/(20*time.Second))), version)
			}
			beat("old", "1", "v1")
			assert.Equal(t, 1, w.draft.Tally(model.DefaultGroup).Working(), "%s at %v", version, at)
		}
		assert.Equal(t, want, got, version)
	}
}

func TestUpdateCrashes_AFirstCrashCountsOnceItHasASuccessor(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		id, incarnation string
		want            int
	}{"a new id": {"b", "b", 1}, "a restart": {"a", "next", 1}, "a return": {"a", "a", 0}} {
		w := newHearingWorld(t)
		w.task(0, "a")
		w.status(timeout+1, "a")
		require.Zero(t, w.crashes(), "a mass staleness must write no streak for each subscription")
		w.at(start.Add(time.Minute))
		w.beat(&model.Heartbeat{
			Group: model.DefaultGroup, InstanceID: c.id, Incarnation: c.incarnation, Subscriptions: []string{"s"},
		})
		assert.Equal(t, c.want, w.crashes(), name)
	}
}

func TestUpdateCrashes_AStreakEndsWithItsLastOrphan(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*state.Draft, *state.Peer) error{
		"a dismissal": func(d *state.Draft, p *state.Peer) error {
			return peers.DismissOrphan(d, p.Name(), p.Episode.Find("s").ID, "")
		},
		"a removal": func(d *state.Draft, p *state.Peer) error {
			peers.Remove(d, p.Name(), "removed")
			return nil
		},
	} {
		w := newHearingWorld(t)
		w.task(0, "a")
		w.task(2*timeout, "b")
		w.status(3*timeout+1, "b")
		require.Equal(t, 2, w.crashes())
		require.NoError(t, w.entry(func(d *state.Draft) error { return end(d, w.peer("b")) }))
		assert.Zero(t, w.crashes(), name)
	}
}

func TestAnnounceConflicts_NeedsHeartbeatsOfBothForATimeout(t *testing.T) {
	t.Parallel()
	for killedAt, want := range map[time.Duration][]string{
		timeout - time.Second: nil,
		timeout:               {"subscription.conflict  [s]", "subscription.conflict_resolved  [s]"},
	} {
		w := newHearingWorld(t)
		var got []string
		for at := time.Duration(0); at < time.Minute; at += time.Second {
			if at <= killedAt {
				w.task(at, "old")
				got = append(got, w.alarms()...)
			}
			w.task(at, "new")
			got = append(got, w.alarms()...)
		}
		assert.Equal(t, want, got, "last heartbeat at %v", killedAt)
	}
}

func TestAnnounceConflicts_CountsFromWhenEachWorkerTookTheSubscription(t *testing.T) {
	t.Parallel()
	w := newHearingWorld(t)
	// The subscription kills each worker of an old pool after 10 s, and then moves to the next.
	for at := time.Duration(0); at < 2*time.Minute; at += time.Second {
		w.at(start.Add(at))
		holder := int((at - time.Minute + 10*time.Second) / (10 * time.Second))
		for i := max(holder, 1); i <= 6; i++ {
			hb := &model.Heartbeat{Group: model.DefaultGroup, InstanceID: fmt.Sprint("w", i), HasSubscriptions: true}
			if i == holder {
				hb.Subscriptions = []string{"s"}
			}
			w.beat(hb)
			assert.Empty(t, w.alarms(), "at %v", at)
		}
	}
}

func TestUpdateCrashes_SparesTheWorkThatOnlyTheNextProcessHas(t *testing.T) {
	t.Parallel()
	w := newHearingWorld(t)
	w.task(0, "a")
	w.at(start.Add(time.Second))
	w.beat(&model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: "a", Incarnation: "next", Subscriptions: []string{"s", "other"},
	})
	assert.Equal(t, 1, w.crashes())
	assert.Nil(t, w.draft.Crashes.Of(model.DefaultGroup, "other"))
}

func TestUpdateCrashes_ContinuesTheLoopOfAReleasedLeader(t *testing.T) {
	t.Parallel()
	w := newHearingWorld(t)
	w.task(0, "a")
	p := *w.peer("a")
	p.Crashes = &state.Crashes{Count: 4, Since: start.Add(-time.Minute)}
	stored, err := json.Marshal(p)
	require.NoError(t, err)
	require.NoError(t, w.draft.Load(map[string][]byte{"peer/default/a": stored}))
	w.draft.EnqueueAll()
	w.tick()
	assert.Equal(t, []string{"subscription.orphaned a [s]"}, w.alarms())
	assert.Equal(t, 4, w.crashes())
}
