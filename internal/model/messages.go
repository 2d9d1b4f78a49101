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

// Heartbeat is a worker's heartbeat. It is eventsource-py's HeartbeatMessage, extended by this service's optional
// fields.
type Heartbeat struct {
	Group      string
	InstanceID string
	// Timestamp is the time by the sender's clock. It orders one peer's heartbeats and shows clock skew, but never
	// decides whether the peer is alive. If it is zero, the time of arrival is used.
	Timestamp time.Time
	// Subscriptions is what the peer serves, without duplicates, in the sender's order.
	Subscriptions []string
	// HasSubscriptions and HasInFlight say whether the message had those fields. Only an explicit empty value can end a
	// drain early.
	HasSubscriptions bool
	InFlightCount    int64
	HasInFlight      bool
	// Pending lists the subscriptions that the peer is starting or stopping. HasPending distinguishes an empty list
	// from an absent one.
	Pending    []string
	HasPending bool
	IsLeader   bool
	// LoadFactor is finite and ≥ 0.
	LoadFactor float64
	// Progress is a counter of completed work. HasProgress distinguishes a counter of 0 from an absent one.
	Progress    int64
	HasProgress bool
	// Messages has the totals since the process began, or is nil.
	Messages *MessageCounts
	// Incarnation is new for every process start; "" when the worker sends none.
	Incarnation string
	Labels      map[string]string
	// Transient marks a short-lived process, such as one run of a cron job. It leaves no record and no events unless it
	// fails.
	Transient bool
	// NextRunWithin is as in a Shutdown. It says that the process is a run of a job before that run has ended.
	NextRunWithin time.Duration
	// Replacement marks a process that stands in for a lost worker.
	Replacement bool
	// CanServe lists the names and ranges that the worker is able to run, and asks the service to assign work. It is
	// nil for a watched worker.
	CanServe []string
	// Capacity is the maximum number of subscriptions that the worker takes, or 0 for no limit. Cannot maps the
	// subscriptions that it refuses to the reasons.
	Capacity int64
	Cannot   map[string]string
	// Prepared lists the subscriptions that the worker has preloaded, and that wait for their fencing token. It is nil
	// if the worker does not support preloading.
	Prepared []string
	// Unproved lists the running subscriptions whose first step on this worker was due at the start, or follows errors,
	// and has not succeeded yet.
	Unproved []string
	// CrashCause says why the previous incarnation has ended, if the worker knows.
	CrashCause string
	// Saves has the checkpoints that the service has not acknowledged yet. Flush asks for an immediate reply instead of
	// a long poll.
	Saves []Save
	Flush bool
	// Follows is the revision of the newest subscription list that the worker has applied.
	Follows int64
	// UnansweredSeconds is the time since the worker sent its last heartbeat that got a reply, or 0 if it does not
	// report that.
	UnansweredSeconds float64
	Work              map[string]Work
	// Loads has what each subscription costs, in the worker's own unit.
	Loads map[string]float64
	// OverBus is set by the service, if the heartbeat arrived on the message bus.
	OverBus bool
	// KeepsList is set by the service if the long-polling sender remembers its subscription list, so that the reply can
	// omit an unchanged one.
	KeepsList bool
	// Typos has a warning for each ignored key that very likely means a known one.
	Typos []string
}

// Key is the peer the heartbeat belongs to.
func (h *Heartbeat) Key() PeerKey { return PeerKey{h.Group, h.InstanceID} }

// Shutdown is a worker's shutdown notification. It is eventsource-py's ShutdownNotification, extended by this service's
// optional fields.
type Shutdown struct {
	Group      string
	InstanceID string
	Intent     Intent
	// InitiatedAt and ExpectedCompletionAt are times by the sender's clock. If InitiatedAt is zero, the time of arrival
	// is used.
	InitiatedAt          time.Time
	ExpectedCompletionAt time.Time
	// DrainTimeout, when HasDrainTimeout, counts from arrival and replaces ExpectedCompletionAt.
	DrainTimeout     time.Duration
	HasDrainTimeout  bool
	Subscriptions    []string
	HasSubscriptions bool
	// InFlightCount is valid if HasInFlight is true. Otherwise the count from the newest heartbeat applies.
	InFlightCount int64
	HasInFlight   bool
	// Metadata is the sender's JSON object, kept as it came (raw JSON); nil means {}.
	Metadata    []byte
	Incarnation string
	// Finished is true if the process has stopped all its work.
	Finished bool
	// Transient is as in a Heartbeat.
	Transient bool
	// NextRunWithin is set in the last notification of a job's run. It is how soon the next run must begin.
	NextRunWithin time.Duration
	// BeganAgo and StoppedAgo say when that run began, and when it ended or was asked to stop. They are 0 if unknown.
	BeganAgo, StoppedAgo time.Duration
	// GroupOmitted is true if Group is the default only because an HTTP request named none.
	GroupOmitted bool
	// OnBehalf is true if the service created the notification from a cloud provider's termination notice. The process
	// itself may not know about it.
	OnBehalf bool
	// ReceivedAt is when another replica received the notification, if that replica forwarded it. It identifies a
	// repeated forward.
	ReceivedAt time.Time
	// Typos are as in a Heartbeat.
	Typos []string
	// Team has the groups that the sender may see.
	Team Team
}

// Key is the peer the notification belongs to.
func (n *Shutdown) Key() PeerKey { return PeerKey{n.Group, n.InstanceID} }

// Assignment asks a worker to take over subscriptions. It is eventsource-py's WorkAssignment.
type Assignment struct {
	// ID is generated by this service. It is "" in an assignment that someone else published.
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

// Transport says whether a message arrived over HTTP or on the bus.
type Transport string

// The transports.
const (
	TransportHTTP Transport = "http"
	TransportBus  Transport = "bus"
)

// Status is the status of a peer. The five values come from eventsource-py's protocol.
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

// Statuses lists all peer statuses.
func Statuses() []Status {
	return []Status{StatusHealthy, StatusStale, StatusDraining, StatusTerminated, StatusUnknown}
}

// Outcome is the result of handling an accepted message.
type Outcome string

// Outcomes of heartbeats and shutdown notifications.
const (
	// OutcomeAccepted means that the message is the peer's newest, and was applied.
	OutcomeAccepted Outcome = "accepted"
	// OutcomeIgnoredOlder means that a newer heartbeat has already arrived. The message shows that the peer is alive,
	// but its content is ignored.
	OutcomeIgnoredOlder Outcome = "ignored_older"
	// OutcomeIgnoredStale means that the message is outdated, and changes nothing. It came from a replaced process,
	// describes a drain that ended long ago, or waited in a queue for longer than the heartbeat timeout.
	OutcomeIgnoredStale Outcome = "ignored_stale"
	// OutcomeRejoined means that the heartbeat cancelled the peer's shutdown.
	OutcomeRejoined Outcome = "rejoined"
	// OutcomeRejected means that the message was invalid or exceeded a limit. It appears only in metrics, never in a
	// reply.
	OutcomeRejected Outcome = "rejected"
	// OutcomeMerged means that the notification was merged into a drain that is under way.
	OutcomeMerged Outcome = "merged"
)
