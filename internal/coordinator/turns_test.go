package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/state"
)

// byHand returns a leader whose writer takes a turn only when the test calls Turn.
func byHand(t *testing.T, elector ports.Elector) *Coordinator {
	t.Helper()
	o := Options{Store: &memory{}, Elector: elector, Limits: model.DefaultLimits(), StoreTimeout: time.Minute}
	o.Rules.Config = model.DefaultConfig()
	c := New(o)
	_, err := c.Begin(t.Context(), "term")
	require.NoError(t, err)
	return c
}

// tickFor lets time pass in a synctest bubble.
func tickFor(c *Coordinator, d time.Duration) {
	for range d / monitor.TickEvery {
		time.Sleep(monitor.TickEvery)
		synctest.Wait()
		c.Tick()
	}
}

func TestAcquireElection_AWinSurvivesTheExpiryOfTheOldLeaseInTheSameEntry(t *testing.T) {
	t.Parallel()
	for _, releases := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c := byHand(t, alone{})
			lease := Lease{Name: "e", Identity: "a", TTL: 15 * time.Second, Starting: true}
			acquire := func() {
				_, won, err := c.AcquireElection(t.Context(), lease)
				assert.NoError(t, err)
				assert.True(t, won)
			}
			go acquire()
			synctest.Wait()
			require.NoError(t, c.Turn(t.Context()))

			tickFor(c, 20*time.Second)
			if releases {
				go func() {
					_, err := c.ReleaseElection(t.Context(), lease)
					assert.NoError(t, err)
				}()
				synctest.Wait()
			}
			go acquire()
			synctest.Wait()
			require.NoError(t, c.Turn(t.Context()))
			synctest.Wait()
			active := func() bool { return c.View().Elections.Get(state.Name(model.DefaultGroup, "e")).Active() }
			assert.True(t, active(), "it was told that it leads; after a release: %t", releases)

			tickFor(c, 16*time.Second)
			require.NoError(t, c.Turn(t.Context()))
			assert.False(t, active())
		})
	}
}

func TestCoordinator_StoresAWorkersMessagesAfterTheWorkerHasLeft(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := byHand(t, alone{})
		gone := withoutWaiting(t.Context())
		_, err := c.Heartbeat(gone, model.Heartbeat{InstanceID: "a", Incarnation: "1", CanServe: []string{"s"}})
		require.ErrorIs(t, err, model.ErrUnavailable)
		_, err = c.HandleShutdown(gone, model.Shutdown{
			InstanceID: "a", Incarnation: "1", Intent: model.IntentGraceful, Finished: true,
		})
		require.ErrorIs(t, err, model.ErrUnavailable)
		require.NoError(t, c.Turn(t.Context()))
		p := c.View().Peers.Get(state.Name(model.DefaultGroup, "a"))
		require.NotNil(t, p)
		assert.NotNil(t, p.Placement)
		assert.True(t, p.WorkFinished)
	})
}
