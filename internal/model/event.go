package model

import (
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// EventType identifies the kind of an event. Types may be added, but never removed.
type EventType string

// The event types. There is none per heartbeat, on purpose.
const (
	EventPeerJoined     EventType = "peer.joined"
	EventPeerDraining   EventType = "peer.draining"
	EventPeerTerminated EventType = "peer.terminated"
	EventPeerStale      EventType = "peer.stale"
	EventPeerRecovered  EventType = "peer.recovered"
	EventPeerRejoined   EventType = "peer.rejoined"
	EventPeerRemoved    EventType = "peer.removed"
	EventPeerIDConflict EventType = "peer.id_conflict"

	// EventPeerStuck means that work was in flight without progress for the group's stuck_after. EventPeerStuckEnded
	// follows when there is progress again, the work ends, or the peer leaves.
	EventPeerStuck      EventType = "peer.stuck"
	EventPeerStuckEnded EventType = "peer.stuck_ended"
	// EventPeerFlapping means that the peer has repeatedly turned stale and recovered. Its orphans are reported with a
	// delay until EventPeerFlappingEnded.
	EventPeerFlapping      EventType = "peer.flapping"
	EventPeerFlappingEnded EventType = "peer.flapping_ended"

	// EventPeerDrainRequested means that an operator asked the peer to drain. EventPeerDrainRequestEnded means that the
	// request was withdrawn, or expired. If the peer follows it, peer.draining is emitted instead.
	EventPeerDrainRequested    EventType = "peer.drain_requested"
	EventPeerDrainRequestEnded EventType = "peer.drain_request_ended"

	EventOrphanDetected  EventType = "orphan.detected"
	EventOrphanEscalated EventType = "orphan.escalated"
	EventOrphanClaimed   EventType = "orphan.claimed"
	EventOrphanResolved  EventType = "orphan.resolved"

	EventSubscriptionConflict         EventType = "subscription.conflict"
	EventSubscriptionConflictResolved EventType = "subscription.conflict_resolved"
	EventSubscriptionUnserved         EventType = "subscription.unserved"
	EventSubscriptionServed           EventType = "subscription.served"
	EventSubscriptionStalled          EventType = "subscription.stalled"
	EventSubscriptionStallEnded       EventType = "subscription.stall_ended"
	EventSubscriptionPaused           EventType = "subscription.paused"
	EventSubscriptionResumed          EventType = "subscription.resumed"

	// The alarms of peers and of rollouts are in the family "subscription", which webhooks for people get by default.
	EventSubscriptionOrphaned          EventType = "subscription.orphaned"
	EventSubscriptionOrphanedEnded     EventType = "subscription.orphaned_ended"
	EventSubscriptionOverdue           EventType = "subscription.overdue"
	EventSubscriptionOverdueEnded      EventType = "subscription.overdue_ended"
	EventSubscriptionStuck             EventType = "subscription.stuck"
	EventSubscriptionStuckEnded        EventType = "subscription.stuck_ended"
	EventSubscriptionUnderstaffed      EventType = "subscription.understaffed"
	EventSubscriptionUnderstaffedEnded EventType = "subscription.understaffed_ended"
	EventRolloutFailing                EventType = "subscription.rollout_failing"
	EventRolloutFailingEnded           EventType = "subscription.rollout_failing_ended"

	// EventSubscriptionRewound means that a checkpoint has gone back to an older value. EventSubscriptionUnsaved means
	// that a limit keeps a checkpoint from being stored.
	EventSubscriptionRewound      EventType = "subscription.rewound"
	EventSubscriptionRewoundEnded EventType = "subscription.rewound_ended"
	EventSubscriptionUnsaved      EventType = "subscription.unsaved"
	EventSubscriptionUnsavedEnded EventType = "subscription.unsaved_ended"

	// EventRolloutJudged means that a rollout has become complete, failing or abandoned.
	EventRolloutJudged EventType = "rollout.judged"

	// EventRunFailed reports the failed and crashed runs of one worker.
	EventRunFailed EventType = "run.failed"

	EventAssignmentCreated      EventType = "assignment.created"
	EventAssignmentDelivered    EventType = "assignment.delivered"
	EventAssignmentAcknowledged EventType = "assignment.acknowledged"
	EventAssignmentExpired      EventType = "assignment.expired"

	EventGroupMassStaleness      EventType = "group.mass_staleness"
	EventGroupMassStalenessEnded EventType = "group.mass_staleness_ended"

	EventLeaderChanged EventType = "leader.changed"
	// EventStoreRolledBack means that the database has lost changes that it had acknowledged.
	EventStoreRolledBack EventType = "store.rolled_back"
	// EventStoreFilling means that the store is close to its size limit.
	EventStoreFilling      EventType = "store.filling"
	EventStoreFillingEnded EventType = "store.filling_ended"
	// EventBusUnavailable means that an outage of the message bus has suspended crash detection.
	EventBusUnavailable      EventType = "bus.unavailable"
	EventBusUnavailableEnded EventType = "bus.unavailable_ended"
	// EventDetectionSuspended means that crash detection has been suspended for a minute, for a cause other than the
	// bus.
	EventDetectionSuspended      EventType = "detection.suspended"
	EventDetectionSuspendedEnded EventType = "detection.suspended_ended"

	// EventWebhookBroken means that a webhook that notifies people, such as a chat's, cannot deliver alarms, or that
	// the service no longer calls a team's webhook.
	EventWebhookBroken      EventType = "webhook.broken"
	EventWebhookBrokenEnded EventType = "webhook.broken_ended"
	// EventWebhookDisabled means that the service has disabled an endpoint, after a 410 response or five days of
	// failures.
	EventWebhookDisabled EventType = "webhook.disabled"
	// EventWebhookTest is sent by a test send only; it is never in the journal.
	EventWebhookTest EventType = "webhook.test"
)

// Event is a notification about a change. It has the same form in the API, the event stream, the dashboard, webhooks
// and the log. Its ID is unique, and stays the same when the event is delivered again.
type Event struct {
	ID        string    `json:"id"`
	Type      EventType `json:"type"`
	Timestamp time.Time `json:"timestamp"`
	Data      EventData `json:"data"`
	// Traceparent is the trace of the request or message that led to the event (W3C Trace Context), where
	// one is recorded.
	Traceparent string `json:"traceparent,omitempty"`
}

// EventData has the fields of all event types. Each type sets only some of them. Fields may be added, but never
// removed.
type EventData struct {
	Group string `json:"group,omitempty"`
	// InstanceID is the peer the event is about; for orphan.* always the peer that left.
	InstanceID string `json:"instance_id,omitempty"`
	// Epoch is the term of the leader that raised the event.
	Epoch uint64 `json:"epoch"`
	// By names the token of the operator or admin whose request emitted the event.
	By string `json:"by,omitempty"`
	// Incident is the id of the incident, in an event that raises or ends an alarm.
	Incident string `json:"incident,omitempty"`

	Status         Status `json:"status,omitempty"`
	PreviousStatus Status `json:"previous_status,omitempty"`
	Incarnation    string `json:"incarnation,omitempty"`

	// Cause is draining, terminated or stale.
	Cause  Status `json:"cause,omitempty"`
	Intent Intent `json:"intent,omitempty"`
	// HandsBack is true if the worker is a replacement, and stops for an ordinary worker.
	HandsBack bool `json:"hands_back,omitempty"`
	// Subscriptions lists all subscriptions that the event is about, and Uncovered those that no other healthy peer
	// runs.
	Subscriptions []string `json:"subscriptions,omitempty"`
	Uncovered     []string `json:"uncovered,omitempty"`
	// CoveredBy maps a subscription to the healthy peers that report it.
	CoveredBy map[string][]string `json:"covered_by,omitempty"`
	// Deadline is the end of the drain window, in the service's clock.
	Deadline      *time.Time      `json:"deadline,omitempty"`
	LastSeen      *time.Time      `json:"last_seen,omitempty"`
	InFlightCount *int64          `json:"in_flight_count,omitempty"`
	Metadata      json.RawMessage `json:"metadata,omitempty"`
	OrphanIDs     []string        `json:"orphan_ids,omitempty"`
	// Repeat numbers the repeats of an orphan.detected whose orphans nobody has taken. It is 0 in the first event.
	Repeat int `json:"repeat,omitempty"`
	// Claimant and Resolution are set in orphan.claimed and orphan.resolved.
	Claimant     string     `json:"claimant,omitempty"`
	Resolution   Resolution `json:"resolution,omitempty"`
	ClaimID      string     `json:"claim_id,omitempty"`
	FencingToken uint64     `json:"fencing_token,omitempty"`

	// Subscription and Peers are set in subscription.conflict*: one subscription, and all peers that report it. In
	// subscription.understaffed*, Peers are the lost workers.
	Subscription string   `json:"subscription,omitempty"`
	Peers        []string `json:"peers,omitempty"`

	// Incarnations is set in peer.id_conflict.
	Incarnations []string `json:"incarnations,omitempty"`

	// AssignmentID, SourceInstanceID and Priority are set in assignment.*; InstanceID is the target.
	AssignmentID     string `json:"assignment_id,omitempty"`
	SourceInstanceID string `json:"source_instance_id,omitempty"`
	Priority         *int64 `json:"priority,omitempty"`

	// StaleCount, PeerCount and DelayedUntil are set in group.mass_staleness*.
	StaleCount   int        `json:"stale_count,omitempty"`
	PeerCount    int        `json:"peer_count,omitempty"`
	DelayedUntil *time.Time `json:"held_until,omitempty"`

	// Progress and ProgressAt are set in peer.stuck*. They are the peer's progress counter, and when it last changed or
	// the work began.
	Progress   *int64     `json:"progress,omitempty"`
	ProgressAt *time.Time `json:"progress_at,omitempty"`
	// Swings is set in peer.flapping. It counts how often the peer has recovered from being stale.
	Swings int `json:"swings,omitempty"`
	// Position, BehindSeconds and ProgressAt are set in subscription.stalled.
	Position      *int64  `json:"position,omitempty"`
	BehindSeconds float64 `json:"behind_seconds,omitempty"`

	// Version, End and Detail are set in run.failed. Version is also set in subscription.rollout_failing*.
	Version string `json:"version,omitempty"`
	End     RunEnd `json:"end,omitempty"`
	Detail  string `json:"detail,omitempty"`
	// WorkerEnd is set in run.failed if the worker's process has ended.
	WorkerEnd Ending `json:"worker_end,omitempty"`
	// Verdict is set in rollout.judged, together with Version and Detail.
	Verdict Verdict `json:"verdict,omitempty"`
	// CrashLoop is true in a subscription.orphaned about workers that keep crashing.
	CrashLoop bool `json:"crash_loop,omitempty"`

	// Identity and PreviousIdentity are set in leader.changed.
	Identity         string `json:"identity,omitempty"`
	PreviousIdentity string `json:"previous_identity,omitempty"`

	// LostSince, LastKept and LastLost are set in store.rolled_back. The ledger entries after LastKept are lost.
	LostSince *time.Time `json:"lost_since,omitempty"`
	LastKept  uint64     `json:"last_kept,omitempty"`
	LastLost  uint64     `json:"last_lost,omitempty"`

	// WebhookID and URL are set in webhook.*, the URL with only its host. Reason is set in webhook.*,
	// peer.removed and peer.drain_request*.
	WebhookID string `json:"webhook_id,omitempty"`
	URL       string `json:"url,omitempty"`
	Reason    string `json:"reason,omitempty"`
}

// SubscriptionNames returns a new slice of the event's subscriptions, from whichever field has them.
func (d *EventData) SubscriptionNames() []string {
	about := slices.Clone(d.Subscriptions)
	if d.Subscription != "" {
		about = append(about, d.Subscription)
	}
	return about
}

// orphanData is the JSON form of an orphan.* event's data. Its keys are always present, as null or empty if they do not
// apply, so that receivers need not check for missing keys.
type orphanData struct {
	EventData

	InstanceID    *string             `json:"instance_id"`
	Cause         *Status             `json:"cause"`
	Intent        *Intent             `json:"intent"`
	Subscriptions []string            `json:"subscriptions"`
	Uncovered     []string            `json:"uncovered"`
	CoveredBy     map[string][]string `json:"covered_by"`
	Deadline      *time.Time          `json:"deadline"`
	LastSeen      *time.Time          `json:"last_seen"`
	OrphanIDs     []string            `json:"orphan_ids"`
}

// versionLoopData is the data of the alarm about a version's crash loop. It names no subscription, but the schema
// requires the key.
type versionLoopData struct {
	EventData

	Subscriptions []string `json:"subscriptions"`
}

// MarshalJSON encodes the event in its public JSON form.
func (e Event) MarshalJSON() ([]byte, error) {
	type plain Event
	// The contract promises microseconds, which is all that parsers such as Python's take.
	e.Timestamp = e.Timestamp.Truncate(time.Microsecond)
	for _, at := range []**time.Time{&e.Data.Deadline, &e.Data.LastSeen, &e.Data.DelayedUntil, &e.Data.ProgressAt} {
		if *at != nil {
			*at = new((*at).Truncate(time.Microsecond))
		}
	}
	d := &e.Data
	if e.Type.IsOfOutage() && len(d.Subscriptions) == 0 {
		return json.Marshal(struct {
			plain
			Data versionLoopData `json:"data"`
		}{plain(e), versionLoopData{*d, []string{}}})
	}
	if !strings.HasPrefix(string(e.Type), "orphan.") {
		return json.Marshal(plain(e))
	}
	return json.Marshal(struct {
		plain
		Data orphanData `json:"data"`
	}{
		plain(e),
		orphanData{
			EventData:     *d,
			InstanceID:    nilIfZero(d.InstanceID),
			Cause:         nilIfZero(d.Cause),
			Intent:        nilIfZero(d.Intent),
			Subscriptions: nonNilSlice(d.Subscriptions),
			Uncovered:     nonNilSlice(d.Uncovered),
			CoveredBy:     nonNilMap(d.CoveredBy),
			Deadline:      d.Deadline,
			LastSeen:      d.LastSeen,
			OrphanIDs:     nonNilSlice(d.OrphanIDs),
		},
	})
}

func nilIfZero[T ~string](v T) *T {
	if v == "" {
		return nil
	}
	return &v
}

func nonNilSlice(v []string) []string {
	if v == nil {
		return []string{}
	}
	return v
}

func nonNilMap(v map[string][]string) map[string][]string {
	if v == nil {
		return map[string][]string{}
	}
	return v
}

// Resolution says how an orphan ended.
type Resolution string

// The resolutions.
const (
	ResolvedRecovered Resolution = "recovered"
	ResolvedTakenOver Resolution = "taken_over"
	ResolvedDismissed Resolution = "dismissed"
	ResolvedRemoved   Resolution = "removed"
	// ResolvedRetired means that the subscription is no longer declared by a workload or offered by a worker.
	ResolvedRetired Resolution = "retired"
	ResolvedPaused  Resolution = "paused"
)

// MatchEventType matches one pattern: "*", an exact type, or a family like "orphan.*".
func MatchEventType(pattern string, t EventType) bool {
	if pattern == "*" || pattern == string(t) {
		return true
	}
	n := len(pattern)
	return n > 2 && pattern[n-2:] == ".*" && len(t) >= n && string(t[:n-1]) == pattern[:n-1]
}

// IsOfOutage reports whether the event raises or ends the alarm about work that is down.
func (t EventType) IsOfOutage() bool {
	return t == EventSubscriptionOrphaned || t == EventSubscriptionOrphanedEnded ||
		t == EventSubscriptionUnserved || t == EventSubscriptionServed
}
