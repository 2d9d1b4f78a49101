package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
)

// succession lets one process after another run s for the given times, and then starts one that stays.
func (l *timeline) succession(change func(n int, hb *model.Heartbeat), end func(id string), lives ...time.Duration) {
	for n := range len(lives) + 1 {
		id := fmt.Sprint("task-", n)
		l.starts(id, func(hb *model.Heartbeat) { change(n, hb) }, "s")
		if n < len(lives) {
			l.passes(lives[n])
			end(id)
		}
	}
}

func TestUpdateCrashes_RunsOfAnyLengthAddUp(t *testing.T) {
	t.Parallel()
	const minute = time.Minute
	alike := func(int, *model.Heartbeat) {}
	story := func(change func(int, *model.Heartbeat), fails bool, lives ...time.Duration) func(*timeline) {
		return func(l *timeline) {
			l.succession(change, func(id string) {
				if fails {
					l.exits(id, model.IntentHealthFailure)
				} else {
					l.vanishes(id)
				}
			}, lives...)
			l.passes(21 * minute)
		}
	}
	playTimelines(t, map[string]timelineCase{
		"the first run is left out": {
			story(alike, true, 30*minute, 2*minute, 2*minute),
			[]string{"34m0s orphaned [s]", "38m0s orphaned_ended [s]"},
			"^fine",
		},
		"announced failures at any age, with a limit on the doubling": {
			story(alike, true, 15*minute, 15*minute, 15*minute),
			[]string{"45m0s orphaned [s]", "1h5m0s orphaned_ended [s]"},
			"^fine",
		},
		"a run that lasts twice as long":         {story(alike, true, 2*minute, 2*minute, 4*minute, 2*minute), nil, "^fine"},
		"machines that vanish after ten minutes": {story(alike, false, 10*minute, 10*minute, 10*minute), nil, "^fine"},
		"deploys that kill": {
			story(func(n int, hb *model.Heartbeat) { onVersion(fmt.Sprint("v", n))(hb) }, false,
				70*time.Second, 70*time.Second, 70*time.Second, 70*time.Second), nil, "^fine",
		},
		"new ids without an incarnation": {
			story(func(_ int, hb *model.Heartbeat) { hb.Incarnation = "" }, false, 2*minute, 2*minute, 2*minute),
			[]string{"6m20s orphaned [s]", "10m0s orphaned_ended [s]"},
			"^fine",
		},
		"another version needs only a minute": {
			story(func(n int, hb *model.Heartbeat) { onVersion(fmt.Sprint("v", n/3))(hb) }, true,
				5*minute, 5*minute, 5*minute),
			[]string{"15m0s orphaned [s]", "16m0s orphaned_ended [s]"},
			"^fine",
		},
	})
}

func TestWhyNotComplete_AStreakThatIsNoLoopHoldsForAMinute(t *testing.T) {
	t.Parallel()
	l := newTimeline(t)
	l.succession(func(_ int, hb *model.Heartbeat) { onVersion("v1")(hb) },
		func(id string) { l.exits(id, model.IntentHealthFailure) }, 5*time.Minute)
	waitsFor := func() string {
		return deploys.WhyNotComplete(&l.draft.State, model.DefaultGroup, "v1", l.now, l.draft.LastHeard)
	}
	l.passes(55 * time.Second)
	assert.Contains(t, waitsFor(), "a worker to last for 1m0s")
	l.passes(10 * time.Second)
	assert.Empty(t, waitsFor())
	assert.Equal(t, 1, l.world.crashes())
}

func TestOfAlarm_GivesAdviceThatHidesNothing(t *testing.T) {
	t.Parallel()
	rivals := func(version string) func(*timeline) {
		return func(l *timeline) {
			l.starts("a", onVersion("v1"), "s")
			l.passes(time.Minute)
			l.starts("b", onVersion(version), "s")
			l.passes(time.Minute)
		}
	}
	playTimelines(t, map[string]timelineCase{
		"one orphan": {func(l *timeline) {
			l.starts("a", nil, "s")
			l.exits("a", model.IntentGraceful)
			l.passes(time.Minute)
			assert.NotContains(l.t, l.summary(), "dismiss_after")
		}, []string{"30s orphaned [s]"}, "--next-run-within.*`coordsvc orphans dismiss --group default s`"},
		"two versions": {rivals("v2"), []string{"1m20s conflict [s a b]"}, "Stop a, .*Recreate.$"},
		"one version":  {rivals("v1"), []string{"1m20s conflict [s a b]"}, "shared_subscriptions=true"},
	})
}

func TestHandoversSince_ReportsOnlyAnOverlapThatWasSeen(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		handOver func(*timeline)
		want     time.Duration
	}{
		"a surge": {func(l *timeline) {
			l.starts("b", onVersion("v2"), "s")
			l.passes(5 * time.Second)
			l.exits("a", model.IntentGraceful)
		}, 5 * time.Second},
		"a kill": {func(l *timeline) {
			l.vanishes("a")
			l.passes(time.Second)
			l.starts("b", onVersion("v2"), "s")
		}, 0},
		"an exit long before the drain's deadline": {func(l *timeline) {
			l.vanishes("a")
			l.leaves(time.Minute, "a", 30*time.Second)
			l.passes(time.Second)
			l.starts("b", onVersion("v2"), "s")
		}, 0},
	} {
		l := newTimeline(t)
		l.starts("a", onVersion("v1"), "s")
		l.passes(time.Minute)
		c.handOver(l)
		l.passes(2 * time.Minute)
		rollout := l.draft.WatchedRollouts.Newest(model.DefaultGroup)
		assert.NotEmpty(t, rollout.End, name)
		assert.Equal(t, c.want, rollout.LongestOverlap, name)
	}
}
