package health

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// These causes are worded so that they fit one subscription as well as many.
const (
	drains   = "the owner is draining"
	crashes  = "the workers keep crashing"
	noReason = "the handler failed without a reason"
)

func causeOf(s *state.State, x *state.Placement, status *Status) string {
	switch obstacle := status.Obstacle; {
	case status.StopsLate:
		return "the owner was told to stop, and has not"
	case x.Failed() && (obstacle == "failing" || obstacle == "failed" || obstacle == "stopping"):
		return cmp.Or(x.Failure, noReason)
	case !placement.StepStopsBy(s, x).IsZero():
		return "the owner finishes the running step"
	case status.State == Stopping:
		return "the owner is stopping"
	case obstacle == "no_room" && s.Peers.TotalCapacity(x.Group) > 0 &&
		s.Placements.Owned(x.Group) >= s.Peers.TotalCapacity(x.Group):
		return "all workers are full, at their capacity or at the service's --max-subscriptions"
	}
	cause := causeOfObstacle(status.Obstacle)
	if held := loadBeforeOverload(s, x); held > 0 && cause == crashes {
		return fmt.Sprintf(
			"%s; if they are overloaded, set their capacity to the %d subscriptions that each ran before", crashes, held)
	}
	return cause
}

// loadBeforeOverload returns how many subscriptions a worker could run before the crashes began, if overload is their
// likely cause, and otherwise 0. That is the case if different workers have crashed, one of them under more load than
// before, and no single subscription or version stands out.
func loadBeforeOverload(s *state.State, x *state.Placement) int {
	last := x.LastOfStreak()
	if last == nil || last.Failed || x.VersionFailures != nil {
		return 0
	}
	// Under overload, the search for a culprit also ends with one suspect, but the other subscriptions then stay down
	// too.
	singledOut := last.Suspects == 1 || last.Suspects == failures.Bystander
	if singledOut && s.Placements.CountIn(x.Group, state.Unserved) <= 1 {
		return 0
	}
	elsewhere := func(run failures.BadRun) bool { return !run.Failed && run.ID != last.ID }
	overloaded := func(run failures.BadRun) bool {
		return s.Placements.CrashedWith(x.Group, run.Process) > last.HeldBefore
	}
	if slices.ContainsFunc(x.BadRuns, elsewhere) && slices.ContainsFunc(x.StreakRuns(), overloaded) {
		return last.HeldBefore
	}
	return 0
}

func causeOfObstacle(obstacle string) string {
	switch obstacle {
	case "no_worker":
		return "no healthy worker offers this work"
	case "no_room":
		return "the workers that offer this work are full, stuck or cordoned, or refuse it"
	case "gathering":
		return "placement waits a few seconds for more workers"
	case "starting":
		return "the start has not finished"
	case "awaiting_return":
		return "the last owner is expected back"
	case "claimed":
		return "a worker has claimed this work, and has not started"
	case "failed":
		return "the next try is not due yet"
	}
	return crashes
}

func causeOfStall(s *state.State, stall *state.Stall) string {
	step := s.Checkpoints.LookUp(stall.Group, stall.Subscription).Step()
	switch {
	case stall.Reason == state.StallFailing:
		return "most messages fail"
	case stall.Reason == state.StallBehind:
		return "the lag has stayed above max_behind, which is " + spelling.Age(s.Workloads.Of(stall.Group).MaxBehind)
	case stall.Postponed && step != nil:
		return "the step failed, and next_in has put off its retry (`workload run` retries now): " + step.Error
	case stall.Reports == 0:
		return "there is a backlog, and the position does not move"
	case step != nil:
		return "the step hangs, or does not get its turn"
	}
	return "the handler has stopped reporting"
}

// BadRunOn returns a subscription's newest bad run on a version.
func BadRunOn(s *state.State, k model.SubscriptionKey, version string) (_ state.Run, found bool) {
	for run := range s.Runs.Newest(k.Group, k.Subscription) {
		if run.End.Bad() && run.Version == version {
			return run, true
		}
	}
	return state.Run{}, false
}

func causeOfRun(run *state.Run) string {
	if run.End == model.RunCrashed {
		return crashes
	}
	return cmp.Or(run.Detail, noReason)
}
