package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestShutdown_UnknownPeerOrphansItsListedSubscriptions(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: "a", Intent: model.IntentGraceful, HasDrainTimeout: true,
		DrainTimeout: time.Minute, Subscriptions: []string{"s"}, HasSubscriptions: true,
	})
	require.NoError(t, w.entry(func(d *state.Draft) error {
		return w.rules.Peers().CancelDrain(d, w.peer("a").Name())
	}))
	w.says()
	w.status(timeout+1, "a")
	assert.Equal(t, []string{"peer.stale a", "orphan.detected a [s]"}, w.says())
}

func TestHeartbeat_DecidesWhetherADrainIsFinishedOrOverdue(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 3, "s")
	w.leaves(time.Second, "a", time.Minute)
	w.beats(2*time.Second, "a", 1, "s")
	assert.Equal(t, model.StatusDraining, w.peer("a").Status)
	w.beats(3*time.Second, "a", 0)
	assert.Equal(t, model.StatusTerminated, w.peer("a").Status)
	assert.True(t, w.peer("a").WorkFinished, "nobody needs to wait for it")

	w.beats(0, "b", 3, "u")
	w.leaves(4*time.Second, "b", time.Second)
	w.beats(6*time.Second, "b", 2, "u")
	assert.True(t, w.peer("b").Overdue)
	assert.False(t, w.peer("b").WorkFinished)
	w.status(6*time.Second+timeout, "b")
	assert.False(t, w.peer("b").WorkFinished)
	w.status(6*time.Second+timeout+1, "b")
	assert.True(t, w.peer("b").WorkFinished, "one timeout after its last word")
}

func TestHeartbeat_WorkAfterAFinishedDrainRejoins(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 3, "s")
	w.leaves(time.Second, "a", time.Minute)
	w.beats(2*time.Second, "a", 0)
	w.beats(3*time.Second, "a", 3, "s")
	assert.Equal(t, model.StatusTerminated, w.peer("a").Status, "it was under way when the last word was sent")
	assert.False(t, w.mayBegin("s"), "or it is the next process")
	w.beats(2*time.Second+timeout/3, "a", 3, "s")
	assert.Equal(t, model.StatusHealthy, w.peer("a").Status)
}

// Many workers send no in_flight_count, but list the subscriptions that they are still stopping.
func TestHeartbeat_OverduePeerHasNoEstimatedEnd(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	hb := model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: "a", Incarnation: "one", Subscriptions: []string{"s"},
		HasSubscriptions: true, Pending: []string{"s"}, HasPending: true,
	}
	w.beat(&hb)
	w.leaves(time.Second, "a", time.Second)
	c, err := w.claims("b", "s")
	require.NoError(t, err)
	assert.Equal(t, start.Add(2*time.Second), w.rules.Takeover().ReadyAt(&w.draft.State, c))
	for i := range 5 {
		w.at(start.Add(time.Duration(3+i*3) * time.Second))
		w.beat(&hb)
		w.beats(time.Duration(3+i*3)*time.Second, "b", 1)
	}
	assert.True(t, w.peer("a").Overdue)
	assert.False(t, w.claimOn("s").Ready)
	assert.Zero(t, w.rules.Takeover().ReadyAt(&w.draft.State, w.claimOn("s")))
}

func TestCancel_FailsOnceTheDrainHasEnded(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	cancel := func(id string) error {
		return w.entry(func(d *state.Draft) error {
			return w.rules.Peers().CancelDrain(d, state.Name(model.DefaultGroup, id))
		})
	}
	require.ErrorIs(t, cancel("a"), model.ErrNotFound)
	w.beats(0, "a", 1, "s")
	require.ErrorIs(t, cancel("a"), model.ErrNotDraining)
	w.leaves(0, "a", time.Second)
	require.NoError(t, cancel("a"))
	assert.Equal(t, []string{"peer.recovered a", "orphan.resolved a recovered [s]"}, w.says())
	w.leaves(0, "a", 0)
	require.ErrorIs(t, cancel("a"), model.ErrPeerTerminated)
}
