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

// group returns a world of peers that each serve one subscription. All send a heartbeat at the start, and the first few
// continue for a while.
func group(t *testing.T, size, living int) *world {
	t.Helper()
	w := newWorld(t, start, timeout)
	for i := range size {
		w.beats(0, fmt.Sprint("w", i), 1, fmt.Sprint("s", i))
	}
	for i := range living {
		w.beats(timeout, fmt.Sprint("w", i), 1, fmt.Sprint("s", i))
	}
	w.status(timeout+1, "")
	return w
}

func (w *world) orphans(in model.OrphanState) (n int) {
	for _, p := range w.draft.Peers.All() {
		for o := range p.Episode.Open() {
			if o.State == in {
				n++
			}
		}
	}
	return n
}

func TestDetectMassStaleness_NeedsHalfOfAtLeastFourPeers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ peers, living, held int }{{3, 0, 0}, {4, 2, 2}, {5, 3, 0}, {10, 5, 5}, {10, 0, 10}} {
		w := group(t, c.peers, c.living)
		assert.Equal(t, c.held, w.orphans(model.OrphanDelayed), "%+v", c)
		assert.Equal(t, c.peers-c.living, w.draft.Peers.Count(model.StatusStale), "statuses show the truth")
		if c.held == 0 {
			continue
		}
		w.beats(timeout+2, "late", 0)
		_, err := w.claims("late", fmt.Sprint("s", c.peers-1))
		require.ErrorIs(t, err, model.ErrClaimDelayed)
		for i := range c.living {
			w.beats(timeout+time.Second, fmt.Sprint("w", i), 1, fmt.Sprint("s", i))
		}
		w.beats(2*timeout, "late", 0)
		assert.Equal(t, c.held, w.orphans(model.OrphanDelayed))
		w.status(2*timeout+1, "")
		assert.Zero(t, w.orphans(model.OrphanDelayed), "one timeout later")
		assert.Contains(t, w.says(), "group.mass_staleness_ended ")
	}
}

func TestDetectMassStaleness_RecoveryDuringDelayEmitsNoOrphan(t *testing.T) {
	t.Parallel()
	w := group(t, 4, 0)
	w.beats(timeout+time.Second, "w0", 1, "s0")
	assert.Equal(t, []string{"peer.recovered w0"}, w.says())
	w.leaves(timeout+2*time.Second, "w1", time.Minute)
	assert.Equal(t, []string{"peer.draining w1", "orphan.detected w1 [s1]"}, w.says(), "it announced itself after all")
}

// flap lets a peer turn stale and come back until it flaps.
func flap(t *testing.T) (w *world, at time.Duration) {
	t.Helper()
	w = newWorld(t, start, timeout)
	w.beats(0, "a", 1, "s")
	for at = 20 * time.Second; at <= time.Minute; at += 20 * time.Second {
		assert.False(t, w.peer("a").Flapping)
		w.status(at-time.Second, "a")
		w.beats(at, "a", 1, "s")
	}
	at -= 20 * time.Second
	assert.True(t, w.peer("a").Flapping)
	assert.Contains(t, w.says(), "peer.flapping a")
	return w, at
}

func TestOrphanDelay_DoublesForAFlappingPeer(t *testing.T) {
	t.Parallel()
	w, at := flap(t)
	for _, held := range []time.Duration{timeout, 2 * timeout, 4 * timeout, 8 * timeout, 8 * timeout} {
		at += timeout + time.Second
		w.status(at, "a")
		assert.Equal(t, held, w.peer("a").Episode.DelayedUntil.Sub(w.peer("a").Since))
		w.beats(at, "a", 1, "s")
	}
	w.status(at+model.FlappingWindow-1, "a")
	assert.True(t, w.peer("a").Flapping)
	w.status(at+model.FlappingWindow, "a")
	assert.False(t, w.peer("a").Flapping)
}

