package health

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// minLateness is the delay from which a step counts as late. It allows for the time that a result needs to reach the
// service, and for the usual variation in durations.
const minLateness = 5 * time.Second

// Lateness returns how far a periodic step is past its expected end, or 0 if it is not late. x may be nil.
func Lateness(s *state.State, now time.Time, x *state.Placement) time.Duration {
	if x == nil || x.Pause != nil {
		return 0
	}
	step := s.StepOf(x, now)
	from := step.LateFrom()
	if from.IsZero() {
		return 0
	}
	if n := len(x.PastPauses); n > 0 { // it was not due before its pause ended
		from = from.Add(max(x.PastPauses[n-1].To.Sub(step.DueAt), 0))
	}
	if now.Sub(from) < minLateness {
		return 0
	}
	return now.Sub(from)
}

// LateSteps describes a group's late steps. With over lateStepsRead of them, both figures are lower bounds.
type LateSteps struct {
	Count   int
	Longest time.Duration
}

// lateStepsRead limits the records that are read for LateSteps.
const lateStepsRead = 1000

// CountPrefix returns "at least " if Count is only a lower bound, and otherwise "".
func (l LateSteps) CountPrefix() string {
	if l.Count == lateStepsRead {
		return "at least "
	}
	return ""
}

func lateStepsOf(s *state.State, now time.Time, group string) (all LateSteps) {
	read := 0
	for name := range s.Checkpoints.LateBy(group, now.Add(-minLateness)) {
		if late := Lateness(s, now, s.Placements.Get(name)); late > 0 {
			all.Count++
			all.Longest = max(all.Longest, late)
		}
		read++
		if read == lateStepsRead {
			break
		}
	}
	return all
}
