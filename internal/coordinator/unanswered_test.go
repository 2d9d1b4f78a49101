package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestHeldHeartbeat_AWorkerThatReceivesNoAnswersTimesOut(t *testing.T) {
	t.Parallel()
	for _, quotes := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c := inMemory(t, Options{})
			hb := model.Heartbeat{InstanceID: "a", Incarnation: "1", CanServe: []string{"s"}}
			seen := ""
			// send returns the peer's status after some seconds of heartbeats.
			send := func(seconds int, answered bool) model.Status {
				end := time.Now().Add(time.Duration(seconds) * time.Second)
				for ; time.Now().Before(end); time.Sleep(time.Second) {
					reply, err := c.HeldHeartbeat(t.Context(), nil, hb, seen)
					require.NoError(t, err)
					seen = ""
					if answered && quotes {
						seen = reply.ETag
					}
					if answered && reply.List != nil {
						hb.Follows = int64(reply.List.Revision)
					}
				}
				return c.View().Peers.Get(state.Name(model.DefaultGroup, "a")).Status
			}
			assert.Equal(t, model.StatusHealthy, send(60, true))
			_, err := c.Pause(t.Context(), model.SubscriptionKey{Group: "default", Subscription: "s"}, "a change", 0)
			require.NoError(t, err)
			assert.Equal(t, model.StatusHealthy, send(14, false))
			assert.Equal(t, model.StatusStale, send(4, false))
			assert.Equal(t, model.StatusStale, send(60, false))
			assert.Equal(t, model.StatusHealthy, send(2, true))
		})
	}
}

func TestAcquireElection_AHolderThatReceivesNoAnswersLosesItsTerm(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		wins := func(identity string, starting bool) bool {
			_, won, err := c.AcquireElection(t.Context(),
				Lease{Name: "e", Identity: identity, TTL: 15 * time.Second, Starting: starting})
			require.NoError(t, err)
			return won
		}
		require.True(t, wins("a", true))
		time.Sleep(5*time.Second - 1)
		require.True(t, wins("a", true), "the first answer may have been lost")
		require.True(t, wins("a", true))
		time.Sleep(time.Nanosecond)
		require.True(t, wins("a", true), "it may have stopped during an outage")
		for range 14 {
			time.Sleep(time.Second)
			require.False(t, wins("a", true))
			require.False(t, wins("b", true))
		}
		time.Sleep(2 * time.Second)
		assert.True(t, wins("b", true))
	})
}
