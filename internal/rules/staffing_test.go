package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// consumers starts four workers of one queue.
func (l *timeline) consumers(minWorkers int) {
	l.declare(func(w *model.Workload) {
		w.Shared = new(true)
		w.MinWorkers = &minWorkers
	})
	for _, id := range []string{"a", "b", "c", "d"} {
		l.starts(id, onVersion("v1"), "s")
	}
}

// restartsInTurn stops a worker every 25 seconds, just before the previous one's successor starts.
func (l *timeline) restartsInTurn(ids ...string) {
	var previous string
	for _, id := range ids {
		l.exits(id, model.IntentGraceful)
		if previous != "" {
			l.starts("new-"+previous, onVersion("v1"), "s")
		}
		previous = id
		l.passes(25 * time.Second)
	}
}

func TestUpdateStaffing_RaisesTheAlarmOfTooFewWorkers(t *testing.T) {
	t.Parallel()
	playTimelines(t, map[string]timelineCase{
		"enough are left": {func(l *timeline) {
			l.consumers(3)
			l.vanishes("a")
			l.passes(time.Minute)
		}, nil, "^fine"},
		"one after another is lost": {
			func(l *timeline) {
				l.consumers(3)
				for _, id := range []string{"a", "b", "c"} {
					l.exits(id, model.IntentGraceful)
					l.passes(time.Minute)
				}
			},
			[]string{"1m30s understaffed [b]", "2m0s understaffed [c b]"},
			"^degraded: 2 workers are missing: min_workers is 3, and the group has 1 at work",
		},
		"a worker without work does not count": {func(l *timeline) {
			l.consumers(4)
			l.exits("a", model.IntentGraceful)
			l.starts("e", onVersion("v1"))
			l.passes(time.Minute)
			l.starts("e", onVersion("v1"), "s")
		}, []string{"30s understaffed [a]", "1m0s understaffed_ended [a]"}, "^fine"},
		"a placed worker without work counts": {func(l *timeline) {
			l.declare(func(w *model.Workload) { w.MinWorkers = new(1) })
			l.join("a", "s{..}")
			l.wait(time.Minute)
		}, nil, "^fine"},
		"no worker ever starts": {func(l *timeline) {
			l.declare(func(w *model.Workload) { w.MinWorkers = new(1) })
			l.passes(time.Minute)
		}, []string{"30s understaffed []"}, "^down: 1 worker is missing"},
		"a slow rollout stops before its end": {func(l *timeline) {
			l.consumers(4)
			l.exits("a", model.IntentGraceful)
			for _, id := range []string{"b", "c"} {
				l.starts("new-"+id, onVersion("v2"), "s")
				l.exits(id, model.IntentGraceful)
				l.passes(90 * time.Second)
			}
			l.passes(time.Minute)
		}, []string{"3m30s understaffed [c]"}, "^degraded"},
		"all restart on the same version": {func(l *timeline) {
			l.consumers(4)
			l.restartsInTurn("a", "b", "c", "d")
			l.starts("new-d", onVersion("v1"), "s")
			l.passes(time.Minute)
		}, nil, "^fine"},
		"a restart stops before its end": {func(l *timeline) {
			l.consumers(4)
			l.restartsInTurn("a", "b", "c")
			l.passes(time.Minute)
		}, []string{"1m20s understaffed [c]"}, "^degraded"},
		"one is missing, and another keeps recycling itself": {func(l *timeline) {
			l.consumers(4)
			l.exits("a", model.IntentGraceful)
			for id := "b"; len(id) < 5; id += "b" {
				l.passes(10 * time.Second)
				l.exits(id, model.IntentGraceful)
				l.starts(id+"b", onVersion("v1"), "s")
			}
			l.passes(time.Minute)
		}, []string{"50s understaffed [bbbb]"}, "^degraded"},
		"two crash, and only one is replaced": {func(l *timeline) {
			l.consumers(4)
			l.exits("a", model.IntentHealthFailure)
			l.passes(5 * time.Second)
			l.exits("b", model.IntentHealthFailure)
			l.starts("e", onVersion("v1"), "s")
			l.passes(time.Minute)
		}, []string{"30s understaffed [b]"}, "^degraded"},
	})
}

func TestDismissalTime_AGroupWithoutWorkKeepsItsOrphans(t *testing.T) {
	t.Parallel()
	begin := func(l *timeline) {
		l.declare(func(w *model.Workload) { w.DismissAfter = alertAfter })
		l.starts("a", nil, "cache-a")
	}
	playTimelines(t, map[string]timelineCase{
		"the last worker stops": {func(l *timeline) {
			begin(l)
			l.exits("a", model.IntentGraceful)
			l.passes(10 * time.Minute)
		}, []string{"30s orphaned [cache-a]"}, "^down: .*`coordsvc workload set default min_workers=0`"},
		"it goes quiet, until another has work": {func(l *timeline) {
			begin(l)
			l.starts("a", nil)
			l.passes(2 * time.Minute)
			l.starts("b", nil, "cache-b")
			l.passes(time.Second)
		}, []string{"45s orphaned [cache-a]", "2m0s orphaned_ended [cache-a]"}, "^fine"},
		"the team follows the advice": {func(l *timeline) {
			begin(l)
			l.exits("a", model.IntentGraceful)
			l.passes(time.Minute)
			l.declare(func(w *model.Workload) { scalesToZero(w, alertAfter) })
		}, []string{"30s orphaned [cache-a]", "1m0s orphaned_ended [cache-a]"}, "^fine"},
		"an orphan is due in the gap of the next deploy": {func(l *timeline) {
			begin(l)
			l.exits("a", model.IntentGraceful)
			l.starts("b", nil, "cache-b")
			l.passes(25 * time.Second)
			l.exits("b", model.IntentGraceful)
			l.passes(20 * time.Second)
			l.starts("c", nil, "cache-c")
			l.passes(time.Minute)
		}, nil, "^fine"},
	})
}

func TestSilenceMatches_AWorkersSilenceCoversOnlyWhatItsLossCauses(t *testing.T) {
	t.Parallel()
	for name, begin := range map[string]func(*timeline){
		"declared": func(l *timeline) {
			l.declare(nil, "of-a", "of-b")
			l.starts("a", nil, "of-a")
			l.starts("b", nil, "of-b")
		},
		"placed": func(l *timeline) {
			l.declare(nil, "of-a", "of-b")
			for _, id := range []string{"a", "b"} {
				l.join(id, "of-"+id)
			}
			l.wait(timeout)
			l.obey("a", "b")
			l.alive = l.beating
		},
		"min_workers": func(l *timeline) { l.consumers(4) },
	} {
		for _, together := range []bool{false, true} {
			l := newTimeline(t)
			l.world = sending(t, map[string][]string{"e": {"subscription.*"}})
			l.draft.Open(l.now)
			l.draft.PutSilence(&state.Silence{ID: "s", InstanceID: "a", Until: start.Add(time.Hour)})
			l.draft.Close()
			begin(l)
			l.vanishes("a")
			if !together {
				l.passes(2 * time.Minute)
				assert.Len(t, l.pages(), 1, name)
				assert.Empty(t, l.due("e"), name)
			}
			l.vanishes("b")
			l.passes(2 * time.Minute)
			assert.Len(t, l.due("e"), 1, fmt.Sprint(name, l.pages()))
		}
	}
}
