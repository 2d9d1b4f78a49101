package rules

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// causes returns the causes of the open orphans, keyed by "peer subscription".
func (w *world) causes() map[string]model.Status {
	all := map[string]model.Status{}
	isOpen := func(o state.OrphanRef) bool { return o.State == model.OrphanOpen }
	for _, o := range w.draft.Orphans("", isOpen).From("") {
		all[o.InstanceID+" "+o.Subscription] = o.Episode.CauseOf(o.Orphan)
	}
	return all
}

func TestOpenDrops_OrphansASubscriptionAfterOneTimeout(t *testing.T) {
	t.Parallel()
	detected := []string{"orphan.detected a [u]"}
	for _, incarnation := range []string{"one", "two"} {
		around(t, timeout, [3][]string{nil, detected, detected}, func(w *world, at time.Duration) []string {
			w.beats(0, "former owner", 1, "u")
			w.leaves(0, "former owner", 0)
			w.beat(heartbeatOf(1, "s", "u"))
			shorter := heartbeatOf(1, "s")
			shorter.Incarnation = incarnation
			w.beat(shorter)
			w.at(start.Add(at))
			w.beat(shorter)
			return w.says()
		})
	}
}

func TestOpenDrops_NoOrphanIfAnotherPeerStartsInTime(t *testing.T) {
	t.Parallel()
	for _, id := range []string{"a", "b"} {
		w := newWorld(t, start, timeout)
		w.beats(0, "a", 1, "s")
		w.beats(0, "a", 1)
		w.beats(timeout-1, id, 1, "s")
		w.beats(timeout, id, 1)
		assert.Empty(t, w.causes(), "the second drop has a timeout of its own")
	}
}

func TestOpenDrops_WaitsWhileThePeerIsStopping(t *testing.T) {
	t.Parallel()
	w, stopping := newWorld(t, start, timeout), heartbeatOf(1)
	stopping.Pending, stopping.HasPending = []string{"s", "starting"}, true
	w.beat(heartbeatOf(1, "s"))
	w.beat(stopping)
	assert.Equal(t, []string{"s"}, w.peer("a").Serves)
	assert.Empty(t, w.peer("a").Drops)
}

func TestOpenDrops_OrphanIsResolvedLikeAnyOther(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 1, "kept", "back", "taken", "dismissed", "open")
	w.beats(0, "a", 1, "kept")
	w.beats(timeout, "a", 1, "kept")
	assert.Equal(t, model.CauseDropped, w.emitted[0].Data.Cause)
	w.beats(timeout, "a", 1, "kept", "back")
	assert.Equal(t, []string{"orphan.resolved a recovered [back]"}, w.says())
	w.beats(timeout, "b", 1, "taken")
	assert.Equal(t, []string{"peer.joined b", "orphan.resolved a taken_over [taken]"}, w.says())
	require.NoError(t, w.entry(func(d *state.Draft) error {
		return peers.DismissOrphan(d, w.peer("a").Name(), w.peer("a").Episode.Find("dismissed").ID, "")
	}))
	assert.Len(t, w.peer("a").Episode.Orphans, 1)

	w.leaves(timeout+1, "a", time.Minute)
	assert.Equal(t, []string{"peer.draining a", "orphan.detected a [kept back]"}, w.says())
	assert.Equal(t, map[string]model.Status{"a kept": "draining", "a back": "draining", "a open": "dropped"},
		w.causes())
	assert.True(t, w.mayBegin("open"), "the drain does not run it")
}

func TestHeartbeat_RestartWithShorterListKeepsOtherOrphans(t *testing.T) {
	t.Parallel()
	w, next := newWorld(t, start, timeout), heartbeatOf(1, "s")
	w.beat(heartbeatOf(1, "s", "u"))
	w.leaves(0, "a", time.Minute)
	assert.False(t, w.mayBegin("u"))
	next.Incarnation = "two"
	w.beat(next)
	assert.Equal(t, []string{"peer.rejoined a", "orphan.resolved a recovered [s]"}, w.says())
	assert.Equal(t, map[string]model.Status{"a u": "dropped"}, w.causes())
	assert.True(t, w.claimOn("u").Ready)
}

func TestDropClaimed_OrphansAnUnstartedClaim(t *testing.T) {
	t.Parallel()
	for name, then := range map[string]func(*world){
		"never heard": func(w *world) { w.status(timeout, "b") },
		"crashed":     func(w *world) { w.beats(0, "b", 0); w.status(timeout+1, "b") },
		"leaves":      func(w *world) { w.leaves(0, "b", time.Minute) },
		"releases": func(w *world) {
			w.beats(0, "b", 0)
			require.NoError(t, w.entry(func(d *state.Draft) error {
				_, err := w.rules.Takeover().ReleaseClaim(d, w.claimOn("s").Name(), w.claimOn("s").ID)
				return err
			}))
			w.beats(timeout, "b", 0)
		},
	} {
		w := newWorld(t, start, timeout)
		require.True(t, w.mayBegin("s"))
		then(w)
		assert.Contains(t, w.says(), "orphan.detected b [s]", name)
		assert.Equal(t, map[string]model.Status{"b s": "dropped"}, w.causes(), name)
	}
}

func TestExpireClaim_EmitsOrphanDetectedAgain(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 1, "s")
	w.notify(model.Shutdown{Finished: true})
	require.True(t, w.mayBegin("s"))
	w.leaves(time.Second, "b", time.Minute)
	assert.Equal(t, []string{"peer.draining b", "orphan.detected a [s]"}, w.says())
	assert.Len(t, w.causes(), 1)
}

func TestShutdown_EmptyListDropsNoSubscription(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 1, "retired")
	w.notify(model.Shutdown{HasSubscriptions: true})
	w.status(2*timeout, "a")
	assert.Empty(t, w.causes())
	assert.Empty(t, w.status(2*w.rules.PeerRetention, "a"), "the peer is forgotten")
}

func TestAddDrops_RecordStaysSmallIfNamesKeepChanging(t *testing.T) {
	t.Parallel()
	w, rnd, limits := newWorld(t, start, timeout), rand.New(rand.NewPCG(1, 0)), model.DefaultLimits()
	for round := range 4 {
		subs := make([]string, limits.Subscriptions)
		for i := range subs {
			subs[i] = noise(rnd, limits.SubscriptionsBytes/limits.Subscriptions)
		}
		w.beats(time.Duration(round)*timeout, "a", 1, subs...)
		assert.Less(t, w.size, state.MaxBytes)
		w.tick()
	}
	assert.Len(t, w.causes(), limits.Subscriptions)
	w.notify(model.Shutdown{Finished: true})
	assert.Less(t, w.size, state.MaxBytes)
}

func TestShutdown_ClaimsWaitForDroppedAndStartingSubscriptions(t *testing.T) {
	t.Parallel()
	w, hb := newWorld(t, start, timeout), heartbeatOf(1, "s", "left out")
	hb.Pending, hb.HasPending = []string{"starting"}, true
	w.beat(heartbeatOf(1, "s", "left out", "dropped"))
	w.beat(hb)
	w.notify(model.Shutdown{DrainTimeout: time.Hour, Subscriptions: []string{"s"}, HasSubscriptions: true})
	check := func(ready bool) {
		for _, sub := range []string{"left out", "dropped", "starting"} {
			assert.Equal(t, ready, w.mayBegin(sub), sub)
		}
	}
	check(false)
	w.beats(timeout, "b", 0)
	assert.Len(t, w.causes(), 3)
	check(false)
	w.notify(model.Shutdown{Finished: true})
	check(true)
}
