package rules

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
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

func TestEndRuns_SaysIfADrainDidNotFinish(t *testing.T) {
	t.Parallel()
	isKilled := func(l *timeline) { l.vanishes("a"); l.passes(time.Hour) }
	restarts := func(l *timeline) {
		l.vanishes("a")
		l.passes(5 * time.Second)
		l.starts("a", func(hb *model.Heartbeat) { hb.Incarnation = "next" }, "s")
	}
	for name, c := range map[string]struct {
		then func(*timeline)
		want string
	}{
		"it is killed":                  {isKilled, model.UnfinishedDrain},
		"its successor has the same id": {restarts, model.UnfinishedDrain},
		"it reports its end":            {func(l *timeline) { l.exits("a", model.IntentGraceful) }, ""},
		"it was last heard without work": {func(l *timeline) {
			l.starts("a", func(hb *model.Heartbeat) { hb.HasInFlight = true })
			restarts(l)
		}, ""},
	} {
		for _, sendsPending := range []bool{false, true} {
			l := newTimeline(t)
			l.stopsPatiently(sendsPending)
			c.then(l)
			var details []string
			for _, set := range l.draft.WatchedRuns.Newest(model.DefaultGroup) {
				details = append(details, set.Run(0).Detail)
			}
			assert.Equal(t, []string{c.want}, details, "%s, with pending: %t", name, sendsPending)
		}
	}
}

func TestDescribeOutages_NamesTheExitCodeAndNotTheNetwork(t *testing.T) {
	t.Parallel()
	for name, lives := range map[string]time.Duration{"a loop": 5 * time.Second, "repeated stops": 2 * time.Minute} {
		l := newTimeline(t)
		for i := range 4 {
			l.starts("a", func(hb *model.Heartbeat) { hb.Incarnation = strconv.Itoa(i) }, "s")
			l.passes(lives)
			l.vanishes("a")
			l.announce(&model.Shutdown{
				Group: model.DefaultGroup, InstanceID: "a", Incarnation: strconv.Itoa(i),
				Intent: model.IntentHealthFailure, Finished: true, HasDrainTimeout: true,
				Metadata: []byte(`{"exit_code": 3, "stderr": "first\nbad row: a | b"}`),
			})
			l.passes(15 * time.Second)
		}
		l.starts("a", func(hb *model.Heartbeat) { hb.Incarnation = "last" }, "s")
		problems := health.OfGroup(&l.draft.State, l.now, model.DefaultGroup).Problems
		require.Len(t, problems, 1, name)
		assert.Contains(t, problems[0].Cause, "a exited with code 3 (last line: bad row: a | b)", name)
		assert.NotContains(t, problems[0].Advice, "network", name)
	}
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
