package sim

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// job is a step that takes some time to add one to its checkpoint.
type job struct {
	takes time.Duration
	// then, if set, is the end of the step.
	then         func(share *client.Share, last int) error
	starts, cuts notes[time.Time]
}

func (j *job) step(ctx context.Context, share *client.Share, last int) (int, error) {
	j.starts.add(time.Now())
	select {
	case <-time.After(j.takes):
	case <-ctx.Done():
		j.cuts.add(time.Now())
		return last, ctx.Err()
	}
	if j.then != nil {
		return last + 1, j.then(share, last)
	}
	return last + 1, nil
}

func (j *job) every(period time.Duration) client.Handler {
	return client.Step(client.StepOptions{Every: period}, j.step)
}

func (f *fleet) healthNow() health.Group { return health.OfGroup(f.leaderView(), time.Now(), "g") }

func (f *fleet) stepOf(name string) *state.Step {
	return f.leaderView().Checkpoints.Get(state.Name("g", name)).Step()
}

func (f *fleet) passWithoutAlarm(length time.Duration) {
	for end := time.Now().Add(length); time.Now().Before(end); f.pass(time.Second) {
		require.Empty(f.t, f.healthNow().Problems)
	}
}

func TestScenarioADailyStepRunsAtOnceWhenItIsNewAskedForOrSet(t *testing.T) {
	j := job{takes: 3 * time.Second}
	withSteps(t, 1, asItIs, j.every(24*time.Hour), func(f *fleet) {
		for f.stepOf("s1") == nil {
			f.passFinely(100 * time.Millisecond)
		}
		assert.True(t, f.stepOf("s1").NotRunYet)
		f.pass(20 * time.Second)
		require.Len(t, j.starts.get(), 1)
		assert.False(t, f.stepOf("s1").NotRunYet)
		assert.Equal(t, j.takes, f.stepOf("s1").Took)

		f.remedy(model.RemedyRun, "s1")
		f.passFinely(time.Second)
		require.Len(t, j.starts.get(), 2)
		f.replaceWorker("next")
		f.pass(20 * time.Second)
		require.Len(t, j.starts.get(), 2, "the next owner does not run it again")
		assert.WithinDuration(t, j.starts.get()[0].Add(24*time.Hour), f.stepOf("s1").DueAt, 2*time.Second)

		f.setCheckpoint("s1", "70")
		f.passFinely(5 * time.Second)
		assert.Equal(t, "71", f.leaderView().Checkpoints.Get(state.Name("g", "s1")).Value)
	})
}

func TestScenarioAReplayBeginsAtOnceAlsoAfterManyFirstSteps(t *testing.T) {
	withSteps(t, 12, asItIs, new(job).every(24*time.Hour), func(f *fleet) {
		f.pass(10 * time.Second)
		f.setCheckpoint("s1", "70")
		f.passFinely(5 * time.Second)
		assert.Equal(t, "71", f.leaderView().Checkpoints.Get(state.Name("g", "s1")).Value)
	})
}

func TestScenarioManyStepsAreSpreadAndStaySoAfterAllWorkersWereAway(t *testing.T) {
	var j job
	busiestSecond := func(from time.Time) (most int) {
		bySecond := map[int64]int{}
		for _, at := range j.starts.get() {
			if at.After(from) {
				bySecond[at.Unix()]++
				most = max(most, bySecond[at.Unix()])
			}
		}
		return most
	}
	withSteps(t, 60, asItIs, j.every(time.Minute), func(f *fleet) {
		f.pass(70 * time.Second)
		assert.InDelta(t, 15, busiestSecond(time.Time{}), 10, "ten run at once")
		f.announce(f.living()[0], false)
		f.pass(2 * time.Minute)
		f.spawn("next", "old")
		caughtUp := time.Now().Add(20 * time.Second)
		f.pass(100 * time.Second)
		assert.InDelta(t, 15, busiestSecond(caughtUp), 10)
	})
}

