package state

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Peer is the stored record of one process in a group, including its drain and its orphans. The table of its statuses
// and transitions is in rules/peers/doc.go.
type Peer struct {
	Group string `json:"group"`
	ID    string `json:"id"`
	// FirstSeen is when the record was created. A peer that is removed and joins again gets a new record.
	FirstSeen time.Time `json:"first_seen"`
	// Status is healthy, stale, draining or terminated.
	Status model.Status `json:"status"`
	// Since is when the peer entered its Status.
	Since time.Time `json:"since"`
	// LastSeen is when the peer's last heartbeat arrived, or zero if it has never sent one. It is refreshed only when
	// something else in the record changes. Package presence has the current value.
	LastSeen time.Time `json:"heard,omitzero"`
	// HeardIn is the number of an entry in the last term in which a peer with a long timeout was heard.
	HeardIn uint64 `json:"heard_in,omitempty"`
	// SilentSince is set if the peer has timed out under a leader that never heard it. Its last heartbeat came at some
	// time between LastSeen and SilentSince.
	SilentSince time.Time `json:"silent_since,omitzero"`
	// OverBus is true if the peer sends its heartbeats over the message bus. It tells a new leader that the peer cannot
	// be heard while the bus is down. A heartbeat over HTTP clears it only when something else in the record changes.
	OverBus bool `json:"over_bus,omitempty"`
	// KnownTimeout is the longest heartbeat timeout that the worker may still be relying on, or 0 for the service's
	// configured timeout. NextTimeout is a shorter timeout that the worker has yet to acknowledge.
	KnownTimeout time.Duration `json:"known_timeout_ns,omitempty"`
	NextTimeout  *NextTimeout  `json:"next_timeout,omitempty"`
	// DisconnectedAt is when the peer's long-poll connection closed before its last timeout, or zero.
	DisconnectedAt time.Time `json:"disconnected_at,omitzero"`
	// LifelineClosed is true if the peer has timed out because its lifeline had closed. Its next heartbeat clears that.
	LifelineClosed bool `json:"lifeline_closed,omitempty"`
	// DirectIncarnation is the incarnation whose newest lifeline, the connection that reveals a crash, reached the
	// service without a proxy. It is stored because a lifeline can outlast a leader.
	DirectIncarnation string `json:"direct_incarnation,omitempty"`

	// Incarnation identifies the current process under this instance id. It is "" if the peer sends none.
	Incarnation string `json:"incarnation,omitempty"`
	// Earlier lists the incarnations that the current one replaced, the newest last.
	Earlier []string `json:"earlier,omitempty"`
	// Replaced lists the earlier incarnations whose subscriptions have waited for them to stop. The table of their
	// transitions is at the top of rules/peers/replaced.go.
	Replaced []ReplacedProcess `json:"replaced,omitempty"`
	// RestartStamp is the sender's timestamp on the first heartbeat after a restart.
	RestartStamp time.Time `json:"began,omitzero" clock:"fixed"`
	// StartedAt is when the first heartbeat of the incarnation arrived.
	StartedAt time.Time `json:"started_at,omitzero"`
	// RunStarts records when the peer started each of its subscriptions. Read it with OpenRuns.
	RunStarts RunStarts `json:"run_starts,omitzero"`
	// Waits is true while the process must not start its work, because a replacement may still run some of it.
	Waits bool `json:"waits,omitempty"`
	// WorkedSince is when a stale watched worker had begun its work. It stays if the process returns from a Cut, whose
	// runs would otherwise look like those of a rollback.
	WorkedSince time.Time `json:"worked_since,omitzero"`
	// Crashes is in records of store format 5, and is nil once they are loaded.
	Crashes *Crashes `json:"crashes,omitempty"`
	// IDConflict is set if an old process keeps sending heartbeats after a new process has taken its instance id. The
	// next restart clears it.
	IDConflict *IDConflict `json:"id_conflict,omitempty"`

	// Reported lists the subscriptions of the newest heartbeat.
	Reported []string `json:"reported,omitempty"`
	// Serves has the subscriptions that the peer is responsible for. Heartbeats update it while the peer is healthy.
	// Once the peer drains or turns stale, it lists the subscriptions that need a new owner.
	Serves []string          `json:"serves,omitempty"`
	Labels map[string]string `json:"labels,omitempty"`
	// Pending lists the subscriptions that the peer is starting or stopping.
	Pending []string `json:"pending,omitempty"`
	// Drops lists the subscriptions that the peer no longer serves, and that are not orphans yet.
	Drops []Drop `json:"drops,omitempty"`
	// YieldRanks decides who keeps a subscription if several peers report it: the peer with the lowest number does. The
	// default is 0. A peer gets a higher number for a subscription that another peer has taken over from it.
	YieldRanks map[string]int `json:"yields,omitempty"`
	// Placement is set only if the peer lets the service choose its subscriptions, by sending the field can_serve.
	Placement *PlacedWorker `json:"worker,omitempty"`
	// Cordon is set while an operator keeps subscriptions away from the worker. It outlasts a restart.
	Cordon *Cordon `json:"cordon,omitempty"`
	// UncordonedAt is when the newest cordon was withdrawn, or zero.
	UncordonedAt time.Time `json:"uncordoned_at,omitzero"`
	// Setback is set once a move to this worker for rebalancing has failed, which makes balancing avoid the worker for
	// a while. It outlasts a restart.
	Setback *Setback `json:"setback,omitempty"`
	// Transient is true if the peer is a single run of a short-lived job, and nothing has gone wrong with it. See
	// rules/peers/transient.go.
	Transient bool `json:"transient,omitempty"`
	// NextRunWithin is set if the peer's heartbeats say that it is a run of a job.
	NextRunWithin time.Duration `json:"next_run_within_ns,omitempty"`
	// Replacement is set if the process stands in for a lost worker. It stays after the process has ended.
	Replacement *Replacement `json:"replacement,omitempty"`

	// Drains counts the drains that the peer has begun.
	Drains uint64 `json:"drains,omitempty"`
	// Drain is the current drain. It is set if, and only if, the status is draining or terminated.
	Drain *Drain `json:"drain,omitempty"`
	// UndoneDrain is the peer's previous drain, if the peer became healthy again. It is kept to recognise late
	// duplicates of its shutdown notification.
	UndoneDrain *Drain `json:"undone,omitempty"`
	// Overdue is true if the peer still reports work after its drain deadline. The status is then terminated.
	Overdue bool `json:"overdue,omitempty"`
	// WorkFinished is true once a terminated peer has reported that no work is left, or its heartbeats have timed out.
	// Until then, the next owners of its subscriptions must not start. If the peer reports work again, the flag is
	// cleared.
	WorkFinished bool `json:"quiet,omitempty"`
	// HandsOver is true if the draining peer reports which subscriptions it is still running. Other peers may then take
	// over each stopped subscription before the drain ends.
	HandsOver bool `json:"hands_over,omitempty"`

	// RecoveryTimes has the last three times at which the peer went from stale to healthy, the newest last.
	RecoveryTimes []time.Time `json:"swings,omitempty"`
	// Flapping is true from the third recovery within ten minutes until ten minutes pass without one.
	Flapping bool `json:"flapping,omitempty"`
	// DelayCount is how often orphan.detected was postponed for this peer since it began to flap.
	DelayCount int `json:"holds,omitempty"`
	// Stuck is set once the peer has had work in flight for the group's StuckAfter without progress.
	Stuck *Stuck `json:"stuck,omitempty"`

	// RejoinedAt is when a peer without an incarnation last came back after a shutdown.
	// Nothing else shows its restart.
	RejoinedAt time.Time `json:"rejoined_at,omitzero"`
	// Retiring has the names that were removed from the workload while this process ran them.
	Retiring []string `json:"retiring,omitempty"`
	// FormerLastOfGroup is from store format 8, and is set only during a load.
	FormerLastOfGroup bool `json:"last_of_group,omitempty"`

	// EpisodeCount is the Number of the peer's newest Episode, or 0 if it has had none.
	EpisodeCount uint64 `json:"episodes,omitempty"`
	// Episode holds the peer's orphans. It is nil if there are none.
	Episode *Episode `json:"episode,omitempty"`
}

