package coordinator

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

const rolledBack = "v2 no longer runs, and v1 has its work"

func (c *choosers) newest() query.RolloutRecord {
	records, err := c.Reader().Rollouts("g")
	require.NoError(c.t, err)
	require.NotEmpty(c.t, records)
	return records[0]
}

func (c *choosers) verdict() string {
	r := c.newest()
	return string(r.Verdict) + ": " + r.String()
}

func (c *choosers) health() string {
	h := health.OfGroup(c.View(), time.Now(), "g")
	return h.Level.String() + ": " + h.Reason
}

// alarms returns the types of the events about alarms, the oldest first. It leaves out conflicts.
func (c *choosers) alarms() (types []model.EventType) {
	events, err := c.Reader().Events(query.EventQuery{
		Types: []string{"subscription.orphaned", "subscription.orphaned_ended"},
	})
	require.NoError(c.t, err)
	for _, e := range slices.Backward(events.Items) {
		types = append(types, e.Event.Type)
	}
	return types
}

// crash runs a process of v2 for three seconds.
func (c *choosers) crash(id string, subs ...string) {
	c.start(id, "v2", subs...)
	hb := c.running[id]
	hb.Incarnation = time.Now().String()
	c.running[id] = hb
	c.live(3)
	delete(c.running, id)
}

func (c *choosers) announce(id string, intent model.Intent, drain time.Duration) {
	_, err := c.HandleShutdown(c.t.Context(), model.Shutdown{
		Group: "g", InstanceID: id, Incarnation: c.View().Peers.LookUp("g", id).Incarnation,
		Intent: intent, Finished: drain == 0, DrainTimeout: drain, HasDrainTimeout: true,
	})
	require.NoError(c.t, err)
}

func TestJudgeRollout_ACanaryIsOnHoldUntilItIsPromoted(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.start("canary", "v2", "c")
		c.live(119)
		assert.Equal(c.t, "changing: the rollout of v2 is going well: 1 of 2 workers on this version", c.health())
		c.live(11 * 60)
		assert.Equal(c.t, "progressing: the rollout of v2 is on hold: 1 of 2 workers on this version; "+
			"waiting for the other versions to give up their work", c.verdict())
		assert.Equal(c.t, "fine: 3 subscriptions are running", c.health())
		assert.NotNil(c.t, c.Reader().Progress("g").Rollout)
		c.live(50 * 60)
		assert.Nil(c.t, c.Reader().Progress("g").Rollout, "it is parked")

		c.finish("old")
		c.start("new", "v2", "a", "b")
		c.live(2)
		assert.Equal(c.t, model.OutlookWell, c.Reader().Progress("g").Rollout.Outlook)
		c.live(60)
		assert.Equal(c.t, []string{"[v1] to v2: complete ()"}, c.rollouts())
		assert.Equal(c.t, "fine: 3 subscriptions are running", c.health())
	})
}

func TestFollowRollouts_ARecreateStartsAtItsFirstDrain(t *testing.T) {
	for _, id := range []string{"new", "old"} {
		withChoosers(t, func(c *choosers) {
			drained := time.Now()
			c.announce("old", model.IntentGraceful, time.Minute)
			c.live(10)
			c.finish("old")
			c.live(15)
			for _, subs := range [][]string{nil, {"a", "b"}} {
				c.process(id, "2", subs...)
				c.running[id].Labels[model.VersionLabel] = "v2"
				c.live(5)
			}
			c.live(60)
			r := c.newest()
			require.Equal(c.t, model.VerdictComplete, r.Verdict, id)
			assert.Equal(c.t, 25*time.Second, r.BeganAt.Sub(drained), id)
			assert.Equal(c.t, 30*time.Second, r.EndedAt.Sub(r.Start()), id)
			var chart []string
			for _, s := range r.Log.Samples {
				chart = append(chart, fmt.Sprint(s.Time().Sub(drained).Truncate(time.Second), s.Segments))
			}
			assert.Equal(c.t, []string{
				fmt.Sprint("0s ", state.Segments{HandingOver: 2}), fmt.Sprint("10s ", state.Segments{WithoutWorker: 2}),
				fmt.Sprint("30s ", state.Segments{New: 2}),
			}, chart, id)
		})
	}
}

