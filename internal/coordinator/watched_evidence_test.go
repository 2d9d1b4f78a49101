package coordinator

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// judged returns the verdicts of the events rollout.judged, the oldest first.
func (c *choosers) judged() (verdicts []string) {
	events, err := c.Reader().Events(query.EventQuery{Types: []string{"rollout.judged"}})
	require.NoError(c.t, err)
	for _, e := range slices.Backward(events.Items) {
		verdicts = append(verdicts, e.Event.Data.Version+" "+string(e.Event.Data.Verdict))
	}
	return verdicts
}

// gate returns what a wait for a version would be told.
func (c *choosers) gate(version string) query.RolloutReport {
	report, err := c.Reader().JudgeRollout("g", version)
	require.NoError(c.t, err)
	return report
}

func (c *choosers) configure(change func(*model.Workload)) {
	w := model.DefaultWorkload("g")
	change(&w)
	_, err := c.Declare(c.t.Context(), w, DeclareOptions{})
	require.NoError(c.t, err)
}

// crashes runs a process of v2 with a and b for some seconds, and announces its crash.
func (c *choosers) crashes(after int) {
	c.process("new", time.Now().String(), "a", "b")
	c.running["new"].Labels[model.VersionLabel] = "v2"
	c.live(after)
	delete(c.running, "new")
	c.announce("new", model.IntentHealthFailure, 0)
}

// fails replaces the old worker with a version that keeps crashing.
func (c *choosers) fails() {
	c.finish("old")
	for range 4 {
		c.crashes(3)
		c.live(10)
	}
	require.Equal(c.t, model.VerdictFailing, c.gate("v2").Verdict)
}

func (c *choosers) failsAndIsRolledBack() {
	c.fails()
	c.start("again", "v1", "a", "b")
	c.live(120)
}

func TestJudgeRollout_AVerdictChangesOnlyOnEvidence(t *testing.T) {
	const failing, complete = "v2 failing", "v2 complete"
	for name, tt := range map[string]struct {
		story   func(*choosers)
		verdict string
		judged  []string
		records int
	}{
		"it has yet to last": {func(c *choosers) {
			c.start("old", "v2", "a", "b")
			c.live(42)
		}, "^progressing: .* waiting for the version to last 20 s more", nil, 1},
		"a low stable_for": {func(c *choosers) {
			c.configure(func(w *model.Workload) { w.StableFor = 2 * time.Second })
			c.start("old", "v2", "a", "b")
			c.live(4)
		}, "^complete", []string{complete}, 1},
		"a high stable_for is no hold": {func(c *choosers) {
			c.configure(func(w *model.Workload) { w.StableFor = 10 * time.Minute })
			c.start("old", "v2", "a", "b")
			c.live(9 * 60)
		}, "^progressing: .* is going well", nil, 1},
		"crashes after 25 seconds": {func(c *choosers) {
			c.finish("old")
			for range 3 {
				c.crashes(25)
			}
			c.live(1)
		}, "^failing", []string{failing}, 1},
		"crashes after 70 seconds": {func(c *choosers) {
			c.finish("old")
			for range 4 {
				c.crashes(70)
			}
			c.live(1)
			assert.Equal(c.t, 4, c.gate("v2").Crashes)
		}, "^failing", []string{complete, failing}, 1},
		"a crash after the first hour": {func(c *choosers) {
			c.finish("old")
			c.crashes(3700)
			assert.Zero(c.t, c.gate("v2").Crashes)
		}, "^complete", []string{complete}, 1},
		"its orphans are dismissed": {func(c *choosers) {
			c.fails()
			c.dismissAll()
			c.live(300)
		}, "^failing: the rollout of v2 is failing", []string{failing}, 1},
		"its pod is forgotten, and restarts": {func(c *choosers) {
			c.fails()
			require.NoError(c.t, c.RemovePeer(c.t.Context(), model.PeerKey{Group: "g", InstanceID: "new"}))
			c.live(120)
			c.start("new", "v2", "a", "b")
			c.live(50)
		}, "^failing: the rollout of v2 is failing", []string{failing}, 1},
		"its cause is repaired": {func(c *choosers) {
			c.fails()
			c.start("repaired", "v2", "a", "b")
			c.live(65)
		}, "^complete", []string{failing, complete}, 1},
		"a rollback during a long restart delay": {func(c *choosers) {
			c.fails()
			c.live(100)
			c.start("again", "v1", "a", "b")
			c.live(200)
		}, "^failing: .*" + rolledBack, []string{failing}, 1},
		"a rollback just before the last crash": {func(c *choosers) {
			c.fails()
			c.start("last", "v2", "a", "b")
			c.live(1)
			c.start("again", "v1", "a", "b")
			c.live(2)
			delete(c.running, "last")
			c.announce("last", model.IntentHealthFailure, 0)
			c.live(2)
			assert.Contains(c.t, c.verdict(), "either rolled back or is waiting for a restart")
			c.live(65)
		}, "^failing: .*" + rolledBack, []string{failing}, 1},
		"the same tag again": {func(c *choosers) {
			c.failsAndIsRolledBack()
			c.start("again", "v2", "a", "b")
			c.live(65)
			assert.Zero(c.t, c.gate("v2").Crashes)
		}, "^complete", []string{failing, complete}, 2},
		"the same tag crashes again": {func(c *choosers) {
			c.failsAndIsRolledBack()
			c.finish("again")
			c.crashes(3)
			c.live(1)
		}, "^progressing: the rollout of v2 is not stable yet", []string{failing}, 2},
		"its pod is replaced in the first minute": {func(c *choosers) {
			c.finish("old")
			c.start("first", "v2", "a", "b")
			c.live(20)
			c.finish("first")
			c.live(1)
			c.start("second", "v2", "a", "b")
			c.live(55)
		}, "^progressing", nil, 1},
		"the next version crashes once": {func(c *choosers) {
			c.fails()
			c.start("fix", "v3", "a", "b")
			c.live(5)
			delete(c.running, "fix")
			c.announce("fix", model.IntentHealthFailure, 0)
			c.start("restarted", "v3", "a", "b")
			c.live(65)
		}, "^complete", []string{failing, "v3 complete"}, 2},
		"a canary is undone": {func(c *choosers) {
			c.start("canary", "v2", "a")
			c.live(30)
			c.finish("canary")
			c.live(65)
		}, "^abandoned", []string{"v2 abandoned"}, 1},
	} {
		withChoosers(t, func(c *choosers) {
			tt.story(c)
			assert.Regexp(c.t, tt.verdict, c.verdict(), name)
			assert.Equal(c.t, tt.judged, c.judged(), name)
			assert.Len(c.t, c.rollouts(), tt.records, name)
		})
	}
}

