package sim

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (f *fleet) cordon(p *process) {
	f.operate(func(ctx context.Context, r *replica) error {
		_, err := r.Cordon(ctx, model.PeerKey{Group: "g", InstanceID: p.ID}, "")
		return err
	})
}

func TestTroubleEndsWithinSecondsOfTheUndoOfABadRollout(t *testing.T) {
	skipIfShort(t)
	for _, f := range []fate{fails(1), crashes(1)} {
		scenario(t, 3, 12, defaults, func(t *testing.T, fleet *fleet) {
			w := fleet.watch(trouble{fate: badVersion(f), scripts: scripts{replace(3), joins("old", 600, 600, 600)}})
			w.play(605 * time.Second)
			clear(w.down)
			w.play(time.Second)
			assert.Empty(t, w.down, f.end)
		})
	}
}

func TestTroubleAFixForPoisonCrashesNoOldWorker(t *testing.T) {
	skipIfShort(t)
	scenario(t, 3, 12, defaults, func(t *testing.T, f *fleet) {
		killsOld := where(crashes(1), func(a attempt) bool { return a.n == 1 && a.version == "old" })
		w := f.watch(trouble{fate: killsOld})
		w.play(100 * time.Minute)
		fix := w.join("new")
		processes := len(f.processes)
		w.play(time.Minute)
		assert.Len(t, f.processes, processes)
		assert.Contains(t, fix.running, "s1")
	})
}

func TestTroubleALongCanaryAddsNoMoveToItsRollout(t *testing.T) {
	skipIfShort(t)
	scenario(t, 4, 40, defaults, func(t *testing.T, f *fleet) {
		w := f.watch(trouble{})
		w.join("new")
		f.pass(61 * time.Minute)
		f.moves()
		for _, old := range w.on("old") {
			w.join("new")
			f.pass(10 * time.Second)
			f.announce(old, false)
			f.pass(3 * time.Second)
		}
		f.pass(time.Minute)
		assert.Equal(t, 32, f.moves())
	})
}

func TestTroubleOnlyMarkedNamesTryAFailingVersion(t *testing.T) {
	skipIfShort(t)
	for _, bad := range []fate{fails(1), crashes(1)} {
		scenario(t, 5, 50, defaults, func(t *testing.T, f *fleet) {
			w := f.watch(trouble{fate: badVersion(bad), scripts: scripts{replace(1)}})
			w.play(2 * time.Minute)
			assert.Positive(t, w.failingAt)
			taken := map[string]bool{}
			f.onPlacement = func(_, x *state.Placement) {
				if x.Run.Version == "new" {
					taken[x.Subscription] = true
				}
			}
			f.announce(w.on("old")[0], false)
			w.play(20 * time.Minute)
			assert.Len(t, taken, 10, "those that the first old worker had")
		})
	}
}

func TestTroubleAWorkerThatKeepsLosingContactGetsLessWork(t *testing.T) {
	skipIfShort(t)
	scenario(t, 3, 30, defaults, func(t *testing.T, f *fleet) {
		p, lost := f.living()[0], 0
		for range 15 {
			lost += len(p.running)
			p.cut = true
			f.pass(20 * time.Second)
			p.cut = false
			f.pass(100 * time.Second)
		}
		assert.LessOrEqual(t, lost, 30)
	})
}

func TestTroubleARolloutWithSIGKILLRaisesNoAlarm(t *testing.T) {
	skipIfShort(t)
	for _, gap := range []time.Duration{10 * time.Second, 30 * time.Second, 90 * time.Second} {
		scenario(t, 6, 60, defaults, func(t *testing.T, f *fleet) {
			w := f.watch(trouble{})
			for _, old := range f.living() {
				w.join("new")
				w.play(time.Second)
				f.kill(old)
				w.play(gap)
			}
			w.play(3 * time.Minute)
			assert.Empty(t, w.alarms, gap)
			assert.LessOrEqual(t, f.moves(), 84, gap)
		})
	}
}

func TestTroubleAnOldWorkerThatJoinsARolloutGetsNoDrainedWork(t *testing.T) {
	skipIfShort(t)
	scenario(t, 9, 90, defaults, func(t *testing.T, f *fleet) {
		w := f.watch(trouble{scripts: scripts{joins("new", 0, 0, 0), joins("old", 1)}})
		w.play(2 * time.Second)
		for _, p := range w.on("old")[:3] {
			f.announce(p, false)
		}
		w.play(3 * time.Second)
		for _, p := range w.on("new") {
			assert.Len(t, p.running, 10)
		}
	})
}

func TestTroubleACordonEmptiesItsWorkerSoonAfterFailures(t *testing.T) {
	skipIfShort(t)
	scenario(t, 1, 12, defaults, func(t *testing.T, f *fleet) {
		threeFailOnce := where(fails(0), func(a attempt) bool { return a.n <= 3 && a.began < 0 })
		w := f.watch(trouble{fate: threeFailOnce, scripts: scripts{joins("old", 60)}})
		w.play(2 * time.Minute)
		second := f.processes[1]
		assert.Len(t, second.running, 6)
		f.cordon(second)
		w.play(3 * time.Second)
		assert.Empty(t, second.running)
	})
}

func TestTroubleInANewGroupTheFirstRetryLeavesABadMachine(t *testing.T) {
	skipIfShort(t)
	scenario(t, 5, 20, defaults, func(t *testing.T, f *fleet) {
		w := f.watchNew(trouble{fate: badMachines(1, forEver)})
		w.play(20 * time.Second)
		assert.Less(t, w.worstDown(), 5.0)
		assert.Empty(t, w.alarms)
	})
}

// overloadAbove kills one worker once, and each worker that has had too much work for some seconds.
func overloadAbove(most int) func(*process, float64) bool {
	first := lostAt(0, func(machine int) bool { return machine == 0 })
	fitted := map[*process]float64{}
	return func(p *process, now float64) bool {
		if len(p.running) <= most {
			fitted[p] = now
		}
		return first(p, now) || now-fitted[p] > float64(4+p.machine)
	}
}

func TestTroubleOnlyTheAlarmOfOverloadedSurvivorsNamesCapacity(t *testing.T) {
	skipIfShort(t)
	for name, tr := range map[string]trouble{
		"overload": {dies: overloadAbove(7)}, "poison": {fate: poison(1)},
	} {
		scenario(t, 4, 24, defaults, func(t *testing.T, f *fleet) {
			w := f.watch(tr)
			var causes []string
			for range 20 {
				w.play(10 * time.Second)
				for _, alarm := range health.OfGroup(f.leaderView(), time.Now(), "g").Problems {
					causes = append(causes, alarm.Cause)
				}
			}
			named := strings.Count(strings.Join(causes, " "), "set their capacity to the 6 subscriptions that each")
			assert.NotEmpty(t, causes, name)
			assert.InDelta(t, map[string]int{"overload": len(causes)}[name], named, 0.2*float64(len(causes)), name)
		})
	}
}
