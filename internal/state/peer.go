package state

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Peer is a process of a group, with its drain and the orphans that it left behind.
// The table of its statuses and transitions is at the top of rules/drain.go.
type Peer struct {
	Group string `json:"group"`
	ID    string `json:"id"`
	// FirstSeen is when the record was created. A peer that is removed and joins again gets a new record.
	FirstSeen time.Time `json:"first_seen"`
	// Status is healthy, stale, draining or terminated.
	Status model.Status `json:"status"`
	// Since is when the peer entered its Status.
	Since time.Time `json:"since"`
	// LastSeen is the arrival of the peer's last heartbeat, as of the record's last change. Package presence has the
	// current value. It is zero if the peer has never sent one.
	LastSeen time.Time `json:"heard,omitzero"`

	// Incarnation identifies the current process under this instance id. It is "" if the peer sends none.
	Incarnation string `json:"incarnation,omitempty"`
	// Earlier lists the incarnations that the current one replaced, the newest last.
	Earlier []string `json:"earlier,omitempty"`
	// Began is the sender's timestamp on the first heartbeat after a restart.
	Began time.Time `json:"began,omitzero"`
	// StartedAt is when the first heartbeat of the incarnation arrived.
	StartedAt time.Time `json:"started_at,omitzero"`
	// IDConflict is set once a replaced process has sent a heartbeat under this instance id. The next restart clears
	// it.
	IDConflict *IDConflict `json:"id_conflict,omitempty"`

	// Reported lists the subscriptions of the newest heartbeat.
	Reported []string `json:"reported,omitempty"`
	// Serves lists the subscriptions that the peer is responsible for. A healthy peer serves those that it reports or
	// is still stopping. A departed peer keeps its last list, or that of its shutdown notification.
	Serves []string          `json:"serves,omitempty"`
	Labels map[string]string `json:"labels,omitempty"`
	// Pending lists the subscriptions that the peer is starting or stopping.
	Pending []string `json:"pending,omitempty"`
	// Drops lists the subscriptions that the peer no longer serves, and that are not orphans yet.
	Drops []Drop `json:"drops,omitempty"`
	// Yields marks the subscriptions that the peer still reports although another peer took them over. The values are
	// ranks from 1. Of the peers that report a subscription, the one with the lowest rank owns it.
	Yields map[string]int `json:"yields,omitempty"`
	// Worker is nil unless the peer sends can_serve.
	Worker *Worker `json:"worker,omitempty"`

	// Drains counts the drains that the peer has begun.
	Drains uint64 `json:"drains,omitempty"`
	// Drain is the current drain. It is set if, and only if, the status is draining or terminated.
	Drain *Drain `json:"drain,omitempty"`
	// Undone is the latest drain that was cancelled, or after which the peer rejoined. The rules keep it to recognise
	// late copies of its notification.
	Undone *Drain `json:"undone,omitempty"`
	// Overdue is true if the peer still reports work after its drain deadline. The status is then terminated.
	Overdue bool `json:"overdue,omitempty"`
	// WorkFinished is true if a terminated peer has reported that it stopped, or its heartbeats have timed out. The
	// next owners of its subscriptions wait for that. A later heartbeat with work clears it again.
	WorkFinished bool `json:"quiet,omitempty"`
	// HandsOver is true if the newest heartbeat of the current drain listed all subscriptions that still run.
	// Other peers may then take over the unlisted ones at once. It is false without a drain.
	HandsOver bool `json:"hands_over,omitempty"`

	// Swings are the last three times at which the peer recovered from being stale, the newest last.
	Swings []time.Time `json:"swings,omitempty"`
	// Flapping is true from the third recovery within ten minutes until ten minutes pass without one.
	Flapping bool `json:"flapping,omitempty"`
	// Delays counts how often the peer's orphan events were delayed since it began to flap.
	Delays int `json:"holds,omitempty"`
	// Stuck is set once the peer has had work in flight for the group's StuckAfter without progress.
	Stuck *Stuck `json:"stuck,omitempty"`

	// Episodes counts the episodes that the peer has had.
	Episodes uint64 `json:"episodes,omitempty"`
	// Episode has the peer's current orphans. A healthy peer has one only while a subscription that it dropped is an
	// orphan.
	Episode *Episode `json:"episode,omitempty"`
}

