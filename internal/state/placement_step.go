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
	// NotRunYet is true until the first success, unless a worker has saved without reporting its results.
	NotRunYet bool `json:"not_run_yet,omitempty"`
	// SucceededAt is the end of the last successful step, Took its duration, and SucceededOn its worker's version.
	SucceededAt time.Time     `json:"succeeded_at,omitzero"`
	Took        time.Duration `json:"took_ns,omitempty"`
	SucceededOn string        `json:"succeeded_on,omitempty"`
	// Error is that of the last failed step, however long ago.
	Error   string    `json:"error,omitempty"`
	ErrorAt time.Time `json:"error_at,omitzero"`
	// ReshapedIn is the number of the rollout whose new version has changed the form of the value, or 0.
	ReshapedIn uint64 `json:"reshaped_in,omitempty"`
}

// StepRun is the part of a Step that begins anew with each grant.
type StepRun struct {
	// Token and Sequence are those of the save that has brought the newest report.
	Token     uint64 `json:"token"`
	Sequence  int64  `json:"sequence,omitempty"`
	Succeeded int64  `json:"succeeded,omitempty"`
	Failed    int64  `json:"failed,omitempty"`
	// StopBy is when the worker will cut the step that delays its stop. CutBy names the setting, once it has.
	StopBy time.Time `json:"stop_by,omitzero"`
	CutBy  string    `json:"cut_by,omitempty"`
}

// Step returns the record of the step, or nil. A released leader stores newer saves beside an unchanged StoredStep.
func (c *Checkpoint) Step() *Step {
	if c == nil || c.StoredStep == nil || c.StoredStep.Token != c.Token || c.StoredStep.Sequence != c.Sequence {
		return nil
	}
	return c.StoredStep
}

// StepOfRun returns a subscription's step if its newest owner has reported it, or nil. x may be nil.
func (s *State) StepOfRun(x *Placement) *Step {
	if x == nil || s.Checkpoints.Len() == 0 {
		return nil
	}
	if step := s.Checkpoints.Get(x.Name()).Step(); step != nil && step.Token == x.Token {
		return step
	}
	return nil
}

// StepOf is StepOfRun, but also spans a handover. An owner that serves without a report has another kind of handler.
func (s *State) StepOf(x *Placement, now time.Time) *Step {
	if x.Phase == model.PhaseServing && now.Sub(x.Since) >= failures.MinHealthyRun {
		return s.StepOfRun(x)
	}
	return s.Checkpoints.Get(x.Name()).Step()
}

// Periodic is false for nil.
func (s *Step) Periodic() bool { return s != nil && s.Every > 0 }

// Oversleeps reports whether the next step is over a year away, which its period does not explain. Its handler has
// probably passed a timestamp as a delay. It is false for nil.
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

// StepResults are the news of one report, for the metrics.
type StepResults struct {
	model.StepCounts

	Group string
}
