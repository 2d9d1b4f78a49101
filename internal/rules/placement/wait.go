package placement

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Every reason for which a subscription waits is recorded with a description, and if possible an end time, so that
// Explain can print it.

// UpcomingStep is something that will happen to a subscription. At is zero if it depends on an event, such as a
// worker's report.
type UpcomingStep struct {
	What string
	At   time.Time
}

// housekeeping is the description of an internal deadline, which Explain does not show.
const housekeeping = ""

// waitsUntil reports whether a deadline is in the future. If so, it schedules the next evaluation for that time. then
// describes what happens at the deadline.
func (o *placementUpdate) waitsUntil(deadline time.Time, then string) bool {
	if !o.d.Now.Before(deadline) {
		return false
	}
	if o.Due.IsZero() || deadline.Before(o.Due) {
		o.Due = deadline.UTC()
	}
	o.expects(deadline, then)
	return true
}

// expects adds an upcoming step to the explanation, without scheduling an evaluation. It is for steps that a heartbeat
// or a command triggers.
func (o *placementUpdate) expects(at time.Time, what string) {
	if o.next != nil && what != housekeeping {
		*o.next = append(*o.next, UpcomingStep{what, at.UTC()})
	}
}

// endWaits ends the subscription's expired waits: an operator's pause, a quarantine, and the waits for a retry or for
// the last owner's return.
func (o *placementUpdate) endWaits(events *eventBatch) {
	if o.Pause != nil && !o.Pause.Until.IsZero() && !o.waitsUntil(o.Pause.Until, "The pause ends.") {
		o.endPause()
		events.add(o.key(), model.EventSubscriptionResumed, "expired", "")
	}
	then := "It is retried."
	switch {
	case o.Pause != nil:
		then = housekeeping
	case o.Resting:
		then = "Its rest ends."
	case o.AwaitsReturn:
		then = "Another worker gets it, unless its last owner is back."
	}
	awaitsInVain := o.AwaitsReturn && o.peer(o.Last).Cordoned()
	if awaitsInVain || !o.NotBefore.IsZero() && !o.waitsUntil(o.NotBefore, then) {
		o.endBackoff()
		o.AwaitsReturn = false
	}
}
