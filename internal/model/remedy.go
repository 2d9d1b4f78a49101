package model

import "time"

// RemedyKind is what an operator can do about a subscription.
type RemedyKind string

// The remedies.
const (
	// RemedyPause stops a subscription, and turns its alarm off.
	RemedyPause RemedyKind = "pause"
	// RemedyResume ends a pause, a pin and any wait, and forgets the subscription's bad runs.
	RemedyResume RemedyKind = "resume"
	// RemedyRetry ends the wait after a failure or a crash. The bad runs still count.
	RemedyRetry RemedyKind = "retry"
	// RemedyRestart stops a subscription, and starts it on another worker if one has room.
	RemedyRestart RemedyKind = "restart"
	// RemedyRun adds one step, and leaves the schedule alone.
	RemedyRun RemedyKind = "run"
	// RemedyUnpin ends a pin, and changes nothing else.
	RemedyUnpin RemedyKind = "unpin"
	// RemedyForce stops waiting for an owner that does not stop.
	RemedyForce RemedyKind = "force-handover"
)

// Remedy is an operator's order. Only a pause has a Reason and a Length. With a Length of 0, it has no end.
type Remedy struct {
	Kind   RemedyKind
	Reason string
	Length time.Duration
	// InBulk is true if the operator has not named the subscriptions. A pause then keeps each longer one, and a
	// resume only ends pauses.
	InBulk bool
}

// CheckPatterns validates a list of names and ranges.
func (l Limits) CheckPatterns(pointer string, patterns []string) error {
	var wrong FieldErrors
	l.checkPatterns(&wrong, pointer, patterns)
	return wrong.Err()
}
