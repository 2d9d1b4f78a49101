package model

import (
	"time"
)

// StepReport is what a worker sends about a step. Its counts cover one grant, so a newer report replaces a lost one.
// openapi.yaml describes the fields.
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

// Schedule is what the next owner of a step must know.
type Schedule struct {
	// Every is the period, or 0.
	Every time.Duration `json:"every_ns,omitempty"`
	// DueAt stays in the past until that step has succeeded. With a period, zero means that the next step is a first
	// one.
	DueAt time.Time `json:"due_at,omitzero"`
	// Errors counts the steps that have failed in a row, on any worker.
	Errors int64 `json:"errors,omitempty"`
}

// StepCounts are the results of steps. Seconds is the time that the successful ones took.
type StepCounts struct {
	Succeeded, Failed, Cut int64
	Seconds                float64
}

// Add adds other results.
func (c *StepCounts) Add(more StepCounts) {
	c.Succeeded += more.Succeeded
	c.Failed += more.Failed
	c.Cut += more.Cut
	c.Seconds += more.Seconds
}