func TestJudgeRollout_ACrashLoopWithDoublingDelaysPagesOnce(t *testing.T) {
	for name, crash := range map[string]func(c *choosers, n int){
		"on a shared queue":      func(c *choosers, _ int) { c.crash("new", "a") },
		"before it reports work": func(c *choosers, _ int) { c.crash("new") },
		"under per-pod names":    func(c *choosers, n int) { c.crash(fmt.Sprint("pod-", n), fmt.Sprint("cache-", n)) },
		"with a notification": func(c *choosers, _ int) {
			c.crash("new", "a")
			c.announce("new", model.IntentHealthFailure, 0)
		},
	} {
		withChoosers(t, func(c *choosers) {
			w := model.DefaultWorkload("g")
			w.DismissAfter = w.AlertAfter
			_, err := c.Declare(c.t.Context(), w, DeclareOptions{})
			require.NoError(c.t, err)
			for n, pause := range []int{10, 20, 40, 80, 160, 300, 300} {
				crash(c, n)
				c.live(pause)
				if n >= 2 {
					require.Regexp(c.t, "^failing: the rollout of v2 is failing: .* crashed . times", c.verdict(), name)
					require.Regexp(c.t, "^degraded: .*v2 has crashed .*v2 was deployed .* ago, and its rollout is failing",
						c.health(), name)
				}
			}
			raised, ended := model.EventSubscriptionOrphaned, model.EventSubscriptionOrphanedEnded
			c.live(355)
			assert.Equal(c.t, []model.EventType{raised}, c.alarms(), name)
			c.live(10)
			assert.Equal(c.t, []model.EventType{raised, ended}, c.alarms(), name)
			assert.Contains(c.t, c.verdict(), "either rolled back or is waiting for a restart", name)
			c.live(5 * 60)
			assert.Equal(c.t, "failing: the rollout of v2 failed, and was rolled back: "+rolledBack, c.verdict(), name)

			c.live(9 * 60)
			crash(c, 7)
			c.live(15)
			assert.Equal(c.t, []model.EventType{raised, ended}, c.alarms(), name)
			assert.Equal(c.t, []string{"[v1] to v2: progressing ()", "[v1] to v2: failing (" + rolledBack + ")"},
				c.rollouts(), name)
		})
	}
}

func TestUpdateCrashes_AnAutoscalerMayKillWorkersOfAVersionThatHasLasted(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.start("canary", "v2", "c")
		c.live(61)
		for n := range 5 {
			c.crash(fmt.Sprint("pod-", n))
			c.live(20)
		}
		assert.Empty(c.t, c.alarms())
	})
}

func TestJudgeRollout_ARollbackIsCertainAfterAMinute(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.finish("old")
		for range 4 {
			c.crash("new", "a", "b")
			c.announce("new", model.IntentHealthFailure, 0)
			c.live(10)
		}
		assert.Equal(c.t, "new 1:39 1:42 crashed", c.runs("a")[0])
		c.start("again", "v1", "a", "b")
		c.live(2)
		assert.Contains(c.t, c.verdict(), "either rolled back or is waiting for a restart")
		status := health.Of(c.View(), time.Now(), model.SubscriptionKey{Group: "g", Subscription: "a"})
		assert.Equal(c.t, health.Served, status.State)
		c.live(65)
		assert.Equal(c.t, "fine: 2 subscriptions are running", c.health())
		assert.Equal(c.t, []string{"[v1] to v2: failing (" + rolledBack + ")"}, c.rollouts())
	})
}

func TestJudgeRollout_IsCompleteWhileBlueStandsBy(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.start("green", "v2")
		c.live(300)
		c.start("green", "v2", "a", "b")
		c.start("old", "v1")
		c.live(59)
		assert.Equal(c.t, model.VerdictProgressing, c.newest().Verdict)
		c.live(3)
		report, err := c.Reader().JudgeRollout("g", "v2")
		require.NoError(c.t, err)
		assert.Equal(c.t, model.VerdictComplete, report.Verdict)
		assert.Equal(c.t, 1, report.OldWorkers)

		delete(c.running, "old")
		c.live(100)
		c.start("old", "v1")
		c.live(5)
		assert.Equal(c.t, []string{"[v1] to v2: complete ()"}, c.rollouts(), "blue has restarted")

		c.start("green", "v2")
		c.start("old", "v1", "a", "b")
		c.live(62)
		assert.Equal(c.t, []string{"[v2] to v1: complete ()", "[v1] to v2: complete ()"}, c.rollouts())
	})
}

func TestFollowRollouts_NothingIsUndoneWhileWorkIsMissing(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.start("new", "v2", "c")
		c.live(20)
		c.finish("new")
		c.live(9 * 60)
		assert.Equal(c.t, "progressing: the rollout of v2 has no worker", c.verdict())
		c.live(55)
		c.BusDown(assert.AnError)
		c.BusUp()
		c.live(14)
		assert.Empty(c.t, c.newest().End, "in the grace period, its workers may be unheard")
		c.live(3)
		assert.Equal(c.t, []string{"[v1] to v2: abandoned (subscriptions without a worker: 1)"}, c.rollouts())
	})
}