func TestScenarioAStepChoosesItsNextTimeAlsoForTheNextOwner(t *testing.T) {
	for _, result := range []error{nil, errPoll} {
		j := job{then: func(share *client.Share, _ int) error {
			share.NextIn(40 * time.Second)
			return result
		}}
		withSteps(t, 1, asItIs, j.every(time.Second), func(f *fleet) {
			f.workload.ReportWithin = 10 * time.Second
			f.declare()
			f.passWithoutAlarm(20 * time.Second)
			f.replaceWorker("next")
			f.passWithoutAlarm(40 * time.Second)
			require.Len(t, j.starts.get(), 2)
			assert.InDelta(t, 40, j.starts.get()[1].Sub(j.starts.get()[0]).Seconds(), 2)
		})
	}
}

func TestScenarioStepsInAQueueStallOnlyIfItStandsStill(t *testing.T) {
	for takes, stalled := range map[time.Duration]int{5 * time.Second: 0, time.Hour: 8} {
		j := job{takes: takes}
		withSteps(t, 8, func(o *client.Options) { o.AtOnce = 1 }, j.every(time.Hour), func(f *fleet) {
			f.workload.ReportWithin = 15 * time.Second
			f.declare()
			f.pass(35 * time.Second)
			assert.Equal(t, stalled, f.leaderView().Stalls.Len())
			assert.Zero(t, f.healthNow().Late.Count, "a first step has its whole period")
		})
	}
}

func TestScenarioAHungStepStaysStalledThroughARestart(t *testing.T) {
	j := job{takes: time.Hour}
	withSteps(t, 1, asItIs, j.every(2*time.Second), func(f *fleet) {
		f.passWithoutAlarm(stuckAfter)
		assert.Equal(t, "1 step is late", f.healthNow().Reason)
		f.pass(15 * time.Second)
		f.remedy(model.RemedyRestart, "s1")
		for range 40 {
			require.Equal(t, "1 subscription is stalled: the step hangs, or does not get its turn", f.healthNow().Reason)
			f.pass(time.Second)
		}
		assert.Len(t, j.starts.get(), 2)
	})
}

func TestScenarioALongStepEndsInPeaceOrItsRunSaysWhatHasCutIt(t *testing.T) {
	join := func(f *fleet) { f.spawn("next", "old") }
	deploy := func(f *fleet) { f.replaceWorker("next") }
	stop := func(f *fleet) { f.announce(f.living()[0], false) }
	joinAndPause := func(f *fleet) {
		join(f)
		for f.leaderView().Placements.InTransition("g") == 0 {
			f.pass(time.Second)
		}
		f.remedy(model.RemedyPause, "s1")
		f.remedy(model.RemedyPause, "s2")
	}
	for name, c := range map[string]struct {
		event        func(*fleet)
		drain, grace time.Duration
		cutBy        string
	}{
		"a join":              {join, 0, 0, ""},
		"a join with a grace": {join, 0, 5 * time.Second, "its grace of 5s"},
		"a join and a pause":  {joinAndPause, time.Hour, 0, "the default grace of 10s"},
		"a long drain":        {deploy, 2 * time.Minute, 0, ""},
		"too short a drain":   {deploy, time.Minute, 0, "the drain timeout of 1m0s"},
		"the default drain":   {deploy, 0, 0, "the stop limit of 7s"},
		"a longer grace":      {deploy, 0, 20 * time.Second, "its grace of 20s"},
		"a grace too long":    {deploy, 0, time.Minute, "the drain timeout of 30s"},
		"the last worker":     {stop, 2 * time.Minute, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			j := job{takes: 100 * time.Second}
			adjust := func(o *client.Options) { o.DrainTimeout, o.Grace = c.drain, c.grace }
			withSteps(t, 2, adjust, j.every(time.Hour), func(f *fleet) {
				f.pass(10 * time.Second)
				c.event(f)
				f.passWithoutAlarm(105 * time.Second)
				runs := slices.Concat(f.leaderView().Runs.Of("g", "s1"), f.leaderView().Runs.Of("g", "s2"))
				require.NotEmpty(t, runs)
				for _, run := range runs {
					_, by, _ := strings.Cut(run.Detail, "its step was cut by ")
					assert.Equal(t, c.cutBy, by)
				}
				if c.cutBy == "" {
					assert.Empty(t, j.cuts.get())
					assert.Len(t, j.starts.get(), 2)
				}
			})
		})
	}
}

func (f *fleet) setCheckpoint(name, value string) {
	f.operate(func(ctx context.Context, r *replica) error {
		_, err := r.SetCheckpoint(ctx, model.SubscriptionKey{Group: "g", Subscription: name}, value)
		return err
	})
}