// Drop is a subscription that a peer stopped serving while no other peer served it. It becomes an orphan after a delay.
type Drop struct {
	Subscription string `json:"subscription"`
	// Due is when the subscription becomes an orphan. It is zero if a shutdown notification listed no subscriptions.
	// The subscription then becomes an orphan only when the peer reports "finished".
	Due time.Time `json:"due,omitzero"`
}

// IDConflict records an earlier process that still sends heartbeats under the same instance id as the current one.
type IDConflict struct {
	Incarnation string `json:"incarnation"`
	// LastSeen is the arrival of the earlier process's latest heartbeat.
	LastSeen time.Time `json:"heard"`
	// Confirmed is false while the only evidence is one heartbeat that may have been sent before the restart.
	Confirmed bool `json:"confirmed,omitempty"`
}

// Drain is a peer's announced shutdown. Several notifications of one process are merged into one Drain.
type Drain struct {
	// Intent is the most urgent intent of the merged notifications.
	Intent model.Intent `json:"intent"`
	// InitiatedAt is when the shutdown began, by the sender's clock. A repeated notification has the same value.
	InitiatedAt time.Time `json:"initiated_at"`
	// ExpectedCompletionAt is when the peer expects to have finished, by the sender's clock.
	ExpectedCompletionAt time.Time `json:"expected_completion_at"`
	// Deadline is when the drain ends, by the service's clock. It is at most --max-drain after the notification.
	Deadline time.Time `json:"deadline"`
	// ReceivedAt is when the notification arrived.
	ReceivedAt time.Time `json:"received_at"`
	// InFlightCount is the work in flight at the time of the notification. It is 0 if Final is true.
	InFlightCount int64           `json:"in_flight_count"`
	Metadata      json.RawMessage `json:"metadata,omitempty"`
	// Incarnation is the process that is shutting down. A heartbeat from any other process makes the peer rejoin.
	Incarnation string `json:"incarnation,omitempty"`
	// FinishedAt is when the process reported that it has no work left, or zero. If set, the status is terminated.
	FinishedAt time.Time `json:"finished_at,omitzero"`
	// Final is true if the peer sent a shutdown notification with "finished". FinishedAt is then set.
	Final bool `json:"final,omitempty"`
	// Unconfirmed is true if the notification may not be from the current process, as with a node's termination notice.
	// If that process keeps working after the deadline, the peer rejoins.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

// Stuck records the progress count at which a peer stopped advancing, and since when.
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

// Gone reports whether the peer is draining, terminated or stale. Its subscriptions then need another owner.
func (p *Peer) Gone() bool {
	return p.Status == model.StatusDraining || p.Status == model.StatusTerminated ||
		p.Status == model.StatusStale
}

// Leaving reports whether the peer announced its shutdown and may still be working, before or after its deadline.
func (p *Peer) Leaving() bool {
	return p.Status == model.StatusDraining || p.Status == model.StatusTerminated && !p.WorkFinished
}

// HasTimeout reports whether missing heartbeats can change the peer's record. That is not so for a stale or stopped
// peer. A draining peer times out only if it sends can_serve.
func (p *Peer) HasTimeout() bool {
	return p.Status == model.StatusHealthy || p.Status == model.StatusTerminated && !p.WorkFinished || p.Placed()
}

// EndUncertain reports whether a terminated peer may still be working, although it is not known to be overdue. That is
// usual just after the drain deadline.
func (p *Peer) EndUncertain() bool {
	return p.Status == model.StatusTerminated && !p.WorkFinished && !p.Overdue
}

// HasOrphans reports whether any of the peer's orphans is unresolved.
func (p *Peer) HasOrphans() bool { return p.Episode != nil && !p.Episode.over() }

// mayRun returns the subscriptions on which a leaving peer may still work. They include those that it dropped shortly
// before it left, because many workers unsubscribe first and then finish their work in flight.
func (p *Peer) mayRun() []string {
	if p == nil || p.Drain == nil {
		return nil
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

// nextDrop returns when the first of the peer's drops becomes an orphan, or the zero time.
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
