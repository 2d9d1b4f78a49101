package coordinator

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// HeartbeatReply is what a worker learns from its heartbeat.
type HeartbeatReply struct {
	Status           model.Status
	Outcome          model.Outcome
	ReceivedAt       time.Time
	HeartbeatTimeout time.Duration
	// NextHeartbeat is a third of the timeout, jittered.
	NextHeartbeat time.Duration
	// Leader is the identity of the replica that leads, "" for none.
	Leader string
	// Claims are this peer's active claims, Assignments those it has not acknowledged, by priority.
	Claims      []Claim
	Assignments []state.Assignment
	Directives  []state.Directive
	// Lost is what the heartbeat reported although another process has taken it over.
	Lost []model.Loss
	// List is what the sender of can_serve is to serve; nil means that it goes on as it is.
	List *model.ServeList
	// ETag is set for a held heartbeat.
	ETag string
	// term names the term that received the heartbeat.
	term uint64
}

// BatchItem is the fate of one heartbeat of a batch: Err nil means accepted.
type BatchItem struct {
	Reply HeartbeatReply
	Err   error
}

// ShutdownReply is what a worker learns from its shutdown notification.
type ShutdownReply struct {
	Notification  ShutdownView
	Status        model.Status
	Outcome       model.Outcome
	TimeRemaining time.Duration
}

// HeartbeatView is a peer's newest heartbeat in the original protocol's form.
type HeartbeatView struct {
	Timestamp     time.Time
	ReceivedAt    time.Time
	Subscriptions []string
	InFlightCount int64
	IsLeader      bool
	LoadFactor    float64
	// Progress is nil for a peer that sends none.
	Progress *int64
}

// ShutdownView is the notification that a peer is draining or terminated by.
type ShutdownView struct {
	Group                string
	InstanceID           string
	Intent               model.Intent
	InitiatedAt          time.Time
	ExpectedCompletionAt time.Time
	// Deadline is ExpectedCompletionAt in the service's clock: shifted by a known skew.
	Deadline time.Time
	// FinishedAt is when the peer reported that it had stopped; zero if it did not.
	FinishedAt    time.Time
	ReceivedAt    time.Time
	Subscriptions []string
	InFlightCount int64
	// Metadata is a JSON object.
	Metadata    []byte
	Incarnation string
}

// Peer is one peer as every reader sees it.
type Peer struct {
	Group      string
	InstanceID string
	Status     model.Status
	Overdue    bool
	// Due: its deadline has passed, and neither a heartbeat nor a timeout has shown yet whether it still works.
	EndUncertain bool
	// OverdueSince is the drain deadline that passed, while Overdue.
	OverdueSince time.Time
	// LastSeen is the service's clock at the newest heartbeat; zero when none was ever heard.
	LastSeen      time.Time
	LastHeartbeat *HeartbeatView
	Shutdown      *ShutdownView
	// TimeRemaining is set (≥ 0) while a shutdown notification is held.
	TimeRemaining *time.Duration
	Subscriptions []string
	// ClockSkew is the sender's clock minus the service's, from the smallest transit seen; nil when unknown.
	ClockSkew   *time.Duration
	Labels      map[string]string
	Incarnation string
	FirstSeen   time.Time
	// Intervals are the newest heartbeat intervals, oldest first (at most 32), for sparklines.
	Intervals []time.Duration
	// HeartbeatTimeout is that of its group.
	HeartbeatTimeout time.Duration
	// IDConflict: two incarnations of this id are alive.
	IDConflict bool
	// Stuck: work is in flight without progress for the group's StuckAfter. ProgressAt is when the peer's count last
	// moved or the work began, zero where it has no work in flight or sends no count.
	Stuck      bool
	ProgressAt time.Time
	// Flapping: it turned stale and came back three times within ten minutes; until FlappingUntil, unless
	// it does so again.
	Flapping      bool
	FlappingUntil time.Time
	// OpenOrphans counts this peer's open orphans.
	OpenOrphans int
	Directives  []state.Directive
	// Assigned counts its open assignments.
	Assigned int
}

// PeerQuery filters and pages peers.
type PeerQuery struct {
	model.Page
	Group        string
	Status       []model.Status
	Subscription string
	// Q matches a substring of the instance id, case-insensitively.
	Q      string
	Labels map[string]string
	// Overdue keeps those past their drain deadline with work still in flight.
	Overdue bool
	// Dashboard applies its terms: a due peer is draining, an overdue one has no status, Q also matches subscriptions.
	Dashboard bool
	// Leaving keeps those that announced their shutdown and may still be working.
	Leaving bool
	// HideEnded leaves out terminated peers that have stopped and left no open orphan.
	HideEnded bool
	// Stuck and Flapping keep those of which that is said.
	Stuck, Flapping bool
	// Order is by group, then instance id, unless it says otherwise. Where a search or an order would have to look at
	// more than 20,000 peers, it is by name all the same.
	Order PeerOrder
	// OrderLabel names the label of OrderLabel.
	OrderLabel string
}

// LabelCount counts the peers with one value of a label.
type LabelCount struct {
	Value string
	// Without: these are the peers that do not have the label.
	Without bool
	Peers   map[model.Status]int
	Total   int
	Overdue int
	// Orphaned counts peers with open orphans.
	Orphaned int
}

// Subscription is one unit of work with who runs it.
type Subscription struct {
	Group string
	Name  string
	// ServedBy names healthy peers that report it, OtherBy peers that report it in another status: in order, at most 20
	// each. Serving and Other count all of them.
	ServedBy, OtherBy []string
	Serving, Other    int
	// Leaving is a peer that announced its shutdown and may still work on it; nil for none.
	Leaving *Peer
	// ConflictSince is set while more than one healthy peer serves it in a group that does not share.
	ConflictSince time.Time
	// Claim is the active claim, Orphan the newest unresolved orphan.
	Claim  *Claim
	Orphan *Orphan
	// Placement is nil unless it is declared or offered.
	Placement *state.Placement
}

// SubscriptionQuery filters and pages subscriptions that any peer lists. Order is by group, then name.
type SubscriptionQuery struct {
	model.Page
	Group string
	// Q matches a substring of the name, case-insensitively.
	Q string
}
