package sim

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func (f *fleet) cordon(p *process) {
	f.operate(func(ctx context.Context, r *replica) error {
		_, err := r.Cordon(ctx, model.PeerKey{Group: "g", InstanceID: p.ID}, "")
		return err
	})
}

func TestTroubleEndsWithinSecondsOfTheUndoOfABadRollout(t *testing.T) {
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
