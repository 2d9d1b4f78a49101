package state

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
)

// Process identifies one process of a worker.
type Process = model.Process

// Placement records which worker owns a subscription that should run, and why it has no owner if it has none. The table
// of its phases and transitions is in rules/placement/doc.go.
type Placement struct {
	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	// Phase is free, starting, serving or stopping.
	Phase model.Phase `json:"phase"`
	// Since is the time of the latest transition into Phase.
	Since time.Time `json:"since"`

	// These structs are embedded, so that the stored JSON object is flat.
	Ownership
	Handover
	Balancing
	Waits
	failures.History
	Membership
	Downtime

	// Due is when the rules must evaluate this record again, because one of its deadlines passes. It is zero if there
	// is no deadline.
	Due time.Time `json:"due,omitzero"`
}

// Ownership says which process may run a subscription, and under which token.
type Ownership struct {
	// Owner is the only process that may run the subscription. It is zero if, and only if, Phase is PhaseFree. In
	// PhaseStopping the owner may still be running it, so no other worker gets it.
	Owner Process `json:"owner,omitzero"`
	// Last is the instance id of the most recent owner. It remains set while the subscription has no owner.
	Last string `json:"last,omitempty"`
	// Token is the fencing token of the current owner, or of the last owner if there is none now. It never decreases.
	Token uint64 `json:"token,omitempty"`
	// CutOff identifies the run of an owner that was lost, until a later owner has acknowledged its grant. The lost
	// worker may only be disconnected, and may have the newest checkpoint.
	CutOff RunHolder `json:"cut_off,omitzero"`
	// LostIn is the number of the ledger entry in which an owner was last lost.
	LostIn uint64 `json:"lost_in,omitempty"`
	// Run describes the owner's run. It is zero in PhaseFree.
	Run RunState `json:"run,omitzero"`
	// ListRevision is the number of the ledger entry that last told the owner to start or to stop this subscription.
	// The rules wait for a heartbeat which shows that the owner has seen this revision.
	ListRevision uint64 `json:"listed,omitempty"`
	// ExtraStep is the number of the ledger entry in which an operator has asked for one more step. It is 0 again once
	// that step has succeeded.
	ExtraStep uint64 `json:"extra_step,omitempty"`
	// OversleptToken is the fencing token of the last run that an operator restarted because its next step was
	// implausibly far away. Later runs do not inherit that run's schedule.
	OversleptToken uint64 `json:"overslept_token,omitempty"`
}

// RunHolder identifies a run by its worker's instance id and its fencing token.
type RunHolder struct {
	ID    string `json:"id"`
	Token uint64 `json:"token"`
}

// Handover describes a subscription's move to another worker: who the next owner is, and what the move is waiting for.
type Handover struct {
	// Next is the instance id of the worker that gets the subscription once the owner has stopped, or "" if none is
	// chosen. The subscription already counts towards that worker's load. In PhaseStarting and PhaseServing, Next is
	// set only together with Preparation.
	Next string `json:"next,omitempty"`
	// Reason says why the owner got the subscription, and NextReason why Next will. PutPlacement clears NextReason
	// together with Next.
	Reason     Reason `json:"reason,omitempty"`
	NextReason Reason `json:"next_reason,omitempty"`
	// Preparation is set from the moment when the next owner is told to preload the subscription until it becomes the
	// owner. PutPlacement clears it if Next has changed.
	Preparation *Preparation `json:"preparation,omitempty"`
	// PrepareAfter is the end of the wait after a failed preparation, or zero. No planned move begins before it.
	PrepareAfter time.Time `json:"prepare_after,omitzero"`
	// StoppedBy is when an owner that may still run counts as stopped, unless it sends a heartbeat first. It is set
	// only in PhaseStopping.
	StoppedBy time.Time `json:"stopped_by,omitzero"`
	// Patient is true if the subscription is being stopped only for rebalancing, so that the owner may first finish a
	// periodic step. It applies only in PhaseStopping.
	Patient bool `json:"patient,omitempty"`
	// Abandoned lists the former owners that did not stop before an operator forced the handover, the newest last.
	// The rules do not wait for these processes, even if they still report the subscription.
	Abandoned []Process `json:"abandoned,omitempty"`
}

