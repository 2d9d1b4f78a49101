package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// history returns the ended runs of s in a short form, the newest first.
func (c *crew) history() (lines []string) {
	for _, run := range c.draft.Runs.Of(model.DefaultGroup, "s") {
		lines = append(lines, strings.TrimSpace(fmt.Sprint(run.ID, " ", run.End, " ", run.Detail)))
	}
	return lines
}

// fail makes a worker's handlers fail, and the worker confirm that they have stopped.
func (c *crew) fail(id string, subs ...string) {
	c.refuse(id, "no database", subs...)
	c.send(id, func(hb *model.Heartbeat) {
		hb.Cannot = nil
		hb.Follows = int64(c.draft.Number)
	})
}

func (c *crew) refuse(id, reason string, subs ...string) {
	c.send(id, func(hb *model.Heartbeat) {
		hb.Cannot = map[string]string{}
		for _, sub := range subs {
			hb.Cannot[sub] = reason
		}
		hb.Subscriptions = state.Without(hb.Subscriptions, subs)
		hb.Follows = int64(c.draft.Number)
	})
}

// vanish stops a worker's heartbeats until it is stale, and returns the last one.
func (c *crew) vanish(id string) *model.Heartbeat {
	last := c.beating[id]
	delete(c.beating, id)
	c.wait(timeout + 1)
	return last
}

func TestCloseRun_RecordsHowEachRunEnded(t *testing.T) {
	t.Parallel()
	for want, end := range map[string]func(*crew){
		"a failed no database": func(c *crew) { c.fail("a", "s") },
		"a failed " + strings.Repeat("€", maxDetail/3-1) + "…": func(c *crew) {
			c.refuse("a", strings.Repeat("€", 100), "s")
		},
		"a crashed": func(c *crew) { c.vanish("a") },
		"a cut_off": func(c *crew) { c.beat(c.vanish("a")) },
		"a drained": func(c *crew) { c.finish("a") },
		"a paused migration": func(c *crew) {
			c.pause("s", time.Time{})
			c.obey("a")
		},
		"a forced": func(c *crew) {
			c.pause("s", time.Time{})
			require.True(t, c.edit(model.RemedyForce, "s"))
		},
		"a removed the worker no longer offers it": func(c *crew) {
			c.send("a", func(hb *model.Heartbeat) { hb.CanServe = []string{"u"} })
			c.obey("a")
		},
		"a removed the workload has turned placement off": func(c *crew) {
			c.declare(func(w *model.Workload) { w.WatchOnly = true }, "s")
		},
	} {
		c := serving2(t, nil)
		end(c)
		assert.Equal(t, []string{want}, c.history())
	}
}

func TestRecordRun_ACrashEndsWhenTheWorkerWasLastSeen(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s")
	c.send("a", func(hb *model.Heartbeat) { hb.Labels = map[string]string{model.VersionLabel: "v1"} })
	c.wait(gatherFor + time.Second)
	c.obey("a")
	c.wait(time.Minute)
	seen := c.now
	c.vanish("a")
	run := c.draft.Runs.Of(model.DefaultGroup, "s")[0]
	assert.Equal(t, "v1", run.Version)
	assert.Equal(t, seen.Add(-time.Minute), run.ReadyAt)
	assert.Equal(t, seen, run.EndedAt)
}

func TestFailureBatch_EmitsOneEventForEachWorker(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	for _, id := range []string{"a", "b"} {
		c.join(id, "s{1..4}")
	}
	c.wait(gatherFor)
	c.obey("a", "b")
	clear(c.beating)
	c.wait(timeout + 1)
	failed := map[string][]string{}
	for _, e := range c.emitted {
		if e.Type == model.EventRunFailed {
			assert.NotContains(t, failed, e.Data.InstanceID)
			failed[e.Data.InstanceID] = e.Data.Subscriptions
		}
	}
	assert.Equal(t, map[string][]string{"a": {"s1", "s3"}, "b": {"s2", "s4"}}, failed)
}

func TestForgetRuns_KeepsTheNewestRunsOfEachSubscription(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	end := func(subs ...string) {
		require.NoError(t, c.entry(func(d *state.Draft) error {
			for _, sub := range subs {
				d.EndRun(&state.Run{Group: model.DefaultGroup, Subscription: sub, Token: d.Number})
			}
			return nil
		}))
	}
	end("s", "quiet")
	for range 100 {
		end("s")
	}
	runs := c.draft.Runs.Of(model.DefaultGroup, "s")
	require.Len(t, runs, state.RunsKept)
	assert.Equal(t, c.draft.Number, runs[0].Token)
	assert.Len(t, c.draft.Runs.Of(model.DefaultGroup, "quiet"), 1)
	assert.LessOrEqual(t, c.draft.Usage.Total(model.ResourceRuns), state.RunsKept+3)
}

func TestForgetRuns_DropsTheOldestBeyondTheLimit(t *testing.T) {
	t.Parallel()
	const each = keptRuns / 4
	d := &state.Draft{State: state.New()}
	for entry := range 5 {
		d.Open(start)
		d.EndRun(&state.Run{Group: "g", Subscription: fmt.Sprint("first of ", entry), Token: 1})
		placement.ForgetRuns(d)
		for range each - 1 {
			d.EndRun(&state.Run{Group: "g", Subscription: "s", Token: 1})
		}
		d.Close()
	}
	assert.Equal(t, keptRuns, d.Usage.Total(model.ResourceRuns))
	assert.Empty(t, d.Runs.Of("g", "first of 0"))
	assert.Len(t, d.Runs.Of("g", "first of 1"), 1)
}

func TestStore_RepeatedFailuresShareARunAndKeepTheFirstError(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s")
	c.wait(gatherFor + time.Second)
	c.obey("a")
	c.wait(time.Minute)
	failWith := func(reason string) {
		for c.draft.Placements.LookUp(model.DefaultGroup, "s").Phase != model.PhaseStarting {
			c.wait(time.Second)
		}
		c.refuse("a", reason, "s")
		c.send("a", func(hb *model.Heartbeat) { hb.Cannot, hb.Follows = nil, int64(c.draft.Number) })
	}
	c.fail("a", "s")
	for i := range 2 * state.RunsKept {
		failWith(fmt.Sprint("timeout after ", i, " ms"))
	}
	assert.Equal(t, []string{"a failed timeout after 39 ms", "a failed no database"}, c.history())
	series := c.draft.Runs.Of(model.DefaultGroup, "s")[0].Repeats
	assert.Equal(t, 2*state.RunsKept, series.Count)
	assert.Equal(t, "timeout after 0 ms", series.Detail)
	assert.LessOrEqual(t, c.draft.Usage.Total(model.ResourceRuns), 3)
}
