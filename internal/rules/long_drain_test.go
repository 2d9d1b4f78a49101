package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// stopsPatiently begins the drain of an hour that a watching agent announces for the worker a.
func (l *timeline) stopsPatiently(sendsPending bool) {
	l.starts("a", nil, "s")
	l.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: "a", Incarnation: "a", Intent: model.IntentGraceful,
		HasDrainTimeout: true, DrainTimeout: time.Hour,
	})
	l.starts("a", func(hb *model.Heartbeat) {
		hb.HasPending = sendsPending
		hb.HasInFlight, hb.InFlightCount, hb.HasProgress = true, 1, true
	}, "s")
	l.passes(time.Minute)
}

func (l *timeline) makesNoProgress(id string) {
	require.NoError(l.t, l.entry(func(d *state.Draft) error {
		peers.MarkStuck(d, state.Name(model.DefaultGroup, id), 0, 1, start)
		return nil
	}))
	l.passes(time.Minute)
}

func TestExpirePeer_EndsALongDrainOnlyAfterPending(t *testing.T) {
	t.Parallel()
	dies := func(sendsPending bool) func(*timeline) {
		return func(l *timeline) {
			l.stopsPatiently(sendsPending)
			l.vanishes("a")
			l.passes(5 * time.Minute)
		}
	}
	playTimelines(t, map[string]timelineCase{
		"with pending": {
			dies(true), []string{"1m50s orphaned [s]"}, "^down: .*a vanished in its drain 5 min ago.*supervisor's deadline",
		},
		"it was only cut off": {func(l *timeline) {
			l.stopsPatiently(true)
			hb := l.vanishes("a")
			l.passes(25 * time.Second)
			l.alive["a"] = hb
			l.passes(5 * time.Minute)
			require.Equal(l.t, model.StatusDraining, l.peer("a").Status)
			l.makesNoProgress("a")
		}, []string{"6m25s stuck [s]"}, "a is still stopping"},
		"without it": {dies(false), nil, "^changing"},
	})
}

func TestMarkStuck_ADrainCountsOnlyWhileItsWorkHasNoHealthyWorker(t *testing.T) {
	t.Parallel()
	playTimelines(t, map[string]timelineCase{
		"alone": {func(l *timeline) {
			l.stopsPatiently(true)
			l.makesNoProgress("a")
		}, []string{"1m0s stuck [s]"}, "a is still stopping, and has made no progress for 2 min"},
		"beside its successor": {func(l *timeline) {
			l.stopsPatiently(true)
			l.starts("b", nil, "s")
			l.makesNoProgress("a")
		}, nil, "^(fine|changing)"},
		"until its successor starts": {func(l *timeline) {
			l.stopsPatiently(true)
			l.makesNoProgress("a")
			l.starts("b", nil, "s")
			l.passes(time.Minute)
		}, []string{"1m0s stuck [s]", "2m5s stuck_ended [s]"}, "^(fine|changing)"},
	})
}