// Balancing has the fields of a placement that load balancing uses.
type Balancing struct {
	// PinnedTo is the instance id of the worker to which an operator has moved the subscription, or "". Balancing
	// leaves it there. The pin ends when the subscription is charged to another worker, or to none.
	PinnedTo string `json:"pinned_to,omitempty"`
	// StoredWeight is the subscription's measured cost, or 0 if it reports no load. Read it with Weight.
	StoredWeight int `json:"weight,omitempty"`
}

// Waits records why a subscription cannot be given an owner at the moment.
type Waits struct {
	// NotBefore is the earliest time at which the subscription may get a new owner. It delays the next attempt after a
	// failed start or repeated crashes, and gives a departed owner time to stop or return. It is zero in PhaseStarting
	// and PhaseServing.
	NotBefore time.Time `json:"not_before,omitzero"`
	// AwaitsReturn is true while the subscription is reserved for its last owner, which is expected to restart. If it
	// is true, Phase is PhaseFree.
	AwaitsReturn bool `json:"returns,omitempty"`
	// Waiting is true if the subscription needs a new owner, but no worker can take it now. The rules try again when a
	// worker joins or has free capacity. If it is true, either Phase is PhaseFree, or the owner is draining or
	// cordoned, or the subscription has VersionFailures.
	Waiting bool `json:"waiting,omitempty"`
	// Pause is set while an operator has paused the subscription. The owner must stop it, and no worker gets it.
	Pause *Pause `json:"pause,omitempty"`
	// PastPauses are the last few pauses that have ended, oldest first. The timeline needs them to tell a pause from an
	// outage.
	PastPauses []Period `json:"past_pauses,omitempty"`
}

// Membership says whether a subscription should still run, and with which config.
type Membership struct {
	// OfMember is true if the subscription is a member, or was one and is no longer wanted. A removed member is deleted
	// even if it is paused, or its owner has crashed.
	OfMember bool `json:"of_member,omitempty"`
	// RemovedToken is the fencing token that was in use when the member was last removed. Checkpoints with that token
	// are rejected, even if the member is added again while its old handler is still stopping.
	RemovedToken uint64 `json:"removed_token,omitempty"`
	// ConfigRevision is the revision of the member's config with which the subscription runs, or will start.
	ConfigRevision uint64 `json:"config_revision,omitempty"`
	// NewConfig is true from when the member is added or changed until a long-lived run has ended. During that time, a
	// failure may be caused by the config, so it does not count against the worker's version.
	NewConfig bool `json:"new_config,omitempty"`
	// Retired is true if the subscription should no longer run. The record is deleted as soon as the subscription's
	// orphans are resolved.
	Retired bool `json:"retired,omitempty"`
}

// Downtime records since when a subscription has not been running. Its Outage decides whether that is an alarm.
type Downtime struct {
	// DownSince is when the subscription stopped being served. It is zero while the subscription is served or paused.
	// A subscription that is Failing is served only once its run has made progress. When an announced stop ends, the
	// time that it took within its deadline is left out.
	DownSince time.Time `json:"down_since,omitzero"`
	// StartEndedAt is when the subscription last left PhaseStarting since DownSince, or zero.
	StartEndedAt time.Time `json:"start_ended_at,omitzero"`
	// AwaitsDeploy is true until a name has first run, if it was declared while the group had healthy workers.
	AwaitsDeploy bool `json:"awaits_deploy,omitempty"`
	// ProgressToken is the fencing token of the newest run that has made progress during a failure streak.
	ProgressToken uint64 `json:"progress_token,omitempty"`
	// These fields of store format 8 are set only during a load.
	FormerUnserved      bool   `json:"unserved,omitempty"`
	FormerSilencedOwner string `json:"silenced_owner,omitempty"`

	// alarmed is part of an index, and is not stored: see indexAlarmOfPlacement.
	alarmed bool
}

