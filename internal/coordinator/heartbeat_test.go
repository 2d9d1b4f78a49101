package coordinator

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A process id can repeat, or a version can be rolled back. Heartbeats of the earlier incarnation must not keep the
// current one alive.
func TestHeartbeat_AcceptsEarlierIncarnationAfterCurrentTimesOut(t *testing.T) {
	t.Parallel()
	c, now := leader(t)
	timeout := c.rules.Default.HeartbeatTimeout
	beats := func(incarnation string) model.Outcome {
		done := make(chan model.Outcome, 1)
		go func() {
			reply, err := c.Heartbeat(t.Context(), model.Heartbeat{
				InstanceID: "a", Incarnation: incarnation, Subscriptions: []string{"of-" + incarnation},
			})
			assert.NoError(t, err)
			done <- reply.Outcome
		}()
		for {
			select {
			case outcome := <-done:
				return outcome
			default:
				require.NoError(t, c.Turn(t.Context()))
			}
		}
	}
	pass := func(d time.Duration) {
		for end := now.Add(d); now.Before(end); *now = now.Add(100 * time.Millisecond) {
			c.Tick()
		}
	}
	pass(time.Second)
	beats("7")
	beats("8")
	for waited := time.Duration(0); waited < timeout; waited += timeout / 3 {
		assert.Equal(t, model.OutcomeIgnoredStale, beats("7"))
		pass(timeout / 3)
	}
	pass(time.Second)
	assert.Equal(t, model.OutcomeAccepted, beats("7"))
	p, err := c.reader.Peer(model.PeerKey{Group: model.DefaultGroup, InstanceID: "a"})
	require.NoError(t, err)
	assert.Equal(t, model.StatusHealthy, p.Status)
	assert.Equal(t, []string{"of-7"}, p.Subscriptions)
	pass(timeout / 2)
	assert.Equal(t, model.OutcomeAccepted, beats("7"))
}

func TestHeartbeatBatch_KeepsTheOrderOfEachPeer(t *testing.T) {
	t.Parallel()
	c := leads(t)
	var batch []model.Heartbeat
	for i := range 40 {
		batch = append(batch,
			model.Heartbeat{InstanceID: "a", Subscriptions: []string{fmt.Sprint("s", i)}},
			model.Heartbeat{InstanceID: fmt.Sprint("b", i)})
	}
	for _, item := range c.HeartbeatBatch(t.Context(), batch) {
		require.NoError(t, item.Err)
	}
	assert.Equal(t, []string{"s39"}, c.View().Peers.Get(state.Name(model.DefaultGroup, "a")).Reported)
	assert.Equal(t, 41, c.View().Peers.Len())
}

type mirrorBus struct {
	ports.NoBus
	published []model.Heartbeat
}

func (b *mirrorBus) PublishHeartbeat(_ context.Context, hb model.Heartbeat) {
	b.published = append(b.published, hb)
}

func TestHeartbeat_IsMirroredAsItWasSent(t *testing.T) {
	t.Parallel()
	bus := new(mirrorBus)
	c := inMemory(t, Options{Bus: bus, PublishHeartbeats: true})
	hb := model.Heartbeat{InstanceID: "a", Incarnation: "1", CanServe: []string{"s"}}
	reply, err := c.Heartbeat(t.Context(), hb)
	require.NoError(t, err)
	hb.Timestamp = reply.ReceivedAt
	assert.Equal(t, []model.Heartbeat{hb}, bus.published)
}

// A worker that takes a new id with every attempt must not fill the memory.
func TestHeartbeat_RejectedPeerUsesNoMemory(t *testing.T) {
	t.Parallel()
	c, _ := leader(t)
	c.rules.MaxPeers, c.rules.Default.StuckAfter = 1, time.Minute
	lead(t, c)
	beats := func(id string) error {
		_, err := c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: id, HasProgress: true, InFlightCount: 1})
		return err
	}
	a, b := state.Name(model.DefaultGroup, "a"), state.Name(model.DefaultGroup, "b")
	require.NoError(t, beats("a"))
	assert.NotZero(t, c.monitor.Presence.LastSeen(a))
	assert.Positive(t, c.monitor.Progress.Remaining(a))
	require.ErrorIs(t, beats("b"), model.ErrLimit)
	assert.Zero(t, c.monitor.Presence.LastSeen(b))
	assert.Zero(t, c.monitor.Progress.Remaining(b))

	require.NoError(t, c.RemovePeer(t.Context(),
		model.PeerKey{Group: model.DefaultGroup, InstanceID: "a"}))
	assert.Zero(t, c.monitor.Presence.LastSeen(a))
	assert.Zero(t, c.monitor.Progress.Remaining(a))
}

