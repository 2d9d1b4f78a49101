package coordinator

import (
	"context"
	"errors"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// onBus is a leader whose bus has just come up, and the worker "w".
type onBus struct {
	*Coordinator

	t *testing.T
}

func leadOnBus(t *testing.T) onBus {
	t.Helper()
	return leadOnBusWith(t, &memory{})
}

func leadOnBusWith(t *testing.T, store ledger.Store) onBus {
	t.Helper()
	c := New(Options{
		Store: store, Elector: alone{}, Rules: rules.Rules{Config: model.DefaultConfig()},
		Limits: model.DefaultLimits(),
	})
	_, err := c.Begin(t.Context(), "term")
	require.NoError(t, err)
	lead(t, c)
	c.BusUp()
	return onBus{c, t}
}

func (c onBus) beat(sent time.Time) {
	require.NoError(c.t, c.ReceiveHeartbeat(c.t.Context(), model.Heartbeat{
		InstanceID: "w", Timestamp: sent, Subscriptions: []string{"s"}, HasSubscriptions: true, InFlightCount: 1,
	}))
}

func (c onBus) announce(began time.Time, finished bool) error {
	return c.ReceiveShutdown(c.t.Context(), model.Shutdown{
		InstanceID: "w", Intent: model.IntentGraceful, InitiatedAt: began,
		ExpectedCompletionAt: began.Add(30 * time.Second), Finished: finished,
	})
}

func (c onBus) status() model.Status {
	p, err := c.Reader().Peer(model.PeerKey{Group: model.DefaultGroup, InstanceID: "w"})
	require.NoError(c.t, err)
	return p.Status
}

func TestReceiveShutdown_AnOldNotificationDoesNotEndAWorkerThatHasRestarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := leadOnBus(t)
		began := time.Now().Add(-2 * time.Minute)
		require.ErrorIs(t, c.announce(time.Now().Add(-time.Second), true), model.ErrUnavailable)
		require.ErrorIs(t, c.announce(began, false), model.ErrUnavailable)
		c.beat(time.Now())
		require.NoError(t, c.announce(began, false))
		assert.Equal(t, model.StatusHealthy, c.status())
	})
}

func TestReceiveShutdown_AnOldNotificationCountsIfNoHeartbeatComes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := leadOnBus(t)
		time.Sleep(11 * time.Second)
		require.NoError(t, c.announce(time.Now().Add(-2*time.Minute), false))
		assert.Equal(t, model.StatusTerminated, c.status())
	})
}

func TestReceiveShutdown_AFreshNotificationDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := leadOnBus(t)
		require.NoError(t, c.announce(time.Now(), false))
		assert.Equal(t, model.StatusDraining, c.status())
	})
}

func TestReceiveHeartbeat_OneThatWasOvertakenRevivesNoWorker(t *testing.T) {
	for name, c := range map[string]struct {
		// The worker's drain begins at 0 s, and it finishes at 4 s. The heartbeat arrives at 10 s.
		sentAt, skew time.Duration
		heardBefore  bool
		want         model.Status
	}{
		"before the drain":             {-time.Second, 0, true, model.StatusTerminated},
		"the first of the term":        {-time.Second, 0, false, model.StatusTerminated},
		"during the drain":             {3 * time.Second, 0, true, model.StatusTerminated},
		"during it, by a slow clock":   {3 * time.Second, -time.Hour, true, model.StatusTerminated},
		"a new process":                {10 * time.Second, 0, true, model.StatusHealthy},
		"a new one, with a slow clock": {10 * time.Second, -time.Hour, true, model.StatusHealthy},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := leadOnBus(t)
			if c.heardBefore {
				b.beat(time.Now().Add(c.skew))
			}
			time.Sleep(2 * time.Second)
			began := time.Now().Add(c.skew)
			require.NoError(t, b.announce(began, false))
			time.Sleep(4 * time.Second)
			require.NoError(t, b.announce(began, true))
			time.Sleep(6 * time.Second)
			b.beat(began.Add(c.sentAt))
			assert.Equal(t, c.want, b.status(), name)
			stored := b.View().Peers.Get(state.Name(model.DefaultGroup, "w"))
			assert.Equal(t, c.want == model.StatusTerminated, stored.WorkFinished, name)
		})
	}
}

// lasting is a memory that keeps the records.
type lasting struct {
	memory

	records map[string][]byte
}

func (l *lasting) Load(ctx context.Context, session string) (map[string][]byte, uint64, error) {
	_, newest, err := l.memory.Load(ctx, session)
	return maps.Clone(l.records), newest, err
}

func (l *lasting) Append(ctx context.Context, session string, e ledger.Entry) error {
	maps.Copy(l.records, e.Writes)
	return l.memory.Append(ctx, session, e)
}

func TestBusDown_ANewLeaderKnowsWhichPeersUseTheBus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &lasting{records: map[string][]byte{}}
		first := leadOnBusWith(t, store)
		first.beat(time.Now())
		_, err := first.Heartbeat(t.Context(), model.Heartbeat{InstanceID: "over-http"})
		require.NoError(t, err)

		next := leadOnBusWith(t, &lasting{memory: store.memory, records: maps.Clone(store.records)})
		next.BusDown(errors.New("gone"))
		time.Sleep(time.Minute)
		assert.Equal(t, model.StatusHealthy, next.status())
		assert.Equal(t, model.StatusStale, next.View().Peers.Get(state.Name(model.DefaultGroup, "over-http")).Status)
		next.BusUp()
		time.Sleep(16 * time.Second)
		assert.Equal(t, model.StatusStale, next.status())
	})
}
