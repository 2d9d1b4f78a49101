package coordinator

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules"
)

func TestBegin_LeaderChangedNamesThePreviousLeader(t *testing.T) {
	t.Parallel()
	c, _ := leader(t)
	for range 2 {
		require.NoError(t, c.Turn(t.Context()))
		_, err := c.Begin(t.Context(), "next")
		require.NoError(t, err)
	}
	list, err := c.reader.Events(query.EventQuery{Types: []string{string(model.EventLeaderChanged)}})
	require.NoError(t, err)
	require.Len(t, list.Items, 2)
	assert.Equal(t, "alone", list.Items[0].Event.Data.PreviousIdentity)
	assert.Empty(t, list.Items[1].Event.Data.PreviousIdentity)
}

func TestLead_EmitsTimeoutsWithinMilliseconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := model.DefaultConfig()
		c := New(Options{
			Store: &memory{}, Elector: alone{}, Rules: rules.Rules{Config: config},
			Limits: model.DefaultLimits(),
		})
		_, err := c.Begin(t.Context(), "term")
		require.NoError(t, err)
		go func() { _ = c.Lead(t.Context()) }()
		time.Sleep(177 * time.Millisecond) // past the first tick
		began := time.Now()
		for _, id := range []string{"silent", "leaver"} {
			_, err = c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: id, InFlightCount: 1})
			require.NoError(t, err)
		}
		const drain = 1234 * time.Millisecond
		_, err = c.HandleShutdown(t.Context(), model.Shutdown{
			InstanceID: "leaver", Intent: model.IntentGraceful, DrainTimeout: drain, HasDrainTimeout: true,
			ReceivedAt: began,
		})
		require.NoError(t, err)
		time.Sleep(2 * config.Default.HeartbeatTimeout)
		for kind, after := range map[model.EventType]time.Duration{
			model.EventPeerTerminated: drain, model.EventPeerStale: config.Default.HeartbeatTimeout,
		} {
			list, err := c.reader.Events(query.EventQuery{Types: []string{string(kind)}})
			require.NoError(t, err)
			require.Len(t, list.Items, 1)
			assert.InDelta(t, after, list.Items[0].Event.Timestamp.Sub(began), float64(2*time.Millisecond), kind)
		}
	})
}

// Each change after a notice causes another notice, with a higher revision and the change's scope.
func TestInvalidations_EachChangeRaisesTheRevision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Options{
			Store: &memory{}, Elector: alone{}, Rules: rules.Rules{Config: model.DefaultConfig()},
			Limits: model.DefaultLimits(),
		})
		_, err := c.Begin(t.Context(), "term")
		require.NoError(t, err)
		go func() { _ = c.Lead(t.Context()) }()
		synctest.Wait()
		notices := make(chan query.Invalidation, 100)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = c.reader.Invalidations(ctx, func(i query.Invalidation) error { notices <- i; return nil }) }()
		last := (<-notices).Revision
		for _, change := range []struct {
			scope string
			make  func() error
		}{
			{
				"peers", func() error {
					_, err := c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: "a"})
					return err
				},
			},
			{
				"peers", func() error {
					_, err := c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: "a"})
					return err
				},
			},
			{"claims", func() error {
				_, _, err := c.Claim(t.Context(), ClaimRequest{Subscription: "s", InstanceID: "a"})
				return err
			}},
			{"elections", func() error {
				_, _, err := c.AcquireElection(t.Context(), Lease{
					Name: "e", Identity: "a", TTL: time.Minute,
				})
				return err
			}},
			{"assignments", func() error {
				_, err := c.Assign(t.Context(), model.Assignment{
					TargetInstanceID: "a", Subscriptions: []string{"s"},
				})
				return err
			}},
		} {
			time.Sleep(time.Second)
			assert.Empty(t, notices, "nothing happens, and nothing is told")
			require.NoError(t, change.make())
			notice := <-notices
			assert.Contains(t, notice.Scopes, change.scope)
			assert.Greater(t, notice.Revision, last)
			for time.Sleep(time.Second); len(notices) > 0; {
				notice = <-notices
			}
			last = notice.Revision
		}
	})
}

// slow is a store that takes a minute to load.
type slow struct{ memory }

func (s *slow) Load(ctx context.Context, term string) (map[string][]byte, uint64, error) {
	time.Sleep(time.Minute)
	return s.memory.Load(ctx, term)
}

func TestHealth_ReportsALoadingStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Options{Store: &slow{}, Elector: alone{}})
		go func() { _, _ = c.Begin(t.Context(), "term") }()
		time.Sleep(time.Second)
		assert.Equal(t, "it is being loaded", c.Health()[0].Reason)
		time.Sleep(time.Minute)
		assert.True(t, c.Health()[0].Ready)
	})
}
