package rules

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

// lost sends a heartbeat of the process "one" of a peer, and returns what the answer names as lost.
func (w *world) lost(id string, subs ...string) []model.Loss {
	hb := heartbeatOf(1, subs...)
	hb.InstanceID = id
	w.beat(hb)
	return w.rules.Peers().LostSubscriptions(&w.draft.State, w.peer(id), hb)
}

// paused returns a world in which the peer "a" is stale, and has left s and u behind.
func paused(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, start, timeout)
	w.lost("a", "s", "u")
	w.status(timeout+1, "a")
	return w
}

func TestLostSubscriptions_ListedUntilThePeerStopsThem(t *testing.T) {
	t.Parallel()
	w := paused(t)
	require.True(t, w.mayBegin("s"))
	want := []model.Loss{{Subscription: "s", Holder: "b", FencingToken: w.claimOn("s").Token}}
	for range 2 {
		assert.Empty(t, w.lost("b", "s"))
		assert.Equal(t, want, w.lost("a", "s", "u"))
	}
	assert.Empty(t, w.lost("a", "u"))
	assert.Empty(t, w.peer("a").YieldRanks)
	assert.Empty(t, w.peer("a").Drops)
}

func TestLostSubscriptions_OnlyOnePeerLosesAfterBothFroze(t *testing.T) {
	t.Parallel()
	w := paused(t)
	w.lost("b", "s")
	assert.Equal(t, []model.Loss{{Subscription: "s", Holder: "b"}}, w.lost("a", "s"))
	w.at(w.now.Add(timeout + 1))
	assert.Empty(t, w.lost("a", "s"), "b is stale")
	assert.Equal(t, []model.Loss{{Subscription: "s", Holder: "a"}}, w.lost("b", "s"))
	assert.Empty(t, w.lost("a", "s"))
}

func TestLostSubscriptions_ClaimantLosesToARecoveredOwner(t *testing.T) {
	t.Parallel()
	w := paused(t)
	require.True(t, w.mayBegin("s"))
	assert.Empty(t, w.lost("a", "s"))
	assert.Equal(t, []model.Loss{{Subscription: "s", Holder: "a"}}, w.lost("b", "s"))
}

func TestLostSubscriptions_ReportedToAReplacedProcess(t *testing.T) {
	t.Parallel()
	w, next := paused(t), heartbeatOf(1, "s")
	next.Incarnation = "two"
	w.beat(next)
	assert.Equal(t, []model.Loss{{Subscription: "s", Holder: "a"}}, w.lost("a", "s"))

	w = paused(t)
	require.True(t, w.mayBegin("s"))
	w.leaves(timeout+1, "a", timeout)
	assert.Len(t, w.lost("a", "s", "u"), 1)
}

func TestLostSubscriptions_EmptyWithoutATakeover(t *testing.T) {
	t.Parallel()
	w := paused(t)
	for _, id := range []string{"b", "c", "b"} {
		assert.Empty(t, w.lost(id, "s"))
	}
	w.rules.Default.Shared = true
	assert.Empty(t, w.lost("a", "s"))
}

func TestLostSubscriptions_NamesADrainingNewOwner(t *testing.T) {
	t.Parallel()
	w := paused(t)
	w.lost("c", "s")
	w.leaves(timeout+1, "c", timeout)
	assert.Equal(t, []model.Loss{{Subscription: "s", Holder: "c"}}, w.lost("a", "s", "u"))
	assert.Empty(t, w.lost("c", "s"))
	w.lost("a", "u")
	assert.Equal(t, []string{"orphan.detected a [s]"}, w.says())
	assert.False(t, w.mayBegin("s"))
}