// Preparation is the instruction to a subscription's next owner to preload it. The worker may not serve it or write to
// it yet.
type Preparation struct {
	By      Process `json:"by"`
	Version string  `json:"version,omitempty"`
	// StartedAt is when the preparing worker's process started. It is set only if Version is "".
	StartedAt time.Time `json:"started_at,omitzero"`
	// Revision is the number of the ledger entry that gave the order.
	Revision uint64    `json:"revision"`
	Since    time.Time `json:"since"`
	// Cause is why the subscription moves. It is "" for a drain.
	Cause string `json:"cause,omitempty"`
	// ForCordon is true if it moves because its owner is cordoned.
	ForCordon bool `json:"for_cordon,omitempty"`
}

// Preparer returns the instance id of the worker that prepares the subscription, or "".
func (x *Placement) Preparer() string {
	if x == nil || x.Preparation == nil {
		return ""
	}
	return x.Preparation.By.ID
}

// Pause is an operator's order that no worker serves a subscription. If Until is zero, it lasts until the operator
// resumes.
type Pause struct {
	Reason string    `json:"reason"`
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until,omitzero"`
}

// EndsBefore reports whether the pause ends before one that lasts until the given time. The zero time means never.
func (p *Pause) EndsBefore(until time.Time) bool {
	return !p.Until.IsZero() && (until.IsZero() || p.Until.Before(until))
}

// Period is a stretch of time that has ended.
type Period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Name returns the key of the record in its table.
func (x *Placement) Name() string { return Name(x.Group, x.Subscription) }

// Kind returns the subscription's name with its last number replaced by "#": "orders-12" is of the kind "orders-#". If
// the name has no digits, Kind returns "".
func (x *Placement) Kind() string {
	const digits = "0123456789"
	last := strings.LastIndexAny(x.Subscription, digits)
	if last < 0 {
		return ""
	}
	return strings.TrimRight(x.Subscription[:last], digits) + "#" + x.Subscription[last+1:]
}

// AverageWeight is the weight of an average subscription of a group, and of one that reports no load.
const AverageWeight = 100

// Weight returns what the subscription adds to the load of its worker.
func (x *Placement) Weight() int { return cmp.Or(x.StoredWeight, AverageWeight) }

// Owned reports whether the subscription has an owner, including one that has yet to stop it.
func (x *Placement) Owned() bool { return x != nil && x.Phase != model.PhaseFree }

// Running reports whether the subscription has an owner that has not been told to stop it.
func (x *Placement) Running() bool {
	return x.Phase == model.PhaseStarting || x.Phase == model.PhaseServing
}

// IsWorking reports whether the subscription is serving, or is finishing a step before rebalancing moves it.
func (x *Placement) IsWorking() bool {
	return x.Phase == model.PhaseServing || x.Phase == model.PhaseStopping && x.Patient
}

// ServingOn returns the instance id of the owner if the phase is PhaseServing, or else "".
func (x *Placement) ServingOn() string {
	if x == nil || x.Phase != model.PhaseServing {
		return ""
	}
	return x.Owner.ID
}

// HangsOn reports whether the worker p still runs the subscription, although an operator has forced its handover.
func (x *Placement) HangsOn(p *Peer) bool {
	return slices.Contains(x.Abandoned, p.Process()) && p.Runs(x.Subscription)
}

// Condition says whether a subscription runs.
type Condition string

// A subscription that does not run is Missing at first. It becomes Unserved when its outage raises the
// alarm. The constants are in order of urgency.
const (
	Unserved Condition = "unserved"
	Missing  Condition = "missing"
	Paused   Condition = "paused"
	Served   Condition = "served"
)

// WithAlarm returns a copy whose outage has an alarm or none.
func (x *Placement) WithAlarm(raised bool) Placement {
	described := *x
	described.alarmed = raised
	return described
}

// IsUnserved reports whether the subscription is down, and has an alarm.
func (x *Placement) IsUnserved() bool { return x.alarmed && !x.DownSince.IsZero() }

// Condition derives the subscription's Condition from its record.
func (x *Placement) Condition() Condition {
	switch {
	case x.IsUnserved():
		return Unserved
	case x.Pause != nil:
		return Paused
	case !x.DownSince.IsZero():
		return Missing
	}
	return Served
}

// CountsAgainst returns the id of the worker whose load includes the subscription, or "". During a handover, that is
// the next owner.
func (x *Placement) CountsAgainst() string {
	switch {
	case x == nil:
		return ""
	case x.Preparation == nil && x.Running():
		return x.Owner.ID
	}
	return x.Next
}