// NextTimeout is a new heartbeat timeout. Every heartbeat response from the given revision on tells the worker about
// it.
type NextTimeout struct {
	Timeout  time.Duration `json:"timeout_ns"`
	Revision uint64        `json:"revision"`
}

// Drop is a subscription that a peer stopped serving while no other peer served it. It becomes an orphan after a delay.
type Drop struct {
	Subscription string `json:"subscription"`
	// Due is when the subscription becomes an orphan. If Due is zero, that happens when the peer has finished its
	// shutdown.
	Due time.Time `json:"due,omitzero"`
}

// IDConflict records an earlier process that still sends heartbeats under the same instance id as the current one.
type IDConflict struct {
	Incarnation string `json:"incarnation"`
	// LastSeen is when the old process's most recent heartbeat arrived.
	LastSeen time.Time `json:"heard"`
	// Confirmed is true once it is certain that two processes use the id. A single heartbeat of the old process might
	// only have been delayed.
	Confirmed bool `json:"confirmed,omitempty"`
}

// Drain is a peer's announced shutdown. Several notifications of one process are merged into one Drain.
type Drain struct {
	// Intent is the reason for the shutdown, such as "graceful". If notifications differ, the most urgent reason is
	// kept.
	Intent model.Intent `json:"intent"`
	// FailedLater is true if the shutdown began in order, and only a later notification announced a failure.
	FailedLater bool `json:"failed_later,omitempty"`
	// HandsBack is true if the process is a replacement, and stops because an ordinary worker wants its work.
	HandsBack bool `json:"hands_back,omitempty"`
	// InitiatedAt is when the shutdown began, by the sender's clock. A repeated notification has the same value.
	InitiatedAt time.Time `json:"initiated_at" clock:"fixed"`
	// ExpectedCompletionAt is when the peer expects to have finished, by the sender's clock.
	ExpectedCompletionAt time.Time `json:"expected_completion_at" clock:"fixed"`
	// Deadline is when the drain ends, by the service's clock. It is at most --max-drain after the notification.
	Deadline time.Time `json:"deadline"`
	// ReceivedAt is when the notification arrived.
	ReceivedAt time.Time `json:"received_at"`
	// InFlightCount is how many messages the peer was processing when it announced its shutdown. It is 0 if the peer
	// announced that it had already finished.
	InFlightCount int64           `json:"in_flight_count"`
	Metadata      json.RawMessage `json:"metadata,omitempty"`
	// Incarnation identifies the process that is shutting down. A heartbeat from a new process makes the peer healthy
	// again.
	Incarnation string `json:"incarnation,omitempty"`
	// FinishedAt is when the process reported that it has no work left, or zero. If set, the status is terminated.
	FinishedAt time.Time `json:"finished_at,omitzero"`
	// Final is true if the peer has sent a shutdown notification with the field "finished": true. FinishedAt is not
	// zero in that case.
	Final bool `json:"final,omitempty"`
	// Unconfirmed is true if the running process may not know of this shutdown. Either another caller announced it, or
	// it may be meant for the peer's previous process. If the peer keeps working after the drain deadline, it becomes
	// healthy again.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// AfterTimeout is true if the process was already stale when the notification came, for example because its
	// supervisor sent it after a crash.
	AfterTimeout bool `json:"after_timeout,omitempty"`
	// StoppedAt is when the process stopped working without a final notification, or zero. A later drain inherits it,
	// because only a heartbeat with work shows that the work runs again.
	StoppedAt time.Time `json:"stopped_at,omitzero"`
	// ResumedAt is when it last reported work again after StoppedAt, as when a deploy is called off.
	ResumedAt time.Time `json:"resumed_at,omitzero"`
	// Busy is true if the newest heartbeat of the drain had work in flight or pending.
	Busy bool `json:"busy,omitempty"`
	// Job is set once a notification has ended a run of a job.
	Job *JobEnd `json:"job,omitempty"`
}

