package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

const timeout = 15 * time.Second

var start = time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC)

// beats sends a plain heartbeat at an instant after the start.
func (w *world) beats(after time.Duration, id string, inFlight int64, subs ...string) model.Outcome {
	w.t.Helper()
	w.at(start.Add(after))
	return w.beat(&model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: id, Subscriptions: subs, HasSubscriptions: true,
		InFlightCount: inFlight, HasInFlight: true,
	})
}

func (w *world) leaves(after time.Duration, id string, within time.Duration) {
	w.t.Helper()
	w.at(start.Add(after))
	w.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: id, Intent: model.IntentGraceful, DrainTimeout: within,
		HasDrainTimeout: true,
	})
}

func (w *world) status(after time.Duration, id string) model.Status {
	w.t.Helper()
	w.at(start.Add(after))
	w.tick()
	if p := w.peer(id); p != nil {
		return p.Status
	}
	return ""
}

// says returns the newest entry's events in a short form.
func (w *world) says() (lines []string) {
	for _, e := range w.emitted {
		line := fmt.Sprint(e.Type, " ", e.Data.InstanceID)
		if e.Data.Resolution != "" {
			line += fmt.Sprint(" ", e.Data.Resolution, " ", e.Data.Subscriptions)
		} else if e.Data.Uncovered != nil {
			line += fmt.Sprint(" ", e.Data.Uncovered)
		}
		lines = append(lines, line)
	}
	return lines
}

// around runs a check just before, at and just after a deadline.
func around[T any](t *testing.T, deadline time.Duration, want [3]T, response func(w *world, at time.Duration) T) {
	t.Helper()
	for i, off := range []time.Duration{-1, 0, 1} {
		assert.Equal(t, want[i], response(newWorld(t, start, timeout), deadline+off), "%d ns", off)
	}
}

func TestExpirePeer_TurnsStaleOnlyAfterTheFullTimeout(t *testing.T) {
	t.Parallel()
	around(t, timeout, [3]model.Status{
		model.StatusHealthy, model.StatusHealthy, model.StatusStale,
	},
		func(w *world, at time.Duration) model.Status { w.beats(0, "a", 0); return w.status(at, "a") })
}

func TestExpireDrains_EndsADrainAtItsDeadline(t *testing.T) {
	t.Parallel()
	around(t, 5*time.Second, [3]model.Status{
		model.StatusDraining, model.StatusTerminated, model.StatusTerminated,
	},
		func(w *world, at time.Duration) model.Status {
			w.beats(0, "a", 1, "s")
			w.leaves(0, "a", 5*time.Second)
			return w.status(at, "a")
		})
}

func TestReconcileOrphans_ResolvesAsTakenOverOrRecovered(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 1, "s", "u")
	assert.Equal(t, []string{"peer.joined a"}, w.says())
	w.leaves(time.Second, "a", 10*time.Second)
	assert.Equal(t, []string{"peer.draining a", "orphan.detected a [s u]"}, w.says())
	w.beats(2*time.Second, "b", 1, "s")
	assert.Equal(t, []string{"peer.joined b", "orphan.resolved a taken_over [s]"}, w.says())
	assert.Equal(t, model.StatusTerminated, w.status(11*time.Second, "a"))
	assert.Equal(t, []string{"peer.terminated a", "orphan.escalated a [u]"}, w.says())
	w.at(start.Add(12 * time.Second))
	w.beats(12*time.Second, "a", 0, "s", "u")
	w.beats(12*time.Second, "b", 1, "s")
	w.beats(17*time.Second, "a", 0, "s", "u")
	assert.Equal(t, []string{"peer.rejoined a", "orphan.resolved a recovered [u]"}, w.says(),
		"it works on as if it had never left")
	assert.Nil(t, w.peer("a").Episode)
}

func TestMarkDeparted_NoOrphanIfAnotherPeerServes(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 1, "s")
	w.beats(0, "b", 1, "s")
	w.leaves(time.Second, "a", 0)
	assert.Equal(t, []string{"peer.draining a", "peer.terminated a"}, w.says())
	w.leaves(2*time.Second, "b", time.Minute)
	assert.Equal(t, []string{"peer.draining b", "orphan.detected b [s]"}, w.says(), "one record tells of it")
}

func TestDismiss_ResolvesAnOrphanOnlyOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 1, "s", "u")
	w.leaves(0, "a", time.Minute)
	dismiss := func() error {
		return w.entry(func(d *state.Draft) error {
			return peers.DismissOrphan(d, w.peer("a").Name(), w.peer("a").Episode.Find("s").ID, "by hand")
		})
	}
	require.NoError(t, dismiss())
	assert.Equal(t, []string{"orphan.resolved a dismissed [s]"}, w.says())
	assert.Equal(t, "by hand", w.peer("a").Episode.Find("s").Reason)
	require.ErrorIs(t, dismiss(), model.ErrEnded)
}

