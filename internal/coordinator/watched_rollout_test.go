package coordinator

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (c *choosers) rollouts() (lines []string) {
	records, err := c.Reader().Rollouts("g")
	require.NoError(c.t, err)
	for _, r := range records {
		lines = append(lines, fmt.Sprintf("%v to %s: %s (%s)", r.From, r.Version, r.Verdict, r.Left))
	}
	return lines
}

func (c *choosers) runs(sub string) (lines []string) {
	_, runs, err := c.Reader().AnyPlacement(model.SubscriptionKey{Group: "g", Subscription: sub})
	require.NoError(c.t, err)
	for _, run := range runs {
		lines = append(lines, fmt.Sprint(run.ID, run.ReadyAt.Format(" 4:05 "), run.EndedAt.Format("4:05 "), run.End))
	}
	return lines
}

func (c *choosers) process(id, incarnation string, subs ...string) {
	c.start(id, "v1", subs...)
	hb := c.running[id]
	hb.Incarnation = incarnation
	c.running[id] = hb
}

func TestRollouts_OfWorkersThatChooseTheirWork(t *testing.T) {
	for name, tt := range map[string]struct {
		story func(*choosers)
		want  []string
	}{
		"the same version again": {func(c *choosers) {
			c.finish("old")
			c.start("new", "v1", "a", "b")
		}, nil},
		"a job of another version": {func(c *choosers) {
			c.running["job"] = model.Heartbeat{
				Group: "g", InstanceID: "job", Transient: true, Labels: map[string]string{model.VersionLabel: "v9"},
			}
		}, nil},
		"all workers stop first": {func(c *choosers) {
			c.finish("old")
			c.live(120)
			c.start("new", "v2", "a", "b")
		}, []string{"[v1] to v2: complete ()"}},
		"the first label comes after all workers have stopped": {func(c *choosers) {
			c.start("old", "", "a", "b")
			c.live(1)
			c.finish("old")
			c.start("new", "v2", "a", "b")
		}, []string{"[] to v2: complete ()"}},
		"an old worker returns after the end": {func(c *choosers) {
			silent := c.running["old"]
			delete(c.running, "old")
			c.start("new", "v2", "a", "b")
			c.live(120)
			c.running["old"] = silent
			c.live(5)
			c.finish("old")
		}, []string{"[v1] to v2: complete ()"}},
		"jobs overlap all the time": {func(c *choosers) {
			c.start("old", "v2", "a", "b")
			for i := range 130 {
				id := fmt.Sprint("job-", i)
				c.running[id] = model.Heartbeat{
					Group: "g", InstanceID: id, Transient: true, Subscriptions: []string{"a"},
				}
				c.live(5)
				c.finish(id)
			}
		}, []string{"[v1] to v2: complete ()"}},
		"a crashed canary restarts after long delays": {func(c *choosers) {
			for range 3 {
				c.start("new", "v2", "a")
				hb := c.running["new"]
				hb.Incarnation = time.Now().String()
				c.running["new"] = hb
				c.live(5)
				delete(c.running, "new")
				c.live(300)
			}
		}, []string{"[v1] to v2: failing (" + rolledBack + ")"}},
		"a canary is undone": {func(c *choosers) {
			c.start("new", "v2", "c")
			c.live(30)
			c.finish("new")
			c.start("old", "v1", "a", "b", "c")
		}, []string{"[v1] to v2: abandoned (" + rolledBack + ")"}},
		"a second version stays": {
			func(c *choosers) { c.start("new", "v2", "c") }, []string{"[v1] to v2: progressing ()"},
		},
		"a subscription is renamed": {
			func(c *choosers) { c.start("old", "v2", "a", "c") },
			[]string{"[v1] to v2: progressing ()"},
		},
		"a third version overtakes": {func(c *choosers) {
			c.start("new", "v2", "c")
			c.live(5)
			c.start("new", "v3", "c")
			c.live(5)
			c.start("old", "v3", "a", "b")
		}, []string{"[v1] to v3: complete ()", "[v1] to v2: abandoned (it was replaced by v3)"}},
	} {
		withChoosers(t, func(c *choosers) {
			tt.story(c)
			c.live(11 * 60)
			assert.Equal(c.t, tt.want, c.rollouts(), name)
		})
	}
}

