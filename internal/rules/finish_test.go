package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

// heartbeatOf returns a heartbeat of the peer "a" with the incarnation "one".
func heartbeatOf(inFlight int64, subs ...string) *model.Heartbeat {
	return &model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: "a", Incarnation: "one", Subscriptions: subs,
		HasSubscriptions: true, InFlightCount: inFlight, HasInFlight: true,
	}
}

// notify sends a notification of the peer a.
func (w *world) notify(n model.Shutdown) model.Outcome {
	n.Group, n.InstanceID, n.Intent = model.DefaultGroup, "a", model.IntentGraceful
	n.HasDrainTimeout = true
	return w.announce(&n)
}

// mayBegin claims a subscription for the peer b, and reports whether the claim is ready.
func (w *world) mayBegin(sub string) bool {
	c, err := w.claims("b", sub)
	require.NoError(w.t, err)
	return c.Ready
}

func TestShutdown_FinishedHandsOverInAnyMessageOrder(t *testing.T) {
	t.Parallel()
	calls := map[string]func(*world){
		"nothing": func(*world) {},
		"window": func(w *world) {
			w.notify(model.Shutdown{DrainTimeout: time.Minute, InitiatedAt: start})
		},
		"no window":     func(w *world) { w.notify(model.Shutdown{}) },
		"empty list":    func(w *world) { w.notify(model.Shutdown{HasSubscriptions: true}) },
		"idle":          func(w *world) { w.beat(heartbeatOf(0)) },
		"busy":          func(w *world) { w.beat(heartbeatOf(1, "s")) },
		"finished, too": func(w *world) { w.notify(model.Shutdown{Finished: true, HasSubscriptions: true}) },
	}
	for a, first := range calls {
		for b, second := range calls {
			for c, late := range calls {
				order, w := fmt.Sprint(a, "; ", b, "; finished; ", c), newWorld(t, start, timeout)
				w.beat(heartbeatOf(1, "s"))
				first(w)
				second(w)
				w.notify(model.Shutdown{Finished: true, InitiatedAt: start})
				late(w)
				require.Equal(t, model.StatusTerminated, w.peer("a").Status, order)
				require.Equal(t, 1, w.orphans(model.OrphanOpen), order)
				require.True(t, w.mayBegin("s"), order)
			}
		}
	}
}

func TestShutdown_IgnoresFinishedFlagFromAnotherProcess(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beat(heartbeatOf(1, "s"))
	w.notify(model.Shutdown{Finished: true, Incarnation: "zero"})
	assert.False(t, w.mayBegin("s"))
	assert.Equal(t, model.OutcomeRejoined, w.beat(heartbeatOf(1, "s")))
}

func TestHandsOver_FreesEachSubscriptionAsItStops(t *testing.T) {
	t.Parallel()
	for _, uses := range []bool{true, false} {
		w := newWorld(t, start, timeout)
		hb := heartbeatOf(1, "quick", "slow", "running")
		w.beat(hb)
		w.leaves(0, "a", time.Minute)
		assert.False(t, w.mayBegin("quick"))
		hb = heartbeatOf(0, "running", "just begun")
		if uses {
			hb.Pending, hb.HasPending = []string{"slow"}, true
		}
		w.beat(hb)
		assert.Equal(t, uses, w.mayBegin("quick"))
		for _, sub := range []string{"slow", "running", "just begun"} {
			assert.False(t, w.mayBegin(sub), sub)
		}
		hb.Subscriptions = nil
		w.beat(hb)
		assert.Equal(t, !uses, w.mayBegin("slow"), "an empty heartbeat ends the drain only if nothing is pending")
	}
}

func TestShouldRejoin_IfTheProcessKeepsRunningAfterItsDrain(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		notification model.Shutdown
		age          time.Duration
		inFlight     int64
		rejoins      bool
	}{
		"idle":                       {model.Shutdown{Incarnation: "one"}, 0, 0, true},
		"restarted in its pod":       {model.Shutdown{Incarnation: "one", Finished: true}, 0, 1, true},
		"maintenance cancelled":      {model.Shutdown{Incarnation: "one", OnBehalf: true}, 0, 1, true},
		"predecessor's, unnamed":     {model.Shutdown{}, timeout - 1, 1, true},
		"still finishing":            {model.Shutdown{Incarnation: "one"}, 0, 1, false},
		"still finishing, by a hook": {model.Shutdown{}, timeout, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			around(t, timeout/3, [3]bool{false, c.rejoins, c.rejoins}, func(w *world, at time.Duration) bool {
				w.beat(heartbeatOf(1, "s"))
				w.at(start.Add(c.age))
				w.notify(c.notification)
				w.beat(heartbeatOf(c.inFlight, "s"))
				w.at(w.now.Add(at))
				if w.beat(heartbeatOf(c.inFlight, "s")) != model.OutcomeRejoined {
					assert.True(t, c.rejoins || w.peer("a").Overdue)
					return false
				}
				_, err := w.claims("b", "s")
				require.ErrorIs(t, err, model.ErrServed)
				return true
			})
		})
	}
}

func TestPredates_IgnoresNotificationFromBeforeTheStart(t *testing.T) {
	t.Parallel()
	const restart = 1500 * time.Millisecond
	want := [3]model.Outcome{
		model.OutcomeIgnoredStale, model.OutcomeAccepted, model.OutcomeAccepted,
	}
	for _, skew := range []time.Duration{0, time.Hour, -time.Hour} {
		around(t, restart, want, func(w *world, sent time.Duration) model.Outcome {
			hb := heartbeatOf(1, "s")
			w.beat(hb)
			w.at(start.Add(restart))
			hb.Incarnation, hb.Timestamp = "two", w.now.Add(skew)
			w.beat(hb)
			w.at(start.Add(2 * restart))
			return w.notify(model.Shutdown{Finished: true, InitiatedAt: start.Add(sent + skew)})
		})
	}
}

func TestShouldRejoin_IdleWorkerRejoins(t *testing.T) {
	t.Parallel()
	for after, n := range map[time.Duration]model.Shutdown{
		timeout: {Incarnation: "one", Finished: true}, timeout / 3: {Incarnation: "one", OnBehalf: true},
	} {
		around(t, after, [3]bool{false, true, true}, func(w *world, at time.Duration) bool {
			w.beat(heartbeatOf(0))
			w.notify(n)
			w.at(start.Add(at))
			return w.beat(heartbeatOf(0)) == model.OutcomeRejoined
		})
	}
}

func TestHeartbeat_WorkAfterFinishedDelaysNewClaims(t *testing.T) {
	t.Parallel()
	around(t, inTransit, [3]bool{true, false, false}, func(w *world, at time.Duration) bool {
		w.beat(heartbeatOf(1, "s"))
		w.notify(model.Shutdown{Finished: true})
		w.at(start.Add(at))
		w.beat(heartbeatOf(1, "s"))
		return w.mayBegin("s")
	})
}

func TestShutdown_DistrustsAnonymousFinishAfterARestart(t *testing.T) {
	t.Parallel()
	w, hb := newWorld(t, start, timeout), heartbeatOf(1, "s")
	w.beat(hb)
	hb.Incarnation = "two"
	w.beat(hb)
	w.notify(model.Shutdown{Finished: true})
	assert.False(t, w.mayBegin("s"))
}