func TestHeartbeat_IgnoresEarlierIncarnationWhileCurrentIsAlive(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	send := func(after time.Duration, incarnation string) model.Outcome {
		w.at(start.Add(after))
		return w.beat(&model.Heartbeat{
			Group: model.DefaultGroup, InstanceID: "a", Incarnation: incarnation,
		})
	}
	send(0, "7")
	send(time.Second, "8")
	assert.Equal(t, model.OutcomeIgnoredStale, send(2*time.Second, "7"))
	assert.Equal(t, model.OutcomeAccepted, send(30*time.Second, "7"), "process numbers come again")
	assert.Equal(t, "7", w.peer("a").Incarnation)
}

func TestMarkAllDirty_NewLeaderFinishesQueuedWork(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 1, "s")
	w.leaves(0, "a", time.Minute)
	w.draft.Open(w.now) // an entry that was full before Reconcile ran
	w.draft.PutPeer(&state.Peer{
		Group: model.DefaultGroup, ID: "b", Status: model.StatusHealthy, Serves: []string{"s"},
		Reported: []string{"s"},
	})
	next := state.Draft{State: *w.draft.View()}
	w.draft = next
	w.tick()
	assert.Empty(t, w.says())
	w.draft.EnqueueAll()
	w.tick()
	assert.Equal(t, []string{"orphan.resolved a taken_over [s]"}, w.says())
}

// A mass failure takes many entries, and each fits into a store.
func TestOrphanData_EventStaysSmallWithManyPeers(t *testing.T) {
	t.Parallel()
	limits := model.DefaultLimits()
	leave := func(idBytes, subscriptionBytes int) (w *world, emitted model.EventData) {
		w = newWorld(t, start, timeout)
		shared := make([]string, limits.Subscriptions-1)
		for i := range shared {
			shared[i] = fmt.Sprintf("%0*d", subscriptionBytes, i)
		}
		for i := range 25 {
			w.beats(0, fmt.Sprintf("%0*d", idBytes, i), 0, shared...)
		}
		w.beats(0, "leaver", 0, append([]string{"own"}, shared...)...)
		w.leaves(1, "leaver", time.Minute)
		require.Equal(t, []string{"peer.draining leaver", "orphan.detected leaver [own]"}, w.says())
		emitted = w.emitted[1].Data
		return w, emitted
	}
	w, emitted := leave(30, 10)
	assert.Positive(t, w.size)
	assert.Len(t, emitted.CoveredBy, limits.Subscriptions-1, "each has a name")
	w, _ = leave(limits.IDBytes, limits.SubscriptionsBytes/limits.Subscriptions)
	assert.Less(t, w.size, state.MaxBytes)
}

func TestAdmit_RemovesOnePeerAfterALoweredLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	for i := range 4 {
		w.beats(0, fmt.Sprint("w", i), 1)
	}
	w.status(timeout+1, "")
	w.rules.MaxPeers = 2
	w.beats(timeout+2, "new", 1)
	assert.Equal(t, 4, w.draft.Peers.Len(), "one made room for it: an entry has no room for all")
}

func TestNoteIDConflict_EmitsOncePerConflict(t *testing.T) {
	t.Parallel()
	sends := func(w *world, at time.Duration, incarnation string, lives bool) (model.Outcome, []string) {
		w.at(start.Add(at))
		hb := &model.Heartbeat{
			Group: model.DefaultGroup, InstanceID: "a", Incarnation: incarnation, Timestamp: w.now,
		}
		var outcome model.Outcome
		require.NoError(w.t, w.entry(func(d *state.Draft) (err error) {
			outcome, err = w.rules.Heartbeat(d, hb, lives, model.Seen{Newest: true})
			return err
		}))
		return outcome, w.says()
	}
	w := newWorld(t, start, time.Hour)
	sends(w, 0, "one", false)
	sends(w, 0, "two", true)
	outcome, emitted := sends(w, time.Second, "one", true)
	assert.Equal(t, model.OutcomeIgnoredStale, outcome)
	assert.Equal(t, []string{"peer.id_conflict a"}, emitted)
	_, emitted = sends(w, time.Hour, "one", true)
	assert.Empty(t, emitted, "it lasts")
	_, emitted = sends(w, 2*time.Hour+1, "one", true)
	assert.Contains(t, emitted, "peer.id_conflict a", "it was over, and began again")
	outcome, _ = sends(w, 3*time.Hour, "one", false)
	assert.Equal(t, model.OutcomeAccepted, outcome, "the other one is silent: this is the peer")
	assert.Nil(t, w.peer("a").IDConflict)
}

func TestRemove_LaterShutdownCreatesNewPeer(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 1, "s")
	w.leaves(0, "a", time.Hour)
	require.NoError(t, w.entry(func(d *state.Draft) error {
		assert.True(t, peers.Remove(d, w.peer("a").Name(), "removed"))
		return nil
	}))
	assert.Nil(t, w.peer("a"))
	assert.Equal(t, []string{"orphan.resolved a removed [s]", "peer.removed a"}, w.says())
	w.leaves(time.Second, "a", time.Hour) // a later notification creates a new peer
	assert.Equal(t, model.StatusDraining, w.peer("a").Status)
	assert.Equal(t, start.Add(time.Second), w.peer("a").FirstSeen)
}
