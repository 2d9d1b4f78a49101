package model

import (
	"time"
)

// DefaultGroup is the group of a message that names none.
const DefaultGroup = "default"

// Reserved topics of eventsource-py's protocol; on RabbitMQ they are the routing keys.
const (
	TopicPrefix         = "__eventsource_coordination"
	TopicShutdown       = TopicPrefix + ".shutdown"
	TopicHeartbeat      = TopicPrefix + ".heartbeat"
	TopicWorkAssignment = TopicPrefix + ".work_assignment"
)

// PeerKey names a peer: ids are unique within a group.
type PeerKey struct {
	Group      string
	InstanceID string
}

// Intent says why an instance is leaving (eventsource-py's ShutdownIntent).
type Intent string

// The four intents, from least to most urgent.
const (
	IntentGraceful      Intent = "graceful"
	IntentMaintenance   Intent = "maintenance"
	IntentPreemption    Intent = "preemption"
	IntentHealthFailure Intent = "health_failure"
)

// Urgency orders intents: health_failure > preemption > maintenance > graceful; -1 for an unknown intent.
func (i Intent) Urgency() int {
	switch i {
	case IntentGraceful:
		return 0
	case IntentMaintenance:
		return 1
	case IntentPreemption:
		return 2
	case IntentHealthFailure:
		return 3
	}
	return -1
}

// Valid reports whether i is one of the four intents.
func (i Intent) Valid() bool { return i.Urgency() >= 0 }

// Heartbeat is eventsource-py's protocol's HeartbeatMessage with this service's additive keys.
type Heartbeat struct {
	Group      string
	InstanceID string
	// Timestamp is the sender's clock; it orders one peer's heartbeats and shows skew, and never decides
	// liveness. Zero: the sender gave none, the heartbeat is stamped on arrival.
	Timestamp time.Time
	// Subscriptions is what the peer serves, without duplicates, in the sender's order.
	Subscriptions []string
	// HasSubscriptions and HasInFlight tell a present key from a default: only present keys can end a drain early.
	HasSubscriptions bool
	InFlightCount    int64
	HasInFlight      bool
	// Pending is what the peer is starting or stopping. HasPending tells an empty list from an absent one.
	Pending    []string
	HasPending bool
	IsLeader   bool
	// LoadFactor is finite and ≥ 0.
	LoadFactor float64
	// Progress counts what the process has done, where HasProgress: a peer that sends none is told from one
	// that stands at 0.
	Progress    int64
	HasProgress bool
	// Incarnation is new for every process start; "" when the worker sends none.
	Incarnation string
	Labels      map[string]string
	// Transient marks one run of a job, which leaves no record and no events unless it fails.
	Transient bool
	// CanServe asks the service for work: names and ranges. It is nil for a worker that chooses its own.
	CanServe []string
	// Capacity is the most subscriptions that it takes; 0 is no limit. Cannot has its refusals, with reasons.
	Capacity int64
	Cannot   map[string]string
	// Prepared is nil unless the worker can prepare subscriptions. It names those that wait for their token.
	Prepared []string
	// Unproved names the running subscriptions whose first step is under way.
	Unproved []string
	// CrashCause says why the previous incarnation has ended, if the worker knows.
	CrashCause string
	// Saves are the checkpoints that no reply has confirmed. With Flush, their reply is not held.
	Saves []Save
	Flush bool
	// Follows is the revision of the newest list that it has applied.
	Follows int64
	// UnansweredSeconds is the time since it sent the last heartbeat that was answered. It is 0 if it does not say.
	UnansweredSeconds float64
	Work              map[string]Work
	// Loads has what each subscription costs, in the worker's own unit.
	Loads map[string]float64
	// OverBus is set by the service, if the heartbeat arrived on the message bus.
	OverBus bool
	// KeepsList is set by the service, if the sender of a held heartbeat does not need an unchanged list again.
	KeepsList bool
	// Typos has a warning for each ignored key that very likely means a known one.
	Typos []string
}