func TestMarkStuck_LastsUntilProgressOrDeparture(t *testing.T) {
	t.Parallel()
	runs := func(w *world, incarnation string, after time.Duration, progress, inFlight int64) {
		w.at(start.Add(after))
		w.beat(&model.Heartbeat{
			Group: model.DefaultGroup, InstanceID: "a", Incarnation: incarnation, InFlightCount: inFlight,
			Progress: progress, HasProgress: true,
		})
	}
	beat := func(w *world, after time.Duration, progress, inFlight int64) {
		runs(w, "one", after, progress, inFlight)
	}
	stick := func(w *world) {
		require.NoError(t, w.entry(func(d *state.Draft) error {
			peers.MarkStuck(d, w.peer("a").Name(), 7, 2, start.Add(-time.Minute))
			return nil
		}))
	}
	for what, end := range map[string]func(w *world){
		"progress":    func(w *world) { beat(w, 2*time.Second, 8, 2) },
		"no work":     func(w *world) { beat(w, 2*time.Second, 7, 0) },
		"a restart":   func(w *world) { runs(w, "two", 2*time.Second, 7, 2) },
		"its silence": func(w *world) { w.status(time.Second+timeout+1, "a") },
	} {
		w := newWorld(t, start, timeout)
		w.rules.Default.StuckAfter = time.Minute
		beat(w, 0, 7, 2)
		stick(w)
		assert.Equal(t, []string{"peer.stuck a", "subscription.stuck a"}, w.says())
		stick(w)
		assert.Empty(t, w.says())
		beat(w, time.Second, 7, 2)
		assert.NotNil(t, w.peer("a").Stuck, what)
		end(w)
		assert.Nil(t, w.peer("a").Stuck, what)
		assert.Contains(t, w.says(), "peer.stuck_ended a", what)
		assert.Contains(t, w.says(), "subscription.stuck_ended a", what)
	}
}

func TestForget_RemovesDepartedPeers(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.rules.PeerRetention, w.rules.MaxPeers, w.rules.MaxPeersPerGroup = time.Hour, 3, 2
	w.beats(0, "worked", 1, "s")
	w.beats(0, "idle", 0)
	enter := func(group, id string) error {
		return w.entry(func(d *state.Draft) error {
			hb := model.Heartbeat{Group: group, InstanceID: id}
			_, err := w.rules.Heartbeat(d, &hb, false, model.Seen{Newest: true})
			return err
		})
	}
	require.ErrorIs(t, enter(model.DefaultGroup, "one more"), model.ErrLimit)
	require.NoError(t, enter("other", "a"))
	require.NoError(t, enter("other", "b"), "another group has most")
	w.status(timeout+1, "")
	require.NoError(t, enter(model.DefaultGroup, "one more"), "who is gone and left nothing open makes room")
	assert.Nil(t, w.peer("idle"))
	w.status(timeout+1+time.Hour, "")
	assert.NotNil(t, w.draft.Peers.Get(state.Name("other", "a")))
	w.status(timeout+2+time.Hour, "")
	assert.Nil(t, w.draft.Peers.Get(state.Name("other", "a")))
	assert.NotNil(t, w.peer("worked"), "its work is open")
}

func TestForget_KeepsOnlyTheNewestEndedRecords(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	for i := range keptEnded + 20 {
		w.at(start.Add(time.Duration(i) * time.Millisecond))
		c, err := w.claims("a", fmt.Sprint("s", i))
		require.NoError(t, err)
		require.NoError(t, w.entry(func(d *state.Draft) error {
			_, err := w.rules.Takeover().ReleaseClaim(d, c.Name(), c.ID)
			return err
		}))
	}
	assert.Equal(t, keptEnded, w.draft.Claims.Ended())
	assert.Nil(t, w.claimOn("s0"))
	again, err := w.claims("a", "s0")
	require.NoError(t, err)
	assert.Greater(t, again.Token, uint64(keptEnded), "tokens grow, though nobody remembers the last one")
}

func TestOpenDelayed_AnnouncesOrphanIfPeerRecoversWithoutIt(t *testing.T) {
	t.Parallel()
	w, at := flap(t)
	w.status(at+timeout+time.Second, "a")
	w.beats(at+timeout+3*time.Second, "a", 1)
	assert.Equal(t, 1, w.orphans(model.OrphanDelayed))
	w.beats(at+2*timeout+time.Second, "a", 1)
	assert.Equal(t, []string{"orphan.detected a [s]"}, w.says())
}

func TestDetectMassStaleness_CountsPeersThatJoinedMeanwhile(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	for i := range 4 {
		w.beats(time.Duration(i)*time.Second, fmt.Sprint("w", i), 1)
	}
	assert.Equal(t, model.StatusStale, w.status(timeout+1, "w0"))
	for i := range 10 {
		w.beats(timeout+2, fmt.Sprint("x", i), 1)
	}
	w.says()
	w.status(timeout+time.Second+1, "w1")
	assert.Equal(t, []string{"peer.stale w1"}, w.says(), "two of fourteen")
}

func TestDetectMassStaleness_IgnoresAnExpiredWindow(t *testing.T) {
	t.Parallel()
	w := group(t, 4, 3)
	assert.Equal(t, 1, w.draft.StaleGroups.Len())
	for i := range 3 {
		w.beats(2*timeout, fmt.Sprint("w", i), 1)
	}
	w.status(2*timeout+1, "")
	assert.Zero(t, w.draft.StaleGroups.Len())
	assert.NotContains(t, w.says(), "group.mass_staleness_ended ")
}
