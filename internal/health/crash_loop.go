package health

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// Crashes says how often a subscription's workers have crashed, as in "crashed 5 times in 4 min, last on task-7".
func Crashes(streak *state.CrashStreak) string {
	if streak.Count == 1 {
		return "crashed on " + streak.Last.ID
	}
	span := streak.Last.EndedAt.Sub(streak.Since)
	within := fmt.Sprintf("%.0f s", span.Seconds())
	if span >= 2*time.Minute {
		within = fmt.Sprintf("%.0f min", span.Minutes())
	}
	return fmt.Sprintf("crashed %d times in %s, last on %s", streak.Count, within, streak.Last.ID)
}

// addCrashLoops words the part of the orphans' alarm that is about crash loops. That work runs between its crashes, so
// it is not called orphaned.
func (t *Trouble) addCrashLoops(s *state.State, group string) {
	loops := s.Crashes.Loops(group)
	for _, first := range loops.First(1) {
		t.What = count(t.Count, "subscription") + " in a crash loop"
		if loops.Len < t.Count {
			t.What = count(t.Count, "subscription") + " orphaned or in a crash loop"
		}
		t.Cause = "the workers of " + first.Subscription + " " + Crashes(first)
	}
}
