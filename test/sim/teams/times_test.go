package teams

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

// keepsCrashing lets w0 crash at the end of each run, and restarts it after each gap. Its last run goes on.
func keepsCrashing(times int, gap, run time.Duration) func(*script) {
	return func(x *script) {
		for range times {
			x.kill(gap, "w0")
			x.run("w0", "v1", ownWork(0)...)
			time.Sleep(run)
		}
	}
}

func (x *script) getStuck(id string) {
	x.change(id, func(hb *model.Heartbeat) { hb.InFlightCount, hb.Progress, hb.HasProgress = 1, 7, true })
}

func (x *script) remedy(kind model.RemedyKind, sub string) {
	x.do(func(ctx context.Context, r *replica) error {
		_, err := r.Remedy(ctx, group, []string{sub}, model.Remedy{Kind: kind, Reason: "a repair"})
		return err
	})
}

// The workers send a heartbeat every 5 s, and each stop begins 2 s after one.
func TestIncidents_LastFromTheFirstStopToTheEndOfTheLast(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		// lasts has the seconds of each incident, the newest first, and down those of all subscriptions.
		lasts []int
		down  int
		story func(*script)
	}{
		"an outage":      {[]int{122}, 2 * 122, keepsCrashing(1, 2*time.Minute, 0)},
		"a short one":    {nil, 0, keepsCrashing(1, 30*time.Second, 0)},
		"two of them":    {[]int{122, 122}, 4 * 122, keepsCrashing(2, 2*time.Minute, 302*time.Second)},
		"a crash loop":   {[]int{40*22 + 39*20}, 2 * 40 * 22, keepsCrashing(40, 20*time.Second, 22*time.Second)},
		"a slow restart": {[]int{122, 122, 122}, 2 * 3 * 122, keepsCrashing(3, 2*time.Minute, 32*time.Second)},
		"stuck work": {[]int{600}, 2 * 600, func(x *script) {
			x.getStuck("w0")
			time.Sleep(10 * time.Minute)
			x.change("w0", func(hb *model.Heartbeat) { hb.InFlightCount = 0 })
		}},
		"a pause of one subscription": {[]int{602}, 122 + 602, func(x *script) {
			x.kill(2*time.Minute, "w0")
			x.remedy(model.RemedyPause, "a-0")
			time.Sleep(8 * time.Minute)
			x.run("w0", "v1", "b-0")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			playScript(t, func(x *script) {
				x.declare(needs(0, "a-{0..1}", "b-{0..1}"))
				x.runAll(2, ownWork)
				tc.story(x)
				time.Sleep(20 * time.Minute)
				var lasts []int
				for _, r := range x.incidents() {
					lasts = append(lasts, int(r.Length.Round(time.Second).Seconds()))
					assert.False(t, r.EndedAt.Before(r.ResumedAt), "the last alarm cannot end sooner")
				}
				assert.Equal(t, tc.lasts, lasts)
				assert.InDelta(t, tc.down, x.reader().Reliability(group, 1).Total.Down, 2)
			})
		})
	}
}

func TestIncidents_KeepTheirLengthIfTheClockStepsBeforeTheAlarm(t *testing.T) {
	t.Parallel()
	playScript(t, func(x *script) {
		x.runAll(1, ownWork)
		for beat := range int64(60) {
			x.change("w0", func(hb *model.Heartbeat) { hb.Messages = &model.MessageCounts{Failed: 50 * beat} })
			if beat == 6 {
				x.service.clock.stepSeconds.Add(3600)
			}
			time.Sleep(5 * time.Second)
		}
		require.Len(t, x.incidents(), 1)
		assert.InDelta(t, 300, x.incidents()[0].Length.Seconds(), 10)
	})
}

func TestIncidents_KeepTheirLengthIfTheHistoryLiesInTheFuture(t *testing.T) {
	t.Parallel()
	playScript(t, func(x *script) {
		x.runAll(1, ownWork)
		keepsCrashing(2, 20*time.Second, 2*time.Minute)(x)
		x.service.clock.stepSeconds.Add(-3600)
		time.Sleep(time.Minute)
		x.service.stop(0, false)
		x.service.start(x.t.Context(), 0)
		time.Sleep(15 * time.Minute)
		keepsCrashing(1, 2*time.Minute, 5*time.Minute)(x)
		require.Len(t, x.incidents(), 1)
		assert.InDelta(t, 120, x.incidents()[0].Length.Seconds(), 5)
	})
}

func TestIncidents_NameOnlyTheirOwnWorkers(t *testing.T) {
	t.Parallel()
	for name, trouble := range map[string]func(x *script, id string){
		"crashes":       func(x *script, id string) { x.kill(0, id) },
		"stuck workers": (*script).getStuck,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			playScript(t, func(x *script) {
				x.runAll(3, ownWork)
				for i := range 2 {
					trouble(x, fmt.Sprint("w", i))
					time.Sleep(17 * time.Minute)
				}
				all := x.incidents()
				require.Len(t, all, 2)
				for i := range all {
					what, cause := all[i].Summary()
					assert.Regexp(t, "^(2 subscriptions are|1 worker is) ", what)
					assert.Contains(t, cause, fmt.Sprint("w", 1-i))
					assert.NotContains(t, cause, fmt.Sprint("w", i))
				}
			})
		})
	}
}

