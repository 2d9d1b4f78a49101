package rules

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/elections"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

func on(sub string) model.SubscriptionKey {
	return model.SubscriptionKey{Group: model.DefaultGroup, Subscription: sub}
}

func (w *world) claims(id, sub string) (c *state.Claim, err error) {
	w.t.Helper()
	err = w.entry(func(d *state.Draft) (refused error) {
		c, _, refused = w.rules.Takeover().Claim(d, on(sub), id)
		return refused
	})
	return c, err
}

func (w *world) claimOn(sub string) *state.Claim {
	return w.draft.Claims.Get(state.Name(model.DefaultGroup, sub))
}

func TestClaim_OnlyOneClaimantWins(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "old", 1, "s")
	w.beats(0, "new", 0)
	w.beats(0, "late", 0)
	_, err := w.claims("new", "s")
	var held *model.ClaimRefusedError
	require.ErrorAs(t, err, &held)
	require.ErrorIs(t, err, model.ErrServed)
	assert.Equal(t, "old", held.Holder)

	w.leaves(0, "old", 10*time.Second)
	first, err := w.claims("new", "s")
	require.NoError(t, err)
	assert.Equal(t, []string{"orphan.claimed old [s]"}, w.says())
	assert.False(t, first.Ready)
	assert.Equal(t, start.Add(10*time.Second), w.rules.Takeover().ReadyAt(&w.draft.State, first))
	again, err := w.claims("new", "s")
	require.NoError(t, err)
	assert.Equal(t, first.Token, again.Token)
	_, err = w.claims("late", "s")
	require.ErrorIs(t, err, model.ErrClaimTaken)
	_, err = w.claims("old", "s")
	require.ErrorIs(t, err, model.ErrClaimantUnfit)

	w.beats(5*time.Second, "old", 0) // nothing is left
	assert.True(t, w.claimOn("s").Ready)
	w.beats(6*time.Second, "new", 1, "s")
	assert.Equal(t, model.ClaimDone, w.claimOn("s").State)
	assert.Equal(t, []string{"orphan.resolved old taken_over [s]"}, w.says())
	assert.Equal(t, "new", w.emitted[0].Data.Claimant)
}

func TestClaim_BecomesReadyWhenTheOldOwnerStops(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "old", 1, "s")
	w.status(timeout+1, "old")
	w.at(start.Add(16 * time.Second))
	w.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: "old", Intent: model.IntentGraceful,
		DrainTimeout: time.Minute, HasDrainTimeout: true, Subscriptions: []string{"u"}, HasSubscriptions: true,
	})
	c, err := w.claims("new", "s")
	require.NoError(t, err)
	assert.False(t, c.Ready, "it is back, and drains")
	w.beats(17*time.Second, "old", 0)
	assert.True(t, w.claimOn("s").Ready)
}

func TestClaim_IsRefusedWhileTheOrphanIsDelayed(t *testing.T) {
	t.Parallel()
	w, at := flap(t)
	w.status(at+timeout+time.Second, "a")
	_, err := w.claims("new", "s")
	var held *model.ClaimRefusedError
	require.ErrorAs(t, err, &held)
	require.ErrorIs(t, err, model.ErrClaimDelayed)
	assert.Equal(t, timeout, held.RetryAfter)
	w.at(w.now.Add(time.Second))
	w.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: "b", Intent: model.IntentGraceful,
		Subscriptions: []string{"s"}, HasSubscriptions: true,
	})
	_, err = w.claims("new", "s")
	require.NoError(t, err, "of b everybody was told")
}

func TestReconcileClaims_EndsIfHolderLeavesOrOrphanIsResolved(t *testing.T) {
	t.Parallel()
	for how, test := range map[model.ClaimState]func(w *world){
		model.ClaimExpired: func(w *world) { w.leaves(time.Second, "new", time.Minute) },
		model.ClaimRevoked: func(w *world) { w.beats(time.Second, "other", 1, "s") },
		model.ClaimReleased: func(w *world) {
			c := w.claimOn("s")
			for range 2 {
				require.NoError(w.t, w.entry(func(d *state.Draft) error {
					_, err := w.rules.Takeover().ReleaseClaim(d, c.Name(), c.ID)
					return err
				}))
			}
		},
	} {
		w := newWorld(t, start, timeout)
		w.beats(0, "old", 1, "s")
		w.beats(0, "new", 0)
		w.leaves(0, "old", 0)
		before, err := w.claims("new", "s")
		require.NoError(t, err)
		test(w)
		assert.Equal(t, how, w.claimOn("s").State)
		if how == model.ClaimRevoked {
			continue
		}
		w.beats(time.Second, "next", 0)
		after, err := w.claims("next", "s")
		require.NoError(t, err)
		assert.Greater(t, after.Token, before.Token)
	}
	w := newWorld(t, start, timeout)
	w.beats(0, "old", 1, "s")
	w.beats(0, "new", 0)
	w.leaves(0, "old", time.Minute)
	_, err := w.claims("new", "s")
	require.NoError(t, err)
	require.NoError(t, w.entry(func(d *state.Draft) error {
		return w.rules.Peers().CancelDrain(d, w.peer("old").Name())
	}))
	assert.Equal(t, model.ClaimRevoked, w.claimOn("s").State, "the old owner is back")
}

