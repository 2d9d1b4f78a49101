package sim

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// rollout returns the leader's verdict on a version, or on the newest.
func (f *fleet) rollout(version string) query.RolloutReport {
	for _, r := range f.replicas {
		if r.term.get() == f.store.leader.get() {
			report, err := r.Reader().JudgeRollout("g", version)
			require.NoError(f.t, err)
			return report
		}
	}
	panic("there is no leader")
}

func TestScenarioAGoodRolloutProgressesAndCompletes(t *testing.T) {
	scenario(t, 2, 4, defaults, func(t *testing.T, f *fleet) {
		f.pass(time.Minute)
		assert.Equal(t, model.VerdictComplete, f.rollout("").Verdict)
		assert.Equal(t, model.VerdictProgressing, f.rollout("new").Verdict)
		for _, old := range f.living() {
			f.spawn(old.ID+"-new", "new")
			f.pass(time.Second)
			assert.Equal(t, model.VerdictProgressing, f.rollout("").Verdict)
			f.announce(old, false)
			f.pass(3 * time.Second)
		}
		assert.Equal(t, model.VerdictProgressing, f.rollout("new").Verdict, "the last runs are young")
		f.pass(time.Minute)
		report := f.rollout("new")
		assert.Equal(t, model.VerdictComplete, report.Verdict)
		require.Len(t, report.Versions, 1)
		assert.Equal(t, 4, report.Versions[0].Subscriptions)
		assert.InDelta(t, 0.6, report.LongestGap.Seconds(), 0.3)
	})
}

func TestScenarioACanaryFailsItsRolloutUntilItIsUndone(t *testing.T) {
	scenario(t, 3, 6, defaults, func(t *testing.T, f *fleet) {
		w := f.watch(trouble{fate: badVersion(fails(1)), scripts: scripts{replace(1)}})
		w.play(50 * time.Second)
		f.checkServed()
		report := f.rollout("")
		assert.Equal(t, model.VerdictFailing, report.Verdict)
		assert.Equal(t, []string{"s1", "s4"}, report.Versions[1].Failing)
		assert.Equal(t, 4, report.Versions[1].BadRuns, "three of the probe, and one of the other")
		assert.InDelta(t, w.down["s1"]/3, report.LongestGap.Seconds(), 1)

		canary := f.living()[2]
		f.kill(canary)
		f.pass(time.Minute)
		assert.Equal(t, model.VerdictFailing, f.rollout("").Verdict, "its supervisor may restart it")
		assert.Equal(t, model.VerdictComplete, f.rollout("old").Verdict)
		f.spawn("undone", "old")
		f.pass(time.Second)
		assert.Equal(t, model.VerdictComplete, f.rollout("").Verdict)
	})
}

func TestScenarioALostNodeFailsNoVersionAndRaisesNoAlarm(t *testing.T) {
	scenario(t, 6, 6, defaults, func(t *testing.T, f *fleet) {
		w := f.watch(trouble{})
		for _, p := range f.living()[:3] {
			f.kill(p)
			w.play(time.Second) // the first one's work can go to the others before they time out
		}
		for range 60 {
			w.play(time.Second)
			require.NotEqual(t, model.VerdictFailing, f.rollout("").Verdict)
		}
		f.checkServed()
		assert.Empty(t, w.alarms)
	})
}

func TestScenarioAPlacedGroupAtRestKeepsItsVerdict(t *testing.T) {
	scalesToZero := func(w *model.Workload) {
		w.Subscriptions = nil
		w.MinWorkers = new(0)
		w.DismissAfter = w.AlertAfter
	}
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 1, 2, scalesToZero)
		for _, version := range []string{"v1", "v2"} {
			p := f.spawn(version, version)
			p.canServe = []string{"s1", "s2"}
			f.pass(20 * time.Second)
			f.announce(p, false)
			f.pass(10 * time.Minute)
			assert.Equal(t, model.VerdictComplete, f.rollout(version).Verdict, version)
			assert.Zero(t, f.rollout(version).LongestGap, version)
			assert.True(t, f.rollout("v3").Untested, version)
		}
		f.end()
	})
}