// IsUnfinished reports whether the process was last heard at work, and has not reported its end. The receiver may be
// nil.
func (n *Drain) IsUnfinished() bool {
	return n != nil && n.Busy && n.FinishedAt.IsZero() && n.StoppedAt.IsZero()
}

// Stuck records that the progress counter in a peer's heartbeats has stopped growing. It has the counter's value, and
// the time of its last change.
type Stuck struct {
	Progress int64     `json:"progress"`
	Since    time.Time `json:"since"`
}

// Name returns the key of the record in its table.
func (p *Peer) Name() string { return Name(p.Group, p.ID) }

// Key returns the peer's group and instance id.
func (p *Peer) Key() model.PeerKey {
	return model.PeerKey{Group: p.Group, InstanceID: p.ID}
}

// KnownLastSeen returns when the last heartbeat arrived, or zero if none did or its time was lost in a failover.
func (p *Peer) KnownLastSeen() time.Time {
	if !p.SilentSince.IsZero() {
		return time.Time{}
	}
	return p.LastSeen
}

// Gone reports whether the peer is draining, terminated or stale. Its subscriptions then need another owner.
func (p *Peer) Gone() bool {
	return p.Status == model.StatusDraining || p.Status == model.StatusTerminated ||
		p.Status == model.StatusStale
}

// Leaving reports whether the peer announced its shutdown and may still be working, before or after its deadline.
func (p *Peer) Leaving() bool {
	return p.Status == model.StatusDraining || p.Status == model.StatusTerminated && !p.WorkFinished
}

// WorksInDrain reports whether the work of a peer that is shutting down still counts as running, in counts and alarms.
// After the drain deadline, that requires a heartbeat that reports work. Claims use the stricter Leaving instead,
// because they must never let work run twice.
func (p *Peer) WorksInDrain() bool {
	return (p.Status == model.StatusDraining || p.Overdue) && p.Drain.StoppedAt.IsZero()
}