func TestReconcileClaims_EndsClaimOfARemovedPeer(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "holder", 0)
	_, err := w.claims("holder", "s")
	require.NoError(t, err)
	require.NoError(t, w.entry(func(d *state.Draft) error {
		peers.Remove(d, state.Name(model.DefaultGroup, "holder"), "removed")
		return nil
	}))
	assert.Equal(t, model.ClaimExpired, w.claimOn("s").State)
}

func TestExpireClaims_UnknownPeerMustSendAHeartbeatInTime(t *testing.T) {
	t.Parallel()
	around(t, timeout, [3]model.ClaimState{
		model.ClaimActive, model.ClaimExpired, model.ClaimExpired,
	},
		func(w *world, at time.Duration) model.ClaimState {
			_, err := w.claims("unknown", "s")
			require.NoError(t, err)
			w.status(at, "unknown")
			return w.claimOn("s").State
		})
}

func TestAssign_EndsWhenAcceptedOrExpired(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 0)
	assign := func() (id string) {
		require.NoError(t, w.entry(func(d *state.Draft) error {
			a, err := w.rules.Takeover().Assign(d, &model.Assignment{
				Group: model.DefaultGroup, TargetInstanceID: "a", Subscriptions: []string{"s"},
			})
			require.NoError(t, err)
			id = a.ID
			return nil
		}))
		return id
	}
	first := assign()
	require.NoError(t, w.entry(func(d *state.Draft) error {
		takeover.MarkDelivered(d, []string{first, first, "unknown"})
		return nil
	}))
	assert.Equal(t, []string{"assignment.delivered a"}, w.says())
	w.beats(time.Second, "a", 1, "s")
	assert.Equal(t, []string{"assignment.acknowledged a"}, w.says())
	assert.Equal(t, model.AssignmentCovered, w.draft.Assignments.Get(first).State)
	w.beats(time.Second, "a", 0)
	second, third := assign(), assign()
	acknowledge := func(id string) error {
		return w.entry(func(d *state.Draft) error { _, err := takeover.Acknowledge(d, id); return err })
	}
	require.NoError(t, acknowledge(second))
	require.NoError(t, acknowledge(second))
	w.status(time.Minute+time.Second, "a")
	assert.Equal(t, model.AssignmentExpired, w.draft.Assignments.Get(third).State)
	require.ErrorIs(t, acknowledge(third), model.ErrEnded)
	require.ErrorIs(t, acknowledge("unknown"), model.ErrNotFound)
}

func TestWithdrawUnwanted_NoWorkerIsAskedForWorkThatAPersonHasEnded(t *testing.T) {
	t.Parallel()
	gone := state.Name(model.DefaultGroup, "gone")
	dismiss := func(subs ...string) func(*state.Draft, string) error {
		return func(d *state.Draft, _ string) (err error) {
			for _, sub := range subs {
				err = cmp.Or(err, peers.DismissOrphan(d, gone, d.Peers.Get(gone).Episode.Find(sub).ID, ""))
			}
			return err
		}
	}
	for name, c := range map[string]struct {
		act   func(d *state.Draft, id string) error
		asked []string
	}{
		"one is dismissed":   {dismiss("s"), []string{"t"}},
		"both are dismissed": {dismiss("s", "t"), nil},
		"their worker is forgotten": {
			func(d *state.Draft, _ string) error { peers.Remove(d, gone, "removed"); return nil }, nil,
		},
		"it is withdrawn": {
			func(d *state.Draft, id string) error { _, err := takeover.Withdraw(d, id); return err }, nil,
		},
	} {
		w := newWorld(t, start, timeout)
		w.beats(0, "a", 1)
		w.beats(0, "gone", 1, "s", "t")
		w.leaves(0, "gone", time.Hour)
		var made *state.Assignment
		require.NoError(t, w.entry(func(d *state.Draft) (err error) {
			made, err = w.rules.Takeover().Assign(d, &model.Assignment{
				Group: model.DefaultGroup, TargetInstanceID: "a", Subscriptions: []string{"s", "t"},
			})
			return err
		}))
		require.NoError(t, w.entry(func(d *state.Draft) error { return c.act(d, made.ID) }), name)
		var asked []string
		for id := range w.draft.Assignments.For(model.DefaultGroup, "a") {
			asked = append(asked, w.draft.Assignments.Get(id).Subscriptions...)
		}
		assert.Equal(t, c.asked, asked, name)
	}
}

