package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Step has the schedule and the results of a subscription whose handler is a step. Each owner reports it at its start.
type Step struct {
	model.Schedule
	StepRun

	// Timeout is when the worker cancels a step, or 0.
	Timeout time.Duration `json:"timeout_ns,omitempty"`
	// NotRunYet is true until the first step succeeds. It is false if a worker saves checkpoints without reporting its
	// steps.
	NotRunYet bool `json:"not_run_yet,omitempty"`
	// SucceededAt is the end of the last successful step, Took its duration, and SucceededOn its worker's version.
	SucceededAt time.Time     `json:"succeeded_at,omitzero"`
	Took        time.Duration `json:"took_ns,omitempty"`
	SucceededOn string        `json:"succeeded_on,omitempty"`
	// Error is the error of the last failed step, even if later steps have succeeded.
	Error   string    `json:"error,omitempty"`
	ErrorAt time.Time `json:"error_at,omitzero"`
	// ReshapedIn is the number of the rollout whose new version changed the checkpoint's JSON structure, or 0.
	ReshapedIn uint64 `json:"reshaped_in,omitempty"`
}

// StepRun has the fields of a Step that are reset for each new owner.
type StepRun struct {
	// Token and Sequence identify the save that carried the newest report.
	Token     uint64 `json:"token"`
	Sequence  int64  `json:"sequence,omitempty"`
	Succeeded int64  `json:"succeeded,omitempty"`
	Failed    int64  `json:"failed,omitempty"`
	// StopBy is when the worker will cancel a step that is delaying its stop. After that, CutBy names the setting that
	// imposed the limit.
	StopBy time.Time `json:"stop_by,omitzero"`
	CutBy  string    `json:"cut_by,omitempty"`
}

// Step returns the reported state of the step handler, or nil. The receiver may be nil.
func (c *Checkpoint) Step() *Step {
	if c == nil {
		return nil
	}
	return c.StoredStep
}

// StepOfRun returns the state of a subscription's step handler if its current owner, or its last one if it has none,
// has reported it, or nil. x may be nil.
func (s *State) StepOfRun(x *Placement) *Step {
	if x == nil || s.Checkpoints.Len() == 0 {
		return nil
	}
	if step := s.Checkpoints.Get(x.Name()).Step(); step != nil && step.Token == x.Token {
		return step
	}
	return nil
}

// StepOf is like StepOfRun, but during a handover it returns the previous owner's report. If the new owner serves for a
// while without reporting, its handler is not a step, and the result is nil.
func (s *State) StepOf(x *Placement, now time.Time) *Step {
	if x.Phase == model.PhaseServing && now.Sub(x.Since) >= failures.MinHealthyRun {
		return s.StepOfRun(x)
	}
	return s.Checkpoints.Get(x.Name()).Step()
}

// Periodic reports whether the step runs at a fixed interval. The receiver may be nil.
func (s *Step) Periodic() bool { return s != nil && s.Every > 0 }

// IsDueImplausiblyLate reports whether the next step is over a year away, which its period does not explain. Its
// handler has probably passed a timestamp as a delay. It is false for nil.
func (s *Step) IsDueImplausiblyLate(now time.Time) bool {
	const year = 366 * 24 * time.Hour
	return s != nil && s.DueAt.Sub(now) > max(year, s.Every+s.Every/2)
}

// LateFrom returns when the due step should have ended, or zero.
func (s *Step) LateFrom() time.Time {
	if !s.Periodic() || s.DueAt.IsZero() {
		return time.Time{}
	}
	if s.SucceededAt.IsZero() { // its duration is unknown, so allow a whole period
		return s.DueAt.Add(s.Every)
	}
	return s.DueAt.Add(s.Took)
}

func (c *Checkpoint) latenessKeys(keys *table.Keys) {
	if from := c.Step().LateFrom(); !from.IsZero() {
		keys.Add(c.Group, descending(unixNano(from)))
	}
}

// LateBy yields the names of a group's steps that should have ended by a time, the least late first.
func (t *Checkpoints) LateBy(group string, at time.Time) iter.Seq[string] {
	return func(yield func(string) bool) {
		for key := range t.Span(t.byLateness, group).From(descending(unixNano(at))) {
			if _, c := t.ReadSortKey(key); !yield(Name(group, c.Subscription)) {
				return
			}
		}
	}
}

// StepResults has the steps that one report has added, for the metrics.
type StepResults struct {
	model.StepCounts

	Group string
}
