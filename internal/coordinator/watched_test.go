package coordinator

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// choosers are workers of the group "g" that send plain heartbeats each second.
type choosers struct {
	*Coordinator

	t       *testing.T
	running map[string]model.Heartbeat
}

// withChoosers begins with the worker "old" of v1, which has run a and b for a minute.
func withChoosers(t *testing.T, story func(c *choosers)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &choosers{inMemory(t, Options{}), t, map[string]model.Heartbeat{}}
		c.start("old", "v1", "a", "b")
		c.live(60)
		story(c)
	})
}

func (c *choosers) start(id, version string, subs ...string) {
	c.running[id] = model.Heartbeat{
		Group: "g", InstanceID: id, Subscriptions: subs, HasSubscriptions: true,
		Labels: map[string]string{model.VersionLabel: version},
	}
}

func (c *choosers) live(seconds int) {
	for range seconds {
		for _, hb := range c.running {
			_, err := c.Heartbeat(c.t.Context(), hb)
			require.NoError(c.t, err)
		}
		time.Sleep(time.Second)
	}
}

func (c *choosers) finish(id string) {
	delete(c.running, id)
	n := model.Shutdown{Group: "g", InstanceID: id, Intent: model.IntentGraceful, Finished: true}
	_, err := c.HandleShutdown(c.t.Context(), n)
	require.NoError(c.t, err)
}

// completes reports whether v2 is complete at any second of the next three minutes.
func (c *choosers) completes() bool {
	for range 180 {
		c.live(1)
		report, err := c.Reader().JudgeRollout("g", "v2")
		require.NoError(c.t, err)
		if report.Verdict == model.VerdictComplete && report.OldWorkers == 0 {
			return true
		}
	}
	return false
}

func TestJudgeRollout_OfWorkersThatChooseTheirWork(t *testing.T) {
	for name, tt := range map[string]struct {
		id       string
		subs     []string
		then     func(*choosers)
		complete bool
	}{
		"a new worker has all":         {"new", []string{"a", "b"}, func(*choosers) {}, true},
		"the id stays":                 {"old", []string{"a", "b"}, func(*choosers) {}, true},
		"a bystander has no version":   {"new", []string{"a", "b"}, func(c *choosers) { c.start("probe", "") }, true},
		"a subscription is forgotten":  {"new", []string{"a"}, func(*choosers) {}, false},
		"the id stays, and it forgets": {"old", []string{"a"}, func(*choosers) {}, false},
		"an old worker stands by":      {"new", []string{"a", "b"}, func(c *choosers) { c.start("idle", "v1") }, false},
		"it crashes at its start": {"new", []string{"a", "b"}, func(c *choosers) {
			c.live(3)
			delete(c.running, "new")
		}, false},
	} {
		for _, declared := range [][]string{nil, {"a", "b"}} {
			withChoosers(t, func(c *choosers) {
				if declared != nil {
					w := model.DefaultWorkload("g")
					w.Subscriptions = declared
					_, err := c.Declare(c.t.Context(), w, DeclareOptions{})
					require.NoError(c.t, err)
				}
				c.finish("old")
				c.live(2)
				c.start(tt.id, "v2", tt.subs...)
				tt.then(c)
				assert.Equal(c.t, tt.complete, c.completes(), "%s; declared: %v", name, declared)
			})
		}
	}
}

func TestJudgeRollout_ADroppedSubscriptionCountsUntilItIsDismissed(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.start("old", "v2", "a")
		require.False(c.t, c.completes())
		orphans, err := c.Reader().Orphans(query.OrphanQuery{Subscription: "b"})
		require.NoError(c.t, err)
		_, err = c.DismissOrphan(c.t.Context(), orphans.Items[0].ID, "")
		require.NoError(c.t, err)
		assert.True(c.t, c.completes())
		list, err := c.Reader().AnyPlacements("g", model.Page{})
		require.NoError(c.t, err)
		assert.Equal(c.t, 1, list.Total)
	})
}

func TestExplain_AnOrphansAlarmWaitsForTheGracePeriodAfterAnOutage(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.finish("old")
		c.live(20)
		c.BusDown(assert.AnError)
		c.live(5)
		c.BusUp()
		e, err := c.Reader().Explain(model.SubscriptionKey{Group: "g", Subscription: "a"})
		require.NoError(c.t, err)
		assert.WithinDuration(c.t, time.Now().Add(15*time.Second), e.Next[0].At, 0)
	})
}

func TestAnyPlacement_HasTheRunsAndAnExplanationOfWatchedWork(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		k := model.SubscriptionKey{Group: "g", Subscription: "a"}
		c.finish("old")
		c.live(2)
		c.start("second", "v2", "a", "b")
		c.live(10)
		delete(c.running, "second")
		c.live(20)
		e, err := c.Reader().Explain(k)
		require.NoError(c.t, err)
		assert.Contains(c.t, e.Summary, "It is without a worker, because second went stale.")
		assert.Equal(c.t, "An alarm is raised.", e.Next[0].What)

		c.start("third", "v2", "a", "b")
		c.live(1)
		_, runs, err := c.Reader().AnyPlacement(k)
		require.NoError(c.t, err)
		rows := make([]string, len(runs))
		for i, run := range runs {
			rows[i] = fmt.Sprint(run.ID, " ", run.Version,
				run.ReadyAt.Format(" 4:05 "), run.EndedAt.Format("4:05 "), run.End)
		}
		assert.Equal(c.t,
			[]string{"third v2 1:32 0:00 ", "second v2 1:02 1:11 crashed", "old v1 0:00 1:00 drained"}, rows)
		report, err := c.Reader().JudgeRollout("g", "v2")
		require.NoError(c.t, err)
		assert.Equal(c.t, 21*time.Second, report.LongestGap)
	})
}

func TestJudgeRollout_ASidecarWithoutWorkCompletesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &choosers{inMemory(t, Options{}), t, map[string]model.Heartbeat{}}
		c.start("sidecar", "v2")
		assert.False(t, c.completes())
	})
}

func TestNoteAbsence_ALongDrainIsNoGapForTheNextProcessUnderThatID(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		process := func(incarnation, version string, seconds int, subs ...string) {
			c.start("old", version, subs...)
			hb := c.running["old"]
			hb.Incarnation = incarnation
			c.running["old"] = hb
			c.live(seconds)
		}
		process("1", "v1", 20, "a", "b")
		_, err := c.HandleShutdown(c.t.Context(), model.Shutdown{
			Group: "g", InstanceID: "old", Intent: model.IntentGraceful,
			DrainTimeout: time.Minute, HasDrainTimeout: true,
		})
		require.NoError(c.t, err)
		c.live(40)
		c.finish("old")
		process("2", "v2", 8)
		process("2", "v2", 30, "a", "b")
		process("3", "v2", 1, "a", "b")

		alarms, err := c.Reader().Events(query.EventQuery{Types: []string{"subscription.*"}})
		require.NoError(c.t, err)
		assert.Zero(c.t, alarms.Total)
		_, runs, err := c.Reader().AnyPlacement(model.SubscriptionKey{Group: "g", Subscription: "a"})
		require.NoError(c.t, err)
		require.Len(c.t, runs, 3)
		assert.Equal(c.t, 8*time.Second, runs[1].ReadyAt.Sub(runs[2].EndedAt))
		assert.Contains(c.t, runs[1].Detail, "restarted without a shutdown")
		assert.Equal(c.t, "v1 drained", fmt.Sprint(runs[2].Version, " ", runs[2].End))
	})
}
