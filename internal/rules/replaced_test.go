package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// replace starts a new process under the id of "a", which serves s. It returns the old process's newest heartbeat.
func replace(t *testing.T, connected bool, change func(*model.Workload)) (*crew, model.Heartbeat) {
	t.Helper()
	c := serving2(t, change)
	old := *c.beating["a"]
	c.presence.SetConnected(state.Name(model.DefaultGroup, "a"), connected)
	c.join("a", "s")
	return c, old
}

func TestFollowReplaced_WaitsUntilTheOldProcessHasStopped(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(*crew, model.Heartbeat){
		"an empty heartbeat": func(c *crew, old model.Heartbeat) {
			old.Follows = int64(c.draft.Number)
			old.Subscriptions = nil
			c.beat(&old)
		},
		"a final notification": func(c *crew, old model.Heartbeat) {
			c.announce(&model.Shutdown{
				Group: old.Group, InstanceID: old.InstanceID, Incarnation: old.Incarnation, Finished: true,
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, old := replace(t, true, func(w *model.Workload) { w.StopWhenCutOff = true })
			for range 10 {
				c.beat(&old)
				c.wait(timeout / 3)
			}
			uninformed := old
			uninformed.Subscriptions = nil
			c.beat(&uninformed)
			require.Equal(t, old.Incarnation, c.record("s").Owner.Incarnation)
			assert.Equal(t, model.PhaseStopping, c.record("s").Phase)

			stop(c, old)
			assert.Equal(t, model.PhaseStarting, c.record("s").Phase)
			assert.Empty(t, c.record("s").BadRuns)
		})
	}
}

func TestNoteReplacedHeartbeat_WaitsForAProcessThatWasNotConnectedButAnswers(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*testing.T, *crew, model.Heartbeat){
		"it stops": func(_ *testing.T, c *crew, old model.Heartbeat) {
			old.Follows = int64(c.draft.Number)
			old.Subscriptions = nil
			c.beat(&old)
		},
		"it is cut off": func(t *testing.T, c *crew, old model.Heartbeat) {
			t.Helper()
			c.beat(&old)
			c.wait(timeout)
			c.wait(timeout + cutOffMargin - 1)
			require.Equal(t, old.Incarnation, c.record("s").Owner.Incarnation)
			c.wait(1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, old := replace(t, false, func(w *model.Workload) { w.StopWhenCutOff = true })
			for range 10 {
				c.beat(&old)
				c.wait(timeout / 3)
			}
			require.Equal(t, old.Incarnation, c.record("s").Owner.Incarnation)
			end(t, c, old)
			assert.NotEqual(t, old.Incarnation, c.record("s").Owner.Incarnation)
		})
	}
}

func TestAwaitReplaced_ListsOnlyProcessesThatOwnASubscription(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.presence.SetConnected(state.Name(model.DefaultGroup, "a"), true)
	owners := map[string]string{"s": c.beating["a"].Incarnation}
	for i := range maxEarlier {
		c.join("a", "s") // gets nothing, because s waits
		sub := fmt.Sprint("t", i)
		owners[sub] = c.join("a", "s", sub).Incarnation
		c.obey("a")
	}
	for sub, incarnation := range owners {
		assert.Equal(t, incarnation, c.record(sub).Owner.Incarnation, sub)
	}
	assert.Len(t, c.peer("a").Replaced, maxEarlier)
	c.join("a", "s")
	c.obey("a")
	assert.Len(t, c.peer("a").Replaced, maxEarlier, "the list is full")

	c.wait(respondWithin)
	require.Equal(t, "b", c.record("s").Owner.ID)
	c.join("a", "s")
	assert.Empty(t, c.peer("a").Replaced, "the silent ones own nothing any more")
}

func TestFollowReplaced_GivesUpOnASilentProcess(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]struct {
		connected, answers bool
		after              time.Duration
		crashes            int
	}{
		"its connection broke":     {after: 0, crashes: 1},
		"it never answers":         {connected: true, after: respondWithin, crashes: 1},
		"it dies while it stops s": {connected: true, answers: true, after: timeout},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, old := replace(t, want.connected, nil)
			if want.answers {
				c.beat(&old)
			}
			if want.after > 0 {
				c.wait(want.after - 1)
				require.Equal(t, old.Incarnation, c.record("s").Owner.Incarnation)
				c.wait(1)
			}
			assert.NotEqual(t, old.Incarnation, c.record("s").Owner.Incarnation)
			assert.Len(t, c.record("s").BadRuns, want.crashes)
		})
	}
}

func TestHandOver_WaitsLongerOnlyForAWorkerWithoutRoom(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]struct {
		other []string
		phase model.Phase
	}{
		"the last worker":        {nil, model.PhaseStopping},
		"another kind of worker": {[]string{"t"}, model.PhaseStopping},
		"a worker that is full":  {[]string{"s", "t"}, model.PhaseServing},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCrew(t)
			c.declare(nil, "s")
			a := c.join("a", "s")
			c.wait(gatherFor)
			c.obey("a")
			if want.other != nil {
				c.join("b", want.other...)
				c.send("b", func(hb *model.Heartbeat) { hb.Capacity = 1 })
				c.obey("b")
			}
			c.announce(&model.Shutdown{
				Group: a.Group, InstanceID: "a", Incarnation: a.Incarnation, DrainTimeout: time.Minute,
				HasDrainTimeout: true,
			})
			c.wait(lastWorkerWait - 1)
			require.Equal(t, model.PhaseServing, c.record("s").Phase)
			c.wait(1)
			assert.Equal(t, want.phase, c.record("s").Phase)
		})
	}
}

func TestFollowReplaced_AllowsForAnOutageAndABrokenConnection(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		event func(*crew, *model.Heartbeat)
		after time.Duration
	}{
		"an outage of the service": {func(c *crew, _ *model.Heartbeat) {
			c.draft.QuietUntil = c.now.Add(time.Minute)
		}, time.Minute},
		"a broken connection": {func(c *crew, old *model.Heartbeat) {
			c.rules.Default.DisconnectTimeout = time.Second
			require.NoError(c.t, c.entry(func(d *state.Draft) error {
				c.rules.Peers().RecordReplacedDisconnect(d, old.Key(), old.Incarnation)
				return nil
			}))
		}, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			workers, old := replace(t, true, nil)
			workers.beat(&old)
			c.event(workers, &old)
			workers.wait(c.after - 1)
			require.Equal(t, old.Incarnation, workers.record("s").Owner.Incarnation)
			workers.wait(1)
			assert.NotEqual(t, old.Incarnation, workers.record("s").Owner.Incarnation)
		})
	}
}

func TestServeList_IsEmptyForADrainingWorkerIfPlacementIsOff(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.declare(func(w *model.Workload) { w.WatchOnly = true }, "s")
	a := c.beating["a"]
	c.announce(&model.Shutdown{
		Group: a.Group, InstanceID: "a", Incarnation: a.Incarnation, DrainTimeout: time.Minute, HasDrainTimeout: true,
	})
	list := c.rules.Placement().ServeList(&c.draft.State, c.now, a.Key(), a.Incarnation)
	require.NotNil(t, list)
	assert.Empty(t, list.Grants)
}
