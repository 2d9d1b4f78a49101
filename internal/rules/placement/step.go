package placement

import (
	"cmp"
	"math"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A step is judged by its results and its due time. The worker keeps the schedule, and retries an error in place. The
// service stores its reports for the next owner, and reads them here:
//
//	a success                  ends a streak of failures: see streak.go
//	a due step without a sign  is stalled after StallLimit
//	an error with a late retry is stalled at once: see step_postponed.go
//	a step that delays a stop  counts as served until the deadline that its worker has announced: see alarm.go
//	results during a rollout   tell a bad version from an outage: see new_version.go

// These limits keep the numbers that a worker reports within the range of a time.Duration, and of the integers of every
// client language.
const (
	longestLength = 100 * 365 * 24 * time.Hour
	maxErrors     = 1 << 30
	maxSteps      = 1 << 48
)

func signedDuration(seconds float64) time.Duration {
	limit := longestLength.Seconds()
	return time.Duration(math.Round(min(max(seconds, -limit), limit) * float64(time.Second)))
}

func nonNegativeDuration(seconds float64) time.Duration { return max(signedDuration(seconds), 0) }

func timeAfterSeconds(now time.Time, seconds *float64) time.Time {
	if seconds == nil {
		return time.Time{}
	}
	return now.Add(signedDuration(*seconds)).UTC()
}

// recordStep adds a report to the checkpoint c, which replaces old.
func recordStep(d *state.Draft, x *state.Placement, old, c *state.Checkpoint, report *model.StepReport) {
	isNew := old == nil || old.SavedBy == "" && old.SteppedAt.IsZero()
	step := *cmp.Or(old.Step(), &state.Step{NotRunYet: isNew})
	if step.Token != c.Token {
		step.StepRun = state.StepRun{Token: c.Token}
	}
	step.Sequence = c.Sequence
	before := step.StepRun
	news := applyReport(&step, report, d.Now)
	if news.Succeeded > 0 {
		step.SucceededOn = x.Run.Version
	}
	c.StoredStep = &step
	d.StepResults = append(d.StepResults, state.StepResults{StepCounts: news, Group: x.Group})
	recordStepInRollout(d, x, old, c, news.Succeeded > 0)

	proves := x.FailureStatus().Unproved() && before.Succeeded == 0 && step.Succeeded > 0
	if proves || !step.StopBy.IsZero() || postponesRetry(&step, longestRetryAfter) {
		d.EnqueuePlacement(x.Name())
	}
	if x.ExtraStep != 0 && x.ExtraStep == uint64(max(report.ExtraStep, 0)) {
		done := *x
		done.ExtraStep = 0
		d.PutPlacement(x.Name(), &done)
	}
}

// applyReport copies a worker's report into the step's record. It returns the successes and failures that are new since
// the last report.
func applyReport(step *state.Step, report *model.StepReport, now time.Time) (news model.StepCounts) {
	step.Schedule = model.Schedule{
		Every: nonNegativeDuration(report.EverySeconds), DueAt: timeAfterSeconds(now, report.DueInSeconds),
		Errors: min(max(report.Errors, 0), maxErrors),
	}
	step.Timeout = nonNegativeDuration(report.TimeoutSeconds)
	step.StopBy = timeAfterSeconds(now, report.StopInSeconds)
	if succeeded := min(report.Succeeded, maxSteps); succeeded > step.Succeeded {
		news.Succeeded = succeeded - step.Succeeded
		step.Succeeded = succeeded
		step.SucceededAt = now.Add(-nonNegativeDuration(report.SuccessAgeSeconds)).UTC()
		step.Took = nonNegativeDuration(report.DurationSeconds)
		step.NotRunYet = false
		news.Seconds = float64(news.Succeeded) * step.Took.Seconds()
	}
	if failed := min(report.Failed, maxSteps); failed > step.Failed {
		news.Failed = failed - step.Failed
		step.Failed = failed
		step.Error = model.TruncateDetail(report.Error)
		step.ErrorAt = now.Add(-nonNegativeDuration(report.ErrorAgeSeconds)).UTC()
	}
	if report.CutBy != "" && step.CutBy == "" {
		news.Cut = 1
		step.CutBy = model.TruncateDetail(report.CutBy)
	}
	return news
}

// resetStep returns a step's record without its schedule, for use after an operator has replaced the checkpoint. The
// next step then runs immediately.
func resetStep(old *state.Step) *state.Step {
	if old == nil {
		return nil
	}
	step := *old
	step.Schedule = model.Schedule{Every: old.Every}
	step.ReshapedIn = 0
	return &step
}

// StallLimit returns how long a handler may show no progress before it counts as stalled, or 0 for no limit. step is
// nil for a handler that runs its own loop.
func (r Rules) StallLimit(s *state.State, group string, step *state.Step) time.Duration {
	stuckAfter := r.Settings(s, group).StuckAfter
	switch within := s.Workloads.Of(group).ReportWithin; {
	case within > 0:
		return within
	case step == nil || stuckAfter <= 0:
		return 0
	case step.Timeout > 0: // the worker should cancel the step at its timeout
		return step.Timeout + stuckAfter
	case step.Periodic():
		return max(stuckAfter, step.Every, 2*step.Took)
	}
	return 0
}

// maxStepWait is the longest that a rebalancing move waits for a running step to finish.
const maxStepWait = time.Hour

func (r Rules) stepWaitFor(s *state.State, x *state.Placement) time.Duration {
	if !x.Patient {
		return 0
	}
	step := cmp.Or(s.StepOfRun(x), &state.Step{})
	limit := cmp.Or(r.StallLimit(s, x.Group, step), maxStepWait)
	return min(max(limit, 2*step.Took), maxStepWait) // a long job may report more often than report_within
}

// canWaitForStep reports whether the stop that begins now can wait for the running step.
func (o *placementUpdate) canWaitForStep(end model.RunEnd) bool {
	return end == model.RunMoved && o.NextReason == state.ForBalance && o.d.StepOfRun(o.Placement).Periodic() &&
		o.d.Stalls.OnPeer(o.Group, o.Owner.ID, o.Subscription) == nil
}

// overrideMoveReason replaces the reason "moved" of a stop with a more urgent one, because for a mere move the worker
// lets a running step continue for long.
func (o *placementUpdate) overrideMoveReason(end model.RunEnd, detail string) {
	if o.Run.End == model.RunMoved {
		o.Run.End = ""
		o.Patient = false
		o.setRunEnd(end, detail)
	}
}

// dropExtraStep discards an operator's request for an extra step if the owner's client reports no results of its steps.
// The step would otherwise run unexpectedly under a later owner.
func (o *placementUpdate) dropExtraStep() {
	unreported := o.ExtraStep != 0 && o.Phase == model.PhaseServing && o.d.StepOfRun(o.Placement) == nil
	if unreported && !o.waitsUntil(o.Since.Add(failures.MinHealthyRun), housekeeping) {
		o.ExtraStep = 0
	}
}

// StepStopsBy returns when a stopping owner will cancel its running step, or zero.
func StepStopsBy(s *state.State, x *state.Placement) time.Time {
	if x.Phase != model.PhaseStopping || !x.StoppedBy.IsZero() {
		return time.Time{}
	}
	return cmp.Or(s.StepOfRun(x), &state.Step{}).StopBy
}

// hasSucceeded reports whether a step of the current run has succeeded.
func (o *placementUpdate) hasSucceeded() bool {
	step := o.d.StepOfRun(o.Placement)
	return step != nil && step.Succeeded > 0
}
