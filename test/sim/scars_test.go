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