// HasTimeout reports whether the service must watch for missing heartbeats from this peer. Stale and stopped peers are
// not watched. A draining peer is watched only if it sends can_serve, or has sent pending during its drain.
func (p *Peer) HasTimeout() bool {
	return p.Status == model.StatusHealthy || p.Status == model.StatusTerminated && !p.WorkFinished || p.Placed() ||
		p.Status == model.StatusDraining && p.HandsOver
}

// Vanished reports whether the heartbeats of a peer stopped while they still reported its drain as unfinished.
func (p *Peer) Vanished() bool {
	return p.Status == model.StatusTerminated && p.WorkFinished && p.Drain.FinishedAt.IsZero() &&
		p.Drain.StoppedAt.IsZero() && p.HandsOver
}

// EndUncertain reports whether the peer's drain deadline has passed, but the service does not know yet whether its
// process has stopped.
func (p *Peer) EndUncertain() bool {
	return p.Status == model.StatusTerminated && !p.WorkFinished && !p.Overdue
}

// HasOrphans reports whether any of the peer's orphans is unresolved.
func (p *Peer) HasOrphans() bool { return p.Episode != nil && !p.Episode.allResolved() }

// mayRun returns the subscriptions on which a leaving peer may still work. They include those that it dropped shortly
// before it left, because many workers unsubscribe first and then finish their work in flight.
func (p *Peer) mayRun() []string {
	if p == nil || p.Drain == nil {
		return nil
	}
	if p.isStoppingJobRun() {
		return p.Serves
	}
	subs := slices.Clone(p.Pending)
	for _, drop := range p.Drops {
		if !drop.Due.IsZero() {
			subs = append(subs, drop.Subscription)
		}
	}
	if a := p.Episode; a != nil {
		for i := range a.Orphans {
			if o := &a.Orphans[i]; !o.Dropped || !o.OpenedAt.Before(a.OpenedAt) {
				subs = append(subs, o.Subscription)
			}
		}
	}
	runs := Set(p.Reported, p.Pending)
	return slices.DeleteFunc(subs, func(sub string) bool { return p.HandsOver && !runs[sub] })
}

// nextDrop returns the earliest time at which a subscription that the peer stopped serving becomes an orphan, or zero.
func (p *Peer) nextDrop() (at time.Time) {
	for _, drop := range p.Drops {
		if !drop.Due.IsZero() && (at.IsZero() || drop.Due.Before(at)) {
			at = drop.Due
		}
	}
	return at
}

// served returns the subscriptions of a healthy peer, and nil for any other.
func (p *Peer) served() []string {
	if p == nil || p.Status != model.StatusHealthy {
		return nil
	}
	return p.Serves
}

// orphaned returns the subscriptions of the peer's orphans, resolved ones included.
func (p *Peer) orphaned() (subs []string) {
	if p != nil && p.Episode != nil {
		for i := range p.Episode.Orphans {
			subs = append(subs, p.Episode.Orphans[i].Subscription)
		}
	}
	return subs
}

// Dropped returns the subscriptions of Drops.
func (p *Peer) Dropped() (subs []string) {
	if p != nil {
		for _, drop := range p.Drops {
			subs = append(subs, drop.Subscription)
		}
	}
	return subs
}

func (p *Peer) pending() []string {
	if p == nil {
		return nil
	}
	return p.Pending
}

func (p *Peer) refusedSubscriptions() []string { return slices.Sorted(maps.Keys(p.Placement.Refusals)) }

// afterLoad saves memory in a decoded record. Reported and Serves share one slice if they are equal.
func (p *Peer) afterLoad() {
	p.migrate()
	if slices.Equal(p.Reported, p.Serves) {
		p.Serves = slices.Clip(p.Reported)
	}
}

// HasDirectLifeline reports whether the peer's current process holds a connection that reaches the service without a
// proxy, so that its closing reliably indicates a crash.
func (p *Peer) HasDirectLifeline() bool {
	return p.Incarnation != "" && p.DirectIncarnation == p.Incarnation
}

// ProcessStart returns when the peer's process started. If the peer sends no incarnation, a restart can only be
// inferred from an earlier shutdown.
func (p *Peer) ProcessStart() time.Time {
	if p.Incarnation == "" && p.UndoneDrain != nil {
		return model.Later(p.RejoinedAt, model.Later(p.UndoneDrain.ReceivedAt, p.UndoneDrain.FinishedAt))
	}
	return model.Later(p.FirstSeen, p.StartedAt)
}