func TestAnyPlacement_RecordsHowEachWatchedRunEnds(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.process("second", "1", "a")
		c.live(2)
		c.start("old", "v1", "b")
		c.live(8)
		delete(c.running, "second")
		c.live(20)
		c.process("second", "1", "a", "later")
		c.live(10)
		delete(c.running, "second")
		c.live(5)
		c.process("second", "2", "later")
		c.live(1)
		assert.Equal(c.t,
			[]string{"second 1:30 1:39 crashed", "second 1:00 1:09 cut_off", "old 0:00 1:01 moved"}, c.runs("a"))
		assert.Equal(c.t, []string{"old 0:00 0:00 "}, c.runs("b"))
		gaps := deploys.HandoversSince(c.View(), "g", time.Time{}, time.Now().Add(-time.Second)).Gaps
		assert.Equal(c.t, 6*time.Second, state.LongestGap(gaps), "the worker that was cut off has worked on")
	})
}

func TestAnyPlacement_KeepsTheNewestWatchedRunsAndNoneOfASuccessfulJob(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		for i := range 3 * state.RunsKept {
			id := fmt.Sprint("job-", i)
			c.running[id] = model.Heartbeat{Group: "g", InstanceID: id, Transient: true, Subscriptions: []string{"job"}}
			c.process("restarts", id, "c")
			c.live(1)
			c.finish(id)
		}
		c.live(1)
		runs := c.Reader().Runs(model.SubscriptionKey{Group: "g", Subscription: "c"})
		assert.Len(c.t, runs, 2, "the open run, and the crashes")
		assert.Equal(c.t, state.RunsKept, runs[1].Series().Count)
		assert.Equal(c.t, state.RunsKept, c.View().Usage.Total(model.ResourceWatchedRuns))
	})
}

func TestRollouts_LogTheirSegmentsCrashesAndGaps(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.start("other", "v1", "c", "d")
		c.live(10)
		c.finish("other")
		c.live(6)
		c.start("new", "v2", "c", "d")
		c.live(10)
		silent := c.running["new"]
		delete(c.running, "new")
		c.live(30)
		crashes := func() int { return c.View().LogOf(c.View().CurrentRollout("g")).CrashCount }
		assert.Equal(c.t, 1, crashes())
		c.running["new"] = silent
		c.live(10)
		assert.Zero(c.t, crashes(), "it was only cut off")
		c.start("old", "v2", "a", "b")
		c.live(60)

		records, err := c.Reader().Rollouts("g")
		require.NoError(c.t, err)
		var segments []state.Segments
		for _, sample := range records[0].Log.Samples {
			segments = append(segments, sample.Segments)
		}
		assert.Equal(c.t, []state.Segments{
			{WithoutWorker: 2, Old: 2}, {New: 2, Old: 2}, {WithoutWorker: 2, Old: 2}, {New: 2, Old: 2}, {New: 4},
		}, slices.Compact(segments))
		require.Len(c.t, records[0].Log.Gaps, 4)
		assert.Equal(c.t, "c", records[0].Log.Gaps[0].Subscription)
	})
}

func TestAnyPlacement_ASupervisorsNotificationDoesNotPardonACrash(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.process("second", "1", "c")
		c.live(10)
		delete(c.running, "second")
		c.live(30)
		_, err := c.HandleShutdown(c.t.Context(), model.Shutdown{
			Group: "g", InstanceID: "second", Intent: model.IntentGraceful,
			DrainTimeout: time.Minute, HasDrainTimeout: true,
		})
		require.NoError(c.t, err)
		c.live(5)
		assert.Equal(c.t, []string{"second 1:00 1:09 crashed"}, c.runs("c"))
	})
}

func TestAnyPlacement_ARunningSubscriptionIsThereSinceItsStart(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		began := time.Now()
		c.start("old", "v1", "b", "a", "ab")
		c.live(20)
		check := func() {
			for sub, want := range map[string]time.Time{"ab": began, "b": began.Add(-time.Minute)} {
				p, _, err := c.Reader().AnyPlacement(model.SubscriptionKey{Group: "g", Subscription: sub})
				require.NoError(t, err)
				assert.WithinDuration(t, want, p.Since, 0, sub)
				assert.WithinDuration(t, want, p.Status.Since, 0, sub)
			}
		}
		check()
		declared := model.DefaultWorkload("g")
		declared.Subscriptions = []string{"ab", "b"}
		_, err := c.Declare(c.t.Context(), declared, DeclareOptions{})
		require.NoError(t, err)
		check()
	})
}
