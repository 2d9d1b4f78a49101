package coordinator

import (
	"sync/atomic"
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
					reply, err := hold(t.Context(), c, hb, seen)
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
			_, err := c.Remedy(
				t.Context(),
				"default",
				[]string{"s"},
				model.Remedy{Kind: model.RemedyPause, Reason: "x"},
			)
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

// doubting is an elector whose renewals can fail while its term goes on.
type doubting struct {
	alone

	inDoubt atomic.Bool
}

func (d *doubting) IsLeader() bool { return !d.inDoubt.Load() }

// The writer takes no turn during the outage, because it is retrying a write.
func TestTick_NoWorkerTurnsStaleWhileTheLeaderIsInDoubt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		elector := &doubting{}
		c := byHand(t, elector)
		go func() {
			_, err := c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: "a"})
			assert.NoError(t, err)
		}()
		statusAfter := func(d time.Duration, inDoubt bool) model.Status {
			elector.inDoubt.Store(inDoubt)
			tickFor(c, d)
			elector.inDoubt.Store(false)
			require.NoError(t, c.Turn(t.Context()))
			return c.View().Peers.Get(state.Name(model.DefaultGroup, "a")).Status
		}
		assert.Equal(t, model.StatusHealthy, statusAfter(time.Second, false))
		assert.Equal(t, model.StatusHealthy, statusAfter(time.Minute, true))
		assert.Equal(t, model.StatusHealthy, statusAfter(14*time.Second, false))
		assert.Equal(t, model.StatusStale, statusAfter(2*time.Second, false))
	})
}

func TestHeldHeartbeat_AWorkersOwnCountOfLostAnswers(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		// retryAfter separates two heartbeats without an etag. The second one reports unanswered.
		retryAfter time.Duration
		unanswered float64
		refused    bool
		want       model.Status
	}{
		"a timeout":               {retryAfter: time.Second, unanswered: 15, want: model.StatusStale},
		"just short of a timeout": {retryAfter: time.Second, unanswered: 14.999, want: model.StatusHealthy},
		"a reply is on its way":   {retryAfter: time.Second - 1, unanswered: 60, want: model.StatusHealthy},
		"in a grace period":       {retryAfter: time.Second, unanswered: 60, refused: true, want: model.StatusHealthy},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := inMemory(t, Options{})
				if tc.refused {
					c.CallerRefused()
					time.Sleep(time.Second)
				}
				hb := model.Heartbeat{InstanceID: "a", Incarnation: "1", CanServe: []string{"s"}}
				_, err := hold(t.Context(), c, hb, "")
				require.NoError(t, err)
				time.Sleep(tc.retryAfter)
				hb.UnansweredSeconds = tc.unanswered
				_, err = hold(t.Context(), c, hb, "")
				require.NoError(t, err)
				time.Sleep(100 * time.Millisecond)
				assert.Equal(t, tc.want, c.View().Peers.Get(state.Name(model.DefaultGroup, "a")).Status)
			})
		})
	}
}