func TestFollowRollouts_AnOutageMakesTheTimesUncertain(t *testing.T) {
	for name, tt := range map[string]struct {
		overBus   bool
		seconds   int
		uncertain bool
	}{
		"an outage": {true, 10, true}, "a moment": {true, 2, false}, "workers on HTTP": {false, 10, false},
	} {
		withChoosers(t, func(c *choosers) {
			c.start("new", "v2", "c")
			c.live(2)
			if tt.overBus {
				require.NoError(c.t, c.ReceiveHeartbeat(c.t.Context(), c.running["new"]))
			}
			c.BusDown(assert.AnError)
			c.live(tt.seconds)
			c.BusUp()
			c.live(30)
			assert.Equal(c.t, tt.uncertain, c.newest().Uncertain, name)
		})
	}
}

func TestFollowRollouts_ACanaryGoesOnAfterASecondOneIsUndone(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.start("canary", "v2", "c")
		c.live(100)
		c.start("second", "v3", "a")
		c.live(100)
		c.finish("second")
		c.live(100)
		c.finish("old")
		c.start("promoted", "v2", "a", "b")
		c.live(65)
		assert.Equal(c.t, []string{
			"[v1] to v2: complete ()", "[v1 v2] to v3: abandoned (v3 no longer runs, and v1 has its work)",
			"[v1] to v2: abandoned (it was replaced by v3)",
		}, c.rollouts())
	})
}

func TestJudgeRollout_AJobsSecondRunCompletesIt(t *testing.T) {
	for _, period := range []int{60, 3600} {
		withChoosers(t, func(c *choosers) {
			w := model.DefaultWorkload("g")
			w.AlertAfter = 2 * time.Duration(period) * time.Second
			_, err := c.Declare(c.t.Context(), w, DeclareOptions{})
			require.NoError(c.t, err)
			c.finish("old")
			for n := range 2 {
				c.live(period)
				c.start(fmt.Sprint("job-", n), "v2", "a", "b")
				c.live(5)
				c.finish(fmt.Sprint("job-", n))
			}
			assert.Equal(c.t, []string{"[v1] to v2: complete ()"}, c.rollouts(), period)
		})
	}
}

func TestUpdateAlarms_TheCrashOfAnIdleLastWorkerPagesDespiteDismissAfter(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		w := model.DefaultWorkload("g")
		w.DismissAfter = w.AlertAfter
		w.MinWorkers = new(0)
		_, err := c.Declare(c.t.Context(), w, DeclareOptions{})
		require.NoError(c.t, err)
		c.finish("old")
		c.crash("starting")
		c.live(40)
		assert.Empty(c.t, c.alarms())
		c.live(10)
		assert.Regexp(c.t, "^down: its last worker went stale", c.health())
		c.start("next", "v2", "a")
		c.live(1)
		assert.Equal(c.t,
			[]model.EventType{model.EventSubscriptionOrphaned, model.EventSubscriptionOrphanedEnded}, c.alarms())
	})
}

func TestUpdateAlarms_AWorkerThatResumesAfterItsDrainIsNotOverdue(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.announce("old", model.IntentGraceful, 10*time.Second)
		c.start("old", "v1")
		c.live(60)
		c.start("old", "v1", "a", "b")
		c.live(60)
		events, err := c.Reader().Events(query.EventQuery{Types: []string{"subscription.overdue"}})
		require.NoError(c.t, err)
		assert.Empty(c.t, events.Items)
		assert.Equal(c.t, "fine: 2 subscriptions are running", c.health())
	})
}

func TestReviewStreak_ALoopOnAPodsOwnWorkEndsWithDismissAfter(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		w := model.DefaultWorkload("g")
		w.DismissAfter = w.AlertAfter
		_, err := c.Declare(c.t.Context(), w, DeclareOptions{})
		require.NoError(c.t, err)
		for _, pause := range []int{10, 20, 40, 130} {
			c.crash("pod", "cache-of-pod")
			c.live(pause)
		}
		assert.Regexp(c.t, "^degraded: .* crash loop", c.health())
		c.live(30)
		assert.Equal(c.t,
			[]model.EventType{model.EventSubscriptionOrphaned, model.EventSubscriptionOrphanedEnded}, c.alarms())
	})
}

func TestUpdateAlarms_ALongerAlertAfterEndsTheAlarmUntilItHasPassed(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		raised, ended := model.EventSubscriptionOrphaned, model.EventSubscriptionOrphanedEnded
		c.finish("old")
		c.live(60)
		w := model.DefaultWorkload("g")
		w.AlertAfter = 5 * time.Minute
		_, err := c.Declare(c.t.Context(), w, DeclareOptions{})
		require.NoError(c.t, err)
		c.live(235)
		assert.Equal(c.t, []model.EventType{raised, ended}, c.alarms())
		c.live(10)
		assert.Equal(c.t, []model.EventType{raised, ended, raised}, c.alarms())
	})
}
