package model

import "time"

// RemedyKind is an action that an operator can take on a subscription, such as pausing or restarting it.
type RemedyKind string

// The remedies.
const (
	// RemedyPause stops a subscription, and turns its alarm off.
	RemedyPause RemedyKind = "pause"
	// RemedyResume ends a pause, a pin and any wait, and forgets the subscription's failed runs.
	RemedyResume RemedyKind = "resume"
	// RemedyRetry ends the backoff after a failure or a crash. The failed runs still count.
	RemedyRetry RemedyKind = "retry"
	// RemedyRestart stops a subscription, and starts it on another worker if one has room.
	RemedyRestart RemedyKind = "restart"
	// RemedyRun runs one extra step now, without changing the schedule.
	RemedyRun RemedyKind = "run"
	// RemedyUnpin ends a pin, and changes nothing else.
	RemedyUnpin RemedyKind = "unpin"
	// RemedyForce stops waiting for an owner that does not stop.
	RemedyForce RemedyKind = "force-handover"
)

// Remedy is an operator's action on subscriptions. Reason and Length apply only to a pause, and a Length of 0 pauses
// indefinitely.
type Remedy struct {
	Kind   RemedyKind
	Reason string
	Length time.Duration
	// InBulk is true if the operator has not named the subscriptions, as when acting on a whole group. A pause then
	// does not shorten an existing pause, and a resume only ends pauses.
	InBulk bool
}

// CheckPatterns validates a list of names and ranges.
func (l Limits) CheckPatterns(pointer string, patterns []string) error {
	var wrong FieldErrors
	l.checkPatterns(&wrong, pointer, patterns)
	return wrong.Err()
}
