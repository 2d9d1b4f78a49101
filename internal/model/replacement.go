package model

import "time"

// ReplacementOutcome tells a replacement what to do.
type ReplacementOutcome string

// The outcomes of a replacement's request.
const (
	ReplacementStarts    ReplacementOutcome = "start"
	ReplacementWaits     ReplacementOutcome = "wait"
	ReplacementNotNeeded ReplacementOutcome = "exit"
)

// ReplacementDecision is the response to a replacement's request.
type ReplacementDecision struct {
	Outcome ReplacementOutcome
	// Subscriptions has those that the replacement starts. Detail says why it does not start.
	Subscriptions []string
	Detail        string
	// StartWithin is the workload's setting, for which a replacement retries while it cannot reach the service.
	StartWithin time.Duration
}

// HandBackInterval is the heartbeat interval of a replacement, and of a worker that waits for one to stop.
const HandBackInterval = 500 * time.Millisecond

// CheckReplacement validates a replacement's request, and returns all invalid fields in one *InvalidError.
func (l Limits) CheckReplacement(k PeerKey, subscriptions []string) error {
	var wrong FieldErrors
	l.checkID(&wrong, "/instance_id", k.InstanceID)
	l.checkID(&wrong, "/group", k.Group)
	l.checkSubscriptions(&wrong, subscriptions)
	if len(subscriptions) == 0 {
		wrong.Add("/subscriptions", "is empty; give the names in the event's uncovered")
	}
	return wrong.Err()
}
