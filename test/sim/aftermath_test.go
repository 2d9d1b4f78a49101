package sim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestTroubleAfterALateRepairAllMarkedNamesTryTheVersionTogether(t *testing.T) {
	skipIfShort(t)
	scenario(t, 2, 24, defaults, func(t *testing.T, f *fleet) {
		const repairedAt = 700
		untilRepaired := where(fails(1), func(a attempt) bool { return a.version == "new" && a.now < repairedAt })
		w := f.watch(trouble{fate: untilRepaired, scripts: scripts{replace(1)}})
		w.play(repairedAt * time.Second)
		canary := w.on("new")[0]
		for len(canary.running) == 0 {
			require.True(t, canary.unready)
			require.Less(t, w.now(), 2.0*repairedAt)
			w.play(time.Second)
		}
		w.play(30 * time.Second)
		assert.False(t, canary.unready)
	})
}

func TestTroubleOneBadMachineFailsNoGoodVersion(t *testing.T) {
	skipIfShort(t)
	scenario(t, 2, 12, defaults, func(t *testing.T, f *fleet) {
		w := f.watch(trouble{scripts: scripts{replace(1), joins("new", 5)}})
		w.play(time.Millisecond)
		bad := w.on("new")[0]
		w.fate = where(fails(1), func(a attempt) bool { return a.process == bad })
		w.play(3 * time.Minute)
		f.announce(w.on("old")[0], false)
		w.play(2 * time.Minute)
		assert.Zero(t, w.failingAt)
		assert.Equal(t, model.VerdictComplete, f.rollout("new").Verdict)
	})
}

func TestTroubleAnUndoGivesNoWorkToAVersionThatOnlyStalls(t *testing.T) {
	skipIfShort(t)
	scenario(t, 6, 24, defaults, func(t *testing.T, f *fleet) {
		w := f.watch(trouble{scripts: scripts{deployment{until: 100}.script, undo(100)}})
		w.play(100 * time.Second)
		var taken []string
		f.onPlacement = func(old, x *state.Placement) {
			if x.Token != old.Token && x.Run.Version == "new" {
				taken = append(taken, x.Subscription)
			}
		}
		w.play(2 * time.Minute)
		require.Empty(t, w.on("new"))
		assert.Empty(t, taken)
	})
}

func TestTroubleARolloutCompletesWhileANameStillLacksRoom(t *testing.T) {
	skipIfShort(t)
	returning := func(w *model.Workload) { w.ReturnWithin = 20 * time.Second }
	scenario(t, 2, 7, returning, func(t *testing.T, f *fleet) {
		w := f.watch(trouble{capacity: 3})
		for _, old := range w.on("old") {
			f.announce(old, false)
			f.pass(5 * time.Second)
			f.spawn(old.ID, "new")
			f.pass(15 * time.Second)
		}
		f.pass(time.Minute)
		assert.Equal(t, model.VerdictComplete, f.rollout("new").Verdict)
	})
}

func TestTroubleAMachineThatWasBadAnHourAgoGetsWorkLikeAnyOther(t *testing.T) {
	skipIfShort(t)
	scenario(t, 2, 8, defaults, func(t *testing.T, f *fleet) {
		w := f.watch(trouble{fate: badMachines(1, 300)})
		w.play(10 * time.Minute)
		f.pass(time.Hour)
		repaired := f.living()[0]
		f.announce(repaired, false)
		f.pass(5 * time.Second)
		f.spawn(repaired.ID, "old")
		f.pass(40 * time.Second)
		assert.Equal(t, []int{4, 4}, f.loads())
	})
}