func (c *choosers) dismissAll() {
	orphans, err := c.Reader().Orphans(query.OrphanQuery{Group: "g", Claimable: true})
	require.NoError(c.t, err)
	require.NotEmpty(c.t, orphans.Items)
	for _, o := range orphans.Items {
		_, err := c.DismissOrphan(c.t.Context(), o.ID, "")
		require.NoError(c.t, err)
	}
}

func TestJudgeRollout_WorkersWithoutSubscriptionsCompleteByLasting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &choosers{inMemory(t, Options{}), t, map[string]model.Heartbeat{}}
		c.start("old", "v1")
		c.live(60)
		c.start("new", "v2")
		c.live(200)
		assert.Contains(t, c.verdict(), "waiting for the end of the workers of other versions")
		c.finish("old")
		c.live(15)
		assert.Equal(t, model.VerdictComplete, c.gate("v2").Verdict)
	})
}

func TestJudgeRollout_AGroupAtRestKeepsItsVerdict(t *testing.T) {
	for name, end := range map[string]func(c *choosers, id string){
		"it scales to zero": func(c *choosers, id string) {
			c.configure(func(w *model.Workload) { w.MinWorkers, w.DismissAfter = new(0), w.AlertAfter })
			c.finish(id)
		},
		"a job": func(c *choosers, id string) {
			delete(c.running, id)
			_, err := c.HandleShutdown(c.t.Context(), model.Shutdown{
				Group: "g", InstanceID: id, Intent: model.IntentGraceful, Finished: true, NextRunWithin: time.Hour,
			})
			require.NoError(c.t, err)
		},
	} {
		withChoosers(t, func(c *choosers) {
			end(c, "old")
			c.live(600)
			assert.True(c.t, c.gate("v2").Untested, name)
			c.start("new", "v2", "a", "b")
			c.live(5)
			end(c, "new")
			c.live(600)
			assert.Equal(c.t, model.VerdictComplete, c.gate("v2").Verdict, name)
			assert.Zero(c.t, c.gate("v2").LongestGap, name)
			assert.Equal(c.t, []string{"v2 complete"}, c.judged(), name)
			assert.True(c.t, c.gate("v3").Untested, name)
		})
	}
}

func TestJudgeRollout_AGroupThatIsDownIsNotAtRest(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.finish("old")
		c.live(600)
		assert.False(c.t, c.gate("v2").Untested)
	})
}