func TestHeartbeat_RejoinsAfterOldIncarnationsShutdown(t *testing.T) {
	t.Parallel()
	c := leads(t)
	hb := model.Heartbeat{
		InstanceID: "a", Incarnation: "new", Subscriptions: []string{"s"}, HasSubscriptions: true, InFlightCount: 1,
	}
	_, err := c.Heartbeat(t.Context(), hb)
	require.NoError(t, err)
	_, err = c.HandleShutdown(t.Context(), model.Shutdown{
		InstanceID: "a", Incarnation: "old", Intent: model.IntentGraceful, DrainTimeout: time.Hour,
		HasDrainTimeout: true,
	})
	require.NoError(t, err)
	reply, err := c.Heartbeat(t.Context(), hb)
	require.NoError(t, err)
	assert.Equal(t, model.OutcomeRejoined, reply.Outcome)
	assert.Equal(t, model.StatusHealthy, reply.Status)
}

// A mass timeout takes several entries. A peer that sends a heartbeat before its entry does not turn stale.
func TestTurn_HeartbeatCancelsAQueuedTimeout(t *testing.T) {
	t.Parallel()
	const peers = 400
	c, now := fleet(t, peers, beat)
	for range 160 {
		*now = now.Add(100 * time.Millisecond)
		c.Tick()
	}
	require.NoError(t, c.Turn(t.Context()))
	stale := c.View().Peers.Count(model.StatusStale)
	require.Less(t, stale, peers, "there is no room for all")
	for i := range peers {
		hb := beat(i)
		c.monitor.Record(c.View(), *now, state.Name(hb.Group, hb.InstanceID), &hb)
	}
	for range 20 {
		require.NoError(t, c.Turn(t.Context()))
	}
	assert.Equal(t, stale, c.View().Peers.Count(model.StatusStale))
}

func TestShutdown_FillsOmittedFieldsFromTheLastHeartbeat(t *testing.T) {
	t.Parallel()
	c := leads(t)
	hb := model.Heartbeat{InstanceID: "a", Subscriptions: []string{"s"}, InFlightCount: 7}
	_, err := c.Heartbeat(t.Context(), hb)
	require.NoError(t, err)
	reply, err := c.HandleShutdown(t.Context(), model.Shutdown{InstanceID: "a", Intent: model.IntentGraceful})
	require.NoError(t, err)
	assert.Equal(t, int64(7), reply.Notification.InFlightCount)
	assert.Equal(t, []string{"s"}, reply.Notification.Subscriptions)

	_, err = c.Heartbeat(t.Context(), hb)
	require.NoError(t, err)
	p, err := c.reader.Peer(model.PeerKey{Group: model.DefaultGroup, InstanceID: "a"})
	require.NoError(t, err)
	orphans, err := c.reader.Orphans(query.OrphanQuery{Page: model.Page{Limit: 1}})
	require.NoError(t, err)
	assert.Equal(t, p.LastSeen.UTC(), orphans.Items[0].LastSeen, "it is heard still")
}

func TestTick_RestartsAllTimeoutsAfterAPause(t *testing.T) {
	t.Parallel()
	for _, pause := range []time.Duration{time.Second, time.Hour} {
		c, now := fleet(t, 1, func(int) model.Heartbeat { return model.Heartbeat{InstanceID: "a"} })
		staleAfter := func(d time.Duration) bool {
			for end := now.Add(d); now.Before(end); c.Tick() {
				*now = now.Add(min(monitor.TickEvery, end.Sub(*now)))
			}
			require.NoError(t, c.Turn(t.Context()))
			return c.View().Peers.Count(model.StatusStale) > 0
		}
		timeout := c.rules.Default.HeartbeatTimeout
		require.False(t, staleAfter(timeout-time.Second))
		*now = now.Add(pause)
		c.Tick()
		assert.WithinDuration(t, now.Add(timeout), c.reader.Summary().GraceUntil, 0)
		assert.False(t, staleAfter(timeout))
		*now = now.Add(time.Second)
		c.Tick()
		assert.True(t, staleAfter(1), "repeated short pauses do not hide a crash")
		assert.Zero(t, c.reader.Summary().GraceUntil)
	}
}