// Key is the peer the heartbeat belongs to.
func (h *Heartbeat) Key() PeerKey { return PeerKey{h.Group, h.InstanceID} }

// Shutdown is eventsource-py's protocol's ShutdownNotification with this service's additive keys.
type Shutdown struct {
	Group      string
	InstanceID string
	Intent     Intent
	// InitiatedAt and ExpectedCompletionAt are in the sender's clock. InitiatedAt zero: stamped on arrival.
	InitiatedAt          time.Time
	ExpectedCompletionAt time.Time
	// DrainTimeout, when HasDrainTimeout, counts from arrival and replaces ExpectedCompletionAt.
	DrainTimeout     time.Duration
	HasDrainTimeout  bool
	Subscriptions    []string
	HasSubscriptions bool
	// InFlightCount is what the newest heartbeat said, unless HasInFlight.
	InFlightCount int64
	HasInFlight   bool
	// Metadata is the sender's JSON object, kept as it came (raw JSON); nil means {}.
	Metadata    []byte
	Incarnation string
	// Finished: the process has stopped all its work.
	Finished bool
	// Transient is as in a Heartbeat.
	Transient bool
	// OnBehalf: the service made it from a cloud's notice, so the process may know nothing of it.
	OnBehalf bool
	// ReceivedAt is when another replica received it and passed it on, by which a repeat is known; zero where none did.
	ReceivedAt time.Time
	// Typos are as in a Heartbeat.
	Typos []string
	// Team has the groups that the sender may see.
	Team Team
}

// Key is the peer the notification belongs to.
func (n *Shutdown) Key() PeerKey { return PeerKey{n.Group, n.InstanceID} }

// Assignment is eventsource-py's protocol's WorkAssignment.
type Assignment struct {
	// ID is this service's; "" on a message from elsewhere.
	ID               string
	Group            string
	TargetInstanceID string
	Subscriptions    []string
	SourceInstanceID string
	AssignedAt       time.Time
	Priority         int64
	// List is set for a worker that sends can_serve on the bus. It is meant for the process TargetIncarnation.
	List              *ServeList
	TargetIncarnation string
}

// Entrance is the transport on which a message arrived.
type Transport string

// The entrances.
const (
	TransportHTTP Transport = "http"
	TransportBus  Transport = "bus"
)

// Status is one of eventsource-py's protocol's five.
type Status string

// The statuses of a peer.
const (
	StatusHealthy    Status = "healthy"
	StatusStale      Status = "stale"
	StatusDraining   Status = "draining"
	StatusTerminated Status = "terminated"
	StatusUnknown    Status = "unknown"
)

// CauseDropped is the cause of an orphan that a living peer stopped reporting, or claimed and never began. The other
// causes are statuses of the peer.
const CauseDropped Status = "dropped"

// Statuses lists them.
func Statuses() []Status {
	return []Status{StatusHealthy, StatusStale, StatusDraining, StatusTerminated, StatusUnknown}
}

// Outcome is the result of handling an accepted message.
type Outcome string

// Outcomes of heartbeats and shutdown notifications.
const (
	// OutcomeAccepted: it is the newest of its peer and counts in full.
	OutcomeAccepted Outcome = "accepted"
	// OutcomeIgnoredOlder: a heartbeat older than the newest one held; refreshes liveness, not content.
	OutcomeIgnoredOlder Outcome = "ignored_older"
	// OutcomeIgnoredStale: it belongs to the past (a superseded incarnation, a window long over, a message that
	// waited in a queue longer than the heartbeat timeout); recorded, changes nothing.
	OutcomeIgnoredStale Outcome = "ignored_stale"
	// OutcomeRejoined: the heartbeat closed a shutdown notification; the peer is back.
	OutcomeRejoined Outcome = "rejoined"
	// OutcomeRejected: a message out of range, or beyond a limit; it changed nothing. Only counted, never answered.
	OutcomeRejected Outcome = "rejected"
	// OutcomeMerged: a notification that joined a live drain.
	OutcomeMerged Outcome = "merged"
)