// replace puts a worker of another version in the place of wN.
func (x *script) replace(n int, id, version string) {
	old := fmt.Sprint("w", n)
	x.kill(0, old)
	x.shutDown(&model.Shutdown{InstanceID: old, Intent: model.IntentGraceful})
	time.Sleep(3 * time.Second)
	x.run(id, version, ownWork(n)...)
}

func TestRollouts_ACrashIsNotTheBeginningOfTheNextDeploy(t *testing.T) {
	t.Parallel()
	playScript(t, func(x *script) {
		x.runAll(1, ownWork)
		x.kill(0, "w0")
		x.shutDown(&model.Shutdown{InstanceID: "w0", Intent: model.IntentHealthFailure})
		time.Sleep(40 * time.Second)
		deployedAt := time.Now()
		x.run("w0", "v2", ownWork(0)...)
		time.Sleep(time.Minute)
		all, err := x.reader().Rollouts(group)
		require.NoError(t, err)
		assert.WithinDuration(t, deployedAt, all[0].Start(), time.Second)
	})
}

func TestRollouts_EndWithTheLastHeartbeatOfAWorkerThatIsForgotten(t *testing.T) {
	t.Parallel()
	playScript(t, func(x *script) {
		x.runAll(1, ownWork)
		x.run("canary", "v2")
		time.Sleep(21 * time.Second)
		x.kill(20*time.Second, "canary")
		x.do(func(ctx context.Context, r *replica) error {
			return r.RemovePeer(ctx, model.PeerKey{Group: group, InstanceID: "canary"})
		})
		time.Sleep(15 * time.Minute)
		all, err := x.reader().Rollouts(group)
		require.NoError(t, err)
		assert.InDelta(t, 20, tookOf(&all[0]).Seconds(), 1)
	})
}

func TestJudgeRollout_WaitsForAStuckWorker(t *testing.T) {
	t.Parallel()
	playScript(t, func(x *script) {
		x.runAll(2, ownWork)
		x.replace(0, "new-0", "v2")
		x.getStuck("new-0")
		time.Sleep(6 * time.Minute)
		x.replace(1, "new-1", "v2")
		time.Sleep(2 * time.Minute)
		report, err := x.reader().JudgeRollout(group, "v2")
		require.NoError(t, err)
		assert.Equal(t, model.VerdictProgressing, report.Verdict)
		assert.Contains(t, report.String(), "stuck")

		x.change("new-0", func(hb *model.Heartbeat) { hb.Progress++ })
		time.Sleep(time.Minute)
		report, err = x.reader().JudgeRollout(group, "v2")
		require.NoError(t, err)
		assert.Equal(t, model.VerdictComplete, report.Verdict)
	})
}

func TestRollouts_ACompleteOneKeepsItsFiguresInALaterCrashLoop(t *testing.T) {
	t.Parallel()
	playScript(t, func(x *script) {
		x.runAll(1, ownWork)
		x.replace(0, "w0", "v2")
		time.Sleep(10 * time.Minute)
		before, err := x.reader().Rollouts(group)
		require.NoError(t, err)
		require.Equal(t, model.VerdictComplete, before[0].Verdict)

		for range 5 {
			x.kill(time.Minute, "w0")
			x.run("w0", "v2", ownWork(0)...)
			time.Sleep(7 * time.Second)
		}
		after, err := x.reader().Rollouts(group)
		require.NoError(t, err)
		require.Len(t, after, 1)
		assert.Equal(t, model.VerdictFailing, after[0].Verdict)
		assert.Equal(t, []any{before[0].EndedAt, 3 * time.Second, 0, before[0].Log.Gaps},
			[]any{after[0].EndedAt, after[0].LongestGap, after[0].Log.CrashCount, after[0].Log.Gaps})
		require.NotNil(t, after[0].Afterwards)
		assert.Equal(t, 5, after[0].Afterwards.Crashes)
		assert.Contains(t, after[0].Afterwards.Incidents, x.incidents()[0].ID)

		x.kill(2*time.Minute, "w0")
		x.run("w0", "v1", ownWork(0)...)
		time.Sleep(5 * time.Minute)
		rolledBack, err := x.reader().Rollouts(group)
		require.NoError(t, err)
		gate, err := x.reader().JudgeRollout(group, "v1")
		require.NoError(t, err)
		assert.Equal(t, 3*time.Second, rolledBack[0].LongestGap)
		assert.InDelta(t, 120, gate.LongestGap.Seconds(), 5)
		assert.Equal(t, gate.LongestGap, rolledBack[0].Afterwards.LongestGap)
	})
}
