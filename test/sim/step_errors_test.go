package sim

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model"
)

func TestScenarioAStepThatFailsEveryFifthTimeKeepsItsRun(t *testing.T) {
	var polls atomic.Int32
	poll := func(_ context.Context, _ *client.Share, last int) (int, error) {
		if polls.Add(1)%5 == 0 {
			return last, errPoll
		}
		return last + 1, nil
	}
	withSteps(t, 1, asItIs, client.Step(client.StepOptions{Every: 5 * time.Second}, poll), func(f *fleet) {
		f.pass(3 * time.Minute)
		assert.Greater(t, polls.Load(), int32(35))
		assert.Empty(t, f.leaderView().Runs.Of("g", "s1"), "no run has ended")
	})
}

func TestScenarioARolloutIsNotCompleteWhileANewStepIsRetried(t *testing.T) {
	for every, takes := range map[time.Duration]time.Duration{0: 4 * time.Second, 5 * time.Second: 50 * time.Second} {
		byVersion := func(o *client.Options) {
			poll := func(ctx context.Context, share *client.Share, last int) (int, error) {
				if o.Labels[model.VersionLabel] == "old" {
					share.Sleep(ctx, time.Second)
					return last, nil
				}
				share.Sleep(ctx, takes)
				return last, errPoll
			}
			o.Handlers = map[string]client.Handler{"s1": client.Step(client.StepOptions{Every: every}, poll)}
		}
		withSteps(t, 1, byVersion, nil, func(f *fleet) {
			f.pass(time.Minute)
			f.spawn("second", "new")
			f.pass(time.Second)
			f.announce(f.living()[0], false)
			for began := time.Now(); f.rollout("new").Verdict != model.VerdictFailing; f.pass(time.Second) {
				require.NotEqual(t, model.VerdictComplete, f.rollout("new").Verdict, every)
				require.Less(t, time.Since(began), 10*time.Minute, every)
			}
		})
	}
}
