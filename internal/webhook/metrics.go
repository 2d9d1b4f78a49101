package webhook

import "time"

// The outcomes of attempts.
const (
	OutcomeSuccess = "success"
	// OutcomeStatus: an answer came, with a status that is no success.
	OutcomeStatus  = "bad_status"
	OutcomeTimeout = "timeout"
	// OutcomeRefused: the address may not be called.
	OutcomeRefused = "address_refused"
	// OutcomeError: no answer for any other reason.
	OutcomeError = "error"
	// OutcomeCut: ended by stopping; recorded as not made.
	OutcomeCut = "cut"
)

// Outcomes lists all of them.
func Outcomes() []string {
	return []string{OutcomeSuccess, OutcomeStatus, OutcomeTimeout, OutcomeRefused, OutcomeError, OutcomeCut}
}

// Metrics counts what happens. Its methods are called from many goroutines and must not block.
type Metrics interface {
	// Attempt: one request ended.
	Attempt(outcome string, took time.Duration)
	// FirstAttempt: the time from an event's timestamp to the start of a delivery's first attempt.
	FirstAttempt(delay time.Duration)
	Dropped(reason string, n int)
}

type noMetrics struct{}

func (noMetrics) Attempt(string, time.Duration) {}
func (noMetrics) FirstAttempt(time.Duration)    {}
func (noMetrics) Dropped(string, int)           {}
