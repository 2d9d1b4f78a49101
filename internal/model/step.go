package model

import (
	"time"
)

// StepReport has the statistics that a worker reports about a step handler. The counts are totals since the
// subscription was granted, so a newer report makes up for a lost one. openapi.yaml describes the fields.
type StepReport struct {
	EverySeconds      float64  `json:"every_seconds"`
	TimeoutSeconds    float64  `json:"timeout_seconds"`
	DueInSeconds      *float64 `json:"due_in_seconds"`
	Succeeded         int64    `json:"succeeded"`
	SuccessAgeSeconds float64  `json:"success_age_seconds"`
	DurationSeconds   float64  `json:"duration_seconds"`
	Failed            int64    `json:"failed"`
	Errors            int64    `json:"errors"`
	Error             string   `json:"error"`
	ErrorAgeSeconds   float64  `json:"error_age_seconds"`
	ExtraStep         int64    `json:"extra_step"`
	StopInSeconds     *float64 `json:"stop_in_seconds"`
	CutBy             string   `json:"cut_by"`
}

// Schedule is the timing of a step handler, which is passed on to the subscription's next owner.
type Schedule struct {
	// Every is the period, or 0.
	Every time.Duration `json:"every_ns,omitempty"`
	// DueAt is when the next step is due. It stays in the past until that step has succeeded. For a periodic step, zero
	// means that none has run yet.
	DueAt time.Time `json:"due_at,omitzero"`
	// Errors counts the steps that have failed in a row, on any worker.
	Errors int64 `json:"errors,omitempty"`
}

// StepCounts counts steps by their result. Seconds is the total duration of the successful ones.
type StepCounts struct {
	Succeeded, Failed, Cut int64
	Seconds                float64
}

// Add adds more to the counts.
func (c *StepCounts) Add(more StepCounts) {
	c.Succeeded += more.Succeeded
	c.Failed += more.Failed
	c.Cut += more.Cut
	c.Seconds += more.Seconds
}
