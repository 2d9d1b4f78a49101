package webhook

import "time"

// The outcomes of attempts.
const (
	OutcomeSuccess = "success"
	// OutcomeStatus means that the response's status was not 2xx.
	OutcomeStatus  = "bad_status"
	OutcomeTimeout = "timeout"
	// OutcomeRefused means that the receiver's address is not allowed.
	OutcomeRefused = "address_refused"
	// OutcomeError means that no response came, for any other reason.
	OutcomeError = "error"
	// OutcomeCut means that a stop has cancelled the attempt, which then does not count.
	OutcomeCut = "cut"
)

// Outcomes returns all outcomes.
func Outcomes() []string {
	return []string{OutcomeSuccess, OutcomeStatus, OutcomeTimeout, OutcomeRefused, OutcomeError, OutcomeCut}
}

// Metrics records the attempts. Its methods are called from many goroutines, and must not block.
type Metrics interface {
	// Attempt records a finished request.
	Attempt(outcome string, took time.Duration)
	// FirstAttempt records the time from an event to the start of its first attempt.
	FirstAttempt(delay time.Duration)
	Dropped(reason string, n int)
}

type noMetrics struct{}

func (noMetrics) Attempt(string, time.Duration) {}
func (noMetrics) FirstAttempt(time.Duration)    {}
func (noMetrics) Dropped(string, int)           {}
