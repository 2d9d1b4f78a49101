package placement

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Whatever holds a subscription back has its words, and if possible its end. Explain prints them.

// Step is something that will happen. At is zero if it waits for a change, such as a worker's report.
type UpcomingStep struct {
	What string
	At   time.Time
}

// housekeeping stands for the words of a deadline that changes nothing for users.
const housekeeping = ""

// waitsUntil reports whether a deadline is in the future. If so, it schedules the record's next evaluation for then.
// then says what happens at the deadline.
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

// expects is waitsUntil for a step that a heartbeat or a command brings.
func (o *placementUpdate) expects(at time.Time, what string) {
	if o.next != nil && what != housekeeping {
		*o.next = append(*o.next, UpcomingStep{what, at.UTC()})
	}
}

// endWaits ends the subscription's expired waits: an operator's pause, a rest, and the waits for a retry or a return.
func (o *placementUpdate) endWaits(events *eventBatch) {
	if o.Pause != nil && !o.Pause.Until.IsZero() && !o.waitsUntil(o.Pause.Until, "The pause ends.") {
		o.endPause()
		events.add(o.key(), model.EventSubscriptionResumed, "expired")
	}
	if o.Resting && o.NotBefore.IsZero() { // an older release made the sixth quarantine last until an operator ended it
		o.NotBefore = o.Since.Add(o.QuarantineLength())
	}
	then := "It is retried."
	switch {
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