func TestRequestDirective_EndsWhenFollowedWithdrawnOrExpired(t *testing.T) {
	t.Parallel()
	k := model.DirectiveKey{
		PeerKey: model.PeerKey{Group: model.DefaultGroup, InstanceID: "a"},
		Type:    model.DirectiveDrain,
	}
	ask := func(w *world) (created bool, err error) {
		err = w.entry(func(d *state.Draft) (refused error) {
			_, created, refused = w.rules.Peers().RequestDirective(d, k, "a rollout")
			return refused
		})
		return created, err
	}
	for want, end := range map[string]func(w *world){
		"peer.draining a": func(w *world) { w.leaves(0, "a", time.Hour) },
		"peer.drain_request_ended a": func(w *world) {
			require.NoError(t, w.entry(func(d *state.Draft) error { return peers.WithdrawDirective(d, k) }))
		},
		"peer.drain_request_ended a ": func(w *world) { w.status(time.Minute, "b") },
	} {
		w := newWorld(t, start, time.Hour)
		_, err := ask(w)
		require.ErrorIs(t, err, model.ErrNotFound)
		w.beats(0, "a", 0)
		for _, want := range []bool{true, false} {
			created, err := ask(w)
			require.NoError(t, err)
			assert.Equal(t, want, created)
		}
		end(w)
		assert.Equal(t, []string{trimmed(want)}, w.says())
		assert.Zero(t, w.draft.Directives.Len())
	}
}

func trimmed(s string) string {
	for s[len(s)-1] == ' ' {
		s = s[:len(s)-1]
	}
	return s
}

func TestUpdateConflicts_AnnouncesAfterOneTimeout(t *testing.T) {
	t.Parallel()
	around(t, timeout, [3]int{0, 0, 1}, func(w *world, at time.Duration) int {
		w.beats(0, "a", 1, "s")
		w.beats(0, "b", 1, "s")
		for _, id := range []string{"a", "b"} {
			w.beats(10*time.Second, id, 1, "s")
		}
		w.status(at, "a")
		return w.draft.Conflicts.CountIn(model.DefaultGroup)
	})
	w := newWorld(t, start, timeout)
	w.rules.Default.Shared = true
	w.beats(0, "a", 1, "s")
	w.beats(0, "b", 1, "s")
	assert.Zero(t, w.draft.Conflicts.Len(), "a shared group does so on purpose")
}

func TestUpdateConflicts_EndsWhenTheGroupBecomesShared(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 1, "s")
	w.beats(0, "b", 1, "s")
	assert.Equal(t, 1, w.draft.Conflicts.Len())
	w.rules.Default.Shared = true
	w.draft.EnqueueAll() // as a new term does
	w.tick()
	assert.Zero(t, w.draft.Conflicts.Len())
}

func TestAcquire_GrantsOneLeaderWithGrowingEpochs(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.rules.MaxElections = 1
	k := model.ElectionKey{Group: "g", Name: "report"}
	acquire := func(identity string) (e *state.Election, won bool) {
		require.NoError(t, w.entry(func(d *state.Draft) (err error) {
			e, won, err = w.rules.Elections().Acquire(d, k, identity, time.Minute)
			return err
		}))
		return e, won
	}
	resign := func(identity string, epoch uint64) error {
		return w.entry(func(d *state.Draft) error {
			_, err := elections.Resign(d, k, identity, epoch, w.now)
			return err
		})
	}
	require.ErrorIs(t, resign("a", 1), model.ErrNotFound)
	first, won := acquire("a")
	assert.True(t, won)
	_, won = acquire("b")
	assert.False(t, won)
	var other *model.NotHolderError
	require.ErrorAs(t, resign("b", first.Epoch), &other)
	assert.Equal(t, "a", other.Holder())
	require.NoError(t, resign("a", first.Epoch))
	require.NoError(t, resign("a", first.Epoch))
	second, won := acquire("b")
	assert.True(t, won)
	assert.Greater(t, second.Epoch, first.Epoch)
	require.NoError(t, resign("b", second.Epoch))
	earlier := second.Epoch
	second, _ = acquire("b")
	require.ErrorIs(t, resign("b", earlier), model.ErrNotHolder, "a late release must not end the holder's next term")
	require.NoError(t, w.entry(func(d *state.Draft) error {
		elections.Expire(d, state.Name("g", "report"), start)
		return nil
	}))
	require.ErrorIs(t, resign("b", second.Epoch), model.ErrNotHolder)
	require.ErrorIs(t, w.entry(func(d *state.Draft) error {
		_, _, err := w.rules.Elections().Acquire(d, model.ElectionKey{Group: "g", Name: "more"}, "a", time.Minute)
		return err
	}), model.ErrLimit)
}
