package coordinator

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

// slowWrites makes each write take a while, until the test ends.
func slowWrites(t *testing.T, c *Coordinator, d time.Duration) {
	t.Helper()
	store := c.opts.Store.(*memory)
	store.takes.Store(int64(d))
	t.Cleanup(func() { store.takes.Store(0) })
}

func staleIn(c *Coordinator) int { return c.View().Peers.CountWithStatus("", model.StatusStale) }

func TestStoreChange_AnswersALiveWorkerWhileTheWriterIsBehind(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		c := inMemory(t, Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
		placed := model.Heartbeat{InstanceID: "placed", Incarnation: "1", CanServe: []string{"s"}}
		watched := model.Heartbeat{Group: "other", InstanceID: "watched"}
		answerTakes := func(hb model.Heartbeat, version string) time.Duration {
			began := time.Now()
			hb.Labels = map[string]string{"version": version}
			_, err := c.Heartbeat(t.Context(), hb)
			require.NoError(t, err)
			return time.Since(began)
		}
		answerTakes(placed, "1")
		answerTakes(watched, "1")

		slowWrites(t, c, 4*time.Second)
		assert.Equal(t, respondWithin, answerTakes(placed, "2"))
		time.Sleep(2500 * time.Millisecond)
		assert.Zero(t, answerTakes(watched, "2"))
		assert.Contains(t, c.Health()[0].OverloadWarning(), "waited for up to 3s")

		slowWrites(t, c, 0)
		for range 5 {
			time.Sleep(5 * time.Second)
			answerTakes(placed, "2")
		}
		assert.Equal(t, "2", c.View().Peers.LookUp("other", "watched").Version(), "it is stored later")
		assert.Zero(t, c.Health()[0].Overload)
		synctest.Wait()
		assert.Equal(t, 1, strings.Count(log.String(), "service is overloaded"))
		assert.Equal(t, 1, strings.Count(log.String(), "service is no longer overloaded"))
	})
}

func TestStoreChange_WaitsForTheWriterIfTheHeartbeatRevealsARestore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		hb := model.Heartbeat{InstanceID: "a", Incarnation: "1", CanServe: []string{"s"}}
		_, err := c.Heartbeat(t.Context(), hb)
		require.NoError(t, err)
		slowWrites(t, c, 4*time.Second)
		neverIssued := c.View().Terms.LastSkipped()
		hb.Follows = int64(neverIssued)
		_, err = c.Heartbeat(t.Context(), hb)
		require.NoError(t, err)
		assert.Equal(t, neverIssued, c.View().LastVoidToken(model.DefaultGroup))
	})
}

func TestStoreHeartbeat_TimeInTheQueueDoesNotReviveAWorkerThatHasFinished(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		hb := model.Heartbeat{InstanceID: "a", Incarnation: "1", Subscriptions: []string{"s"}, HasSubscriptions: true}
		_, err := c.Heartbeat(t.Context(), hb)
		require.NoError(t, err)
		slowWrites(t, c, 8*time.Second)
		go func() {
			_, err := c.HandleShutdown(t.Context(), model.Shutdown{
				InstanceID: "a", Incarnation: "1", Intent: model.IntentGraceful, Finished: true,
			})
			assert.NoError(t, err)
		}()
		time.Sleep(100 * time.Millisecond)
		hb.Labels = map[string]string{"last": "words"}
		_, err = c.Heartbeat(t.Context(), hb)
		require.NoError(t, err)
		assert.Equal(t, model.StatusTerminated, c.View().Peers.LookUp(model.DefaultGroup, "a").Status)
	})
}

// A proxy with 20 connections sends 60 workers' heartbeats over each, one after another.
func TestExcuse_HeartbeatsThatQueueBehindAMassJoinAreNoCrashes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		slowWrites(t, c, 550*time.Millisecond) // each heartbeat waits for one write or for two
		_, err := c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: "crashed"})
		require.NoError(t, err)
		began := time.Now()
		var connections sync.WaitGroup
		for connection := range 20 {
			connections.Go(func() {
				for ; time.Since(began) < 80*time.Second; time.Sleep(5 * time.Second) {
					for i := range 60 {
						_, err := c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: fmt.Sprint(connection, "-", i)})
						assert.NoError(t, err)
					}
				}
			})
		}
		for c.View().Peers.Len() <= 20*60 {
			time.Sleep(100 * time.Millisecond)
		}
		require.Greater(t, time.Since(began), 30*time.Second, "the join must outlast the heartbeat timeout")
		assert.NotZero(t, c.Health()[0].Overload, "operators learn that crashes are noticed later")
		time.Sleep(17 * time.Second)
		assert.Equal(t, model.StatusStale, c.View().Peers.LookUp(model.DefaultGroup, "crashed").Status)
		connections.Wait()
		assert.Equal(t, 1, staleIn(c))
		for _, p := range c.View().Peers.All() {
			require.Empty(t, p.RecoveryTimes, p.ID)
		}
	})
}

// keepBeating lets each of some workers send heartbeats without a pause, until the test ends.
func keepBeating(t *testing.T, c *Coordinator, workers int, heartbeat func(worker, round int) model.Heartbeat) {
	t.Helper()
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for worker := range workers {
		running.Go(func() {
			for round := 0; t.Context().Err() == nil; round++ {
				_, _ = c.Heartbeat(t.Context(), heartbeat(worker, round)) // the test's end cancels the last one
				time.Sleep(time.Millisecond)
			}
		})
	}
}

func TestExcuse_ABusyGroupDoesNotDelayTheDetectionOfACrash(t *testing.T) {
	t.Parallel()
	relabels := func(worker, round int) model.Heartbeat {
		return model.Heartbeat{
			Group: "busy", InstanceID: fmt.Sprint("w", worker), Labels: map[string]string{"n": fmt.Sprint("n", round)},
		}
	}
	joins := func(worker, round int) model.Heartbeat {
		return model.Heartbeat{Group: "busy", InstanceID: fmt.Sprint(worker, "-", round)}
	}
	for name, tc := range map[string]struct {
		neighbour    func(worker, round int) model.Heartbeat
		group        string
		hasColleague bool
		want         model.Status
	}{
		"changing labels":                       {relabels, "quiet", false, model.StatusStale},
		"changing labels in its own group":      {relabels, "busy", false, model.StatusStale},
		"a mass join, and a colleague is heard": {joins, "quiet", true, model.StatusStale},
		"a mass join, and its group is silent":  {joins, "quiet", false, model.StatusHealthy},
		"a mass join in its own group":          {joins, "busy", true, model.StatusHealthy},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := inMemory(t, Options{})
				slowWrites(t, c, 400*time.Millisecond)
				keepBeating(t, c, 20, tc.neighbour)
				time.Sleep(2 * time.Second)
				beat := func(id string) {
					_, err := c.Heartbeat(t.Context(), model.Heartbeat{Group: tc.group, InstanceID: id})
					require.NoError(t, err)
				}
				beat("victim")
				for range 4 {
					if tc.hasColleague {
						beat("colleague")
					}
					time.Sleep(4250 * time.Millisecond)
				}
				assert.Equal(t, tc.want, c.View().Peers.LookUp(tc.group, "victim").Status)
			})
		})
	}
}

func TestHeartbeat_AListInAnotherOrderStoresNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		entryAfter := func(subs ...string) uint64 {
			_, err := c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: "a", Subscriptions: subs})
			require.NoError(t, err)
			return c.View().Number
		}
		first := entryAfter("x", "y", "z")
		assert.Equal(t, first, entryAfter("z", "x", "y"))
		assert.Greater(t, entryAfter("z", "x", "w"), first)
	})
}
