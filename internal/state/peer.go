package state

import (
	"cmp"
	"encoding/json"
	"iter"
	"slices"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Peer is one process of a group, with how it leaves and what it left behind.
type Peer struct {
	Group string `json:"group"`
	ID    string `json:"id"`
	// FirstSeen begins this life; who was removed and comes again begins another.
	FirstSeen time.Time    `json:"first_seen"`
	Status    model.Status `json:"status"`
	Since     time.Time    `json:"since"`
	// LastSeen is when a heartbeat last changed the record; zero for a peer that only announced its shutdown.
	LastSeen time.Time `json:"heard,omitzero"`

	Incarnation string `json:"incarnation,omitempty"`
	// Earlier are those before it, and Began what the sender's clock showed when it took over.
	Earlier []string  `json:"earlier,omitempty"`
	Began   time.Time `json:"began,omitzero"`
	// StartedAt is when the first heartbeat of the incarnation arrived.
	StartedAt time.Time `json:"started_at,omitzero"`

	// IDConflict is another process that runs under the same id.
	IDConflict *IDConflict `json:"id_conflict,omitempty"`

	// Reported is what the newest heartbeat named. Serves is the same with what the peer is still stopping, or
	// what its shutdown notification names.
	Reported []string          `json:"reported,omitempty"`
	Serves   []string          `json:"serves,omitempty"`
	Labels   map[string]string `json:"labels,omitempty"`
	// Pending is what the peer is starting or stopping.
	Pending []string `json:"pending,omitempty"`
	// Drops are subscriptions that it no longer serves, and that are not orphans yet.
	Drops []Drop `json:"drops,omitempty"`
	// Yields ranks the peer on subscriptions that it reports although another peer took them over. Of the peers that
	// serve one, the lowest rank owns it. Absent means 0.
	Yields map[string]int `json:"yields,omitempty"`
	// Worker is nil unless the peer sends can_serve.
	Worker *Worker `json:"worker,omitempty"`

	// Drains counts the notifications. Drain is the one that the peer leaves by, Undone the newest that it
	// came back from.
	Drains uint64 `json:"drains,omitempty"`
	Drain  *Drain `json:"drain,omitempty"`
	Undone *Drain `json:"undone,omitempty"`
	// Overdue: past the deadline with work in flight. Quiet: nobody needs to wait for it any more.
	Overdue      bool `json:"overdue,omitempty"`
	WorkFinished bool `json:"quiet,omitempty"`
	// HandsOver: its newest heartbeat in this drain listed all that it still runs, so the rest can be taken over.
	HandsOver bool `json:"hands_over,omitempty"`

	// Swings are the newest returns from staleness; Holds counts how often the peer's orphans were held since
	// it began to flap.
	Swings   []time.Time `json:"swings,omitempty"`
	Flapping bool        `json:"flapping,omitempty"`
	Holds    int         `json:"holds,omitempty"`
	// Stuck is set while work is in flight without progress.
	Stuck *Stuck `json:"stuck,omitempty"`

	// Episodes counts the times that it was gone; Episode is the one that lasts.
	Episodes uint64   `json:"episodes,omitempty"`
	Episode  *Episode `json:"episode,omitempty"`
}

// Drop is a subscription that lost its last worker.
type Drop struct {
	Subscription string `json:"subscription"`
	// Due is when it becomes an orphan. Zero: a notification with an empty list retired it, so it waits for "finished".
	Due time.Time `json:"due,omitzero"`
}

// IDConflict is an earlier process of a peer that goes on beside the present one.
type IDConflict struct {
	Incarnation string `json:"incarnation"`
	// LastSeen is when it last was; Confirmed: it was no mere latecomer.
	LastSeen  time.Time `json:"heard"`
	Confirmed bool      `json:"confirmed,omitempty"`
}

// Drain is a shutdown notification.
type Drain struct {
	Intent      model.Intent `json:"intent"`
	InitiatedAt time.Time    `json:"initiated_at"`
	// ExpectedCompletionAt is in the sender's clock, Deadline in ours.
	ExpectedCompletionAt time.Time       `json:"expected_completion_at"`
	Deadline             time.Time       `json:"deadline"`
	ReceivedAt           time.Time       `json:"received_at"`
	InFlightCount        int64           `json:"in_flight_count"`
	Metadata             json.RawMessage `json:"metadata,omitempty"`
	Incarnation          string          `json:"incarnation,omitempty"`
	// FinishedAt is when the process said that nothing is left.
	FinishedAt time.Time `json:"finished_at,omitzero"`
	// Final: a notification said "finished", after which the process sends nothing.
	Final bool `json:"final,omitempty"`
	// Unconfirmed: the process may not be leaving at all, so its work in flight does not make it a late worker.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

// Stuck is the count that does not move, and since when.
type Stuck struct {
	Progress int64     `json:"progress"`
	Since    time.Time `json:"since"`
}

// Episode is one stay outside of healthy, with every subscription that was left behind. A healthy peer has one
// while subscriptions that it dropped are orphans.
type Episode struct {
	Number   uint64       `json:"number"`
	Cause    model.Status `json:"cause"`
	OpenedAt time.Time    `json:"opened_at"`
	// Intent and Deadline are those of the drain that the peer left by, Heard is when it last was.
	Intent   model.Intent `json:"intent,omitempty"`
	Deadline time.Time    `json:"deadline,omitzero"`
	LastSeen time.Time    `json:"heard,omitzero"`
	// HeldUntil is until when nobody is told of it: the peer flaps, or half of its group fell silent at once.
	HeldUntil time.Time `json:"held_until,omitzero"`
	Orphans   []Orphan  `json:"orphans,omitempty"`
}

// Orphan is one subscription that was left behind.
type Orphan struct {
	ID           string            `json:"id"`
	Subscription string            `json:"subscription"`
	Resolution   model.Resolution  `json:"resolution,omitempty"`
	OpenedAt     time.Time         `json:"opened_at"`
	ResolvedAt   time.Time         `json:"resolved_at,omitzero"`
	State        model.OrphanState `json:"state"`
	Reason       string            `json:"reason,omitempty"`
	// Dropped: its cause is dropped, whatever the episode's is.
	Dropped bool `json:"dropped,omitempty"`
}

// CauseOf is the cause of one of the episode's orphans.
func (a *Episode) CauseOf(o *Orphan) model.Status {
	if o.Dropped {
		return model.CauseDropped
	}
	return a.Cause
}

// Name is the record's.
func (p *Peer) Name() string { return Name(p.Group, p.ID) }

// Key names the peer.
func (p *Peer) Key() model.PeerKey {
	return model.PeerKey{Group: p.Group, InstanceID: p.ID}
}

// Gone reports whether the peer will not serve, or no longer serves.
func (p *Peer) Gone() bool {
	return p.Status == model.StatusDraining || p.Status == model.StatusTerminated ||
		p.Status == model.StatusStale
}

// Leaving reports whether the peer announced its shutdown and may still be working, before or after its deadline.
func (p *Peer) Leaving() bool {
	return p.Status == model.StatusDraining || p.Status == model.StatusTerminated && !p.WorkFinished
}

// Timed reports whether its silence means something. A drain has its deadline instead, unless the peer is Placed: such
// a worker beats until it has finished.
func (p *Peer) Timed() bool {
	return p.Status == model.StatusHealthy || p.Status == model.StatusTerminated && !p.WorkFinished || p.Placed()
}

// Due reports whether the peer's deadline has passed, and it is not known yet whether it still works.
func (p *Peer) Due() bool { return p.Status == model.StatusTerminated && !p.WorkFinished && !p.Overdue }

// HasOrphans reports whether any of the peer's orphans is unresolved.
func (p *Peer) HasOrphans() bool { return p.Episode != nil && !p.Episode.over() }

// Open are the orphans that are not resolved.
func (a *Episode) Open() iter.Seq[*Orphan] {
	return func(yield func(*Orphan) bool) {
		if a == nil {
			return
		}
		for i := range a.Orphans {
			if a.Orphans[i].State != model.OrphanResolved && !yield(&a.Orphans[i]) {
				return
			}
		}
	}
}

// over reports whether nothing is open.
func (a *Episode) over() bool {
	for range a.Open() {
		return false
	}
	return a != nil
}

// rank orders what several peers left of one subscription; see OrphanOwner.
func (o *Orphan) rank() string {
	state := slices.Index([]model.OrphanState{
		model.OrphanOpen, model.OrphanHeld, model.OrphanResolved,
	}, o.State)
	return strconv.Itoa(state) + Place(o.ID)
}

// Find is the orphan of a subscription; nil for none.
func (a *Episode) Find(subscription string) *Orphan {
	if a == nil {
		return nil
	}
	i := a.index(subscription)
	if i < 0 {
		return nil
	}
	return &a.Orphans[i]
}

func (a *Episode) index(subscription string) int {
	for i := range a.Orphans {
		if a.Orphans[i].Subscription == subscription {
			return i
		}
	}
	return -1
}

// PutPeer writes a peer's record. Like every record it must not be changed afterwards.
func (d *Draft) PutPeer(p *Peer) { d.replacePeer(p.Name(), p) }

// ForgetPeer removes a peer's record.
func (d *Draft) ForgetPeer(name string) { d.replacePeer(name, nil) }

func (d *Draft) replacePeer(name string, p *Peer) {
	old := d.Peers.Get(name)
	put(d, &d.Peers.Table, name, p)
	d.moved = append(d.moved, name)
	old, p = narrowToResolved(old, p)
	d.touch(name, old, p)
	changed := difference(old.served(), p.served())
	d.Move(name, changed)
	d.markPlacements(name, old, p, changed)
	group := cmp.Or(p, old).Group
	if old.origin().Episode != nil || p.origin().Episode != nil {
		d.handovers = append(d.handovers, group)
	}
	for _, sub := range slices.Concat(changed, old.left(), p.left()) {
		if by := d.Peers.OrphanOwner(group, sub); by != nil {
			d.dirtyOrphans.Insert(Name(by.Group, by.ID, sub))
		}
	}
	for _, sub := range changed {
		for by := range d.Peers.listed(byDrop, group, sub) {
			d.dirtyOrphans.Insert(by)
		}
	}
	if p != nil && !p.Gone() && p.Episode != nil {
		d.dirtyOrphans.Insert(name)
	}
}

// Set returns the names of some lists as a set.
func Set[S ~string](lists ...[]S) map[S]bool {
	set := map[S]bool{}
	for _, list := range lists {
		for _, name := range list {
			set[name] = true
		}
	}
	return set
}

// mayRun lists what a leaving peer may still work on. That includes what it dropped shortly before it left: many
// workers unsubscribe first, and then finish what is in flight.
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

// nextDrop is when the first of the peer's drops is due; zero for never.
func (p *Peer) nextDrop() (at time.Time) {
	for _, drop := range p.Drops {
		if !drop.Due.IsZero() && (at.IsZero() || drop.Due.Before(at)) {
			at = drop.Due
		}
	}
	return at
}

// difference lists what is in one of two lists, and not in both.
func difference(a, b []string) (only []string) {
	if slices.Equal(a, b) {
		return nil
	}
	in := make(map[string]int, len(a)+len(b))
	for i, list := range [][]string{a, b} {
		for _, s := range list {
			in[s] |= i + 1
		}
	}
	for _, list := range [][]string{a, b} {
		for _, s := range list {
			if in[s] != 3 {
				only = append(only, s)
				in[s] = 3 // once
			}
		}
	}
	return only
}

// touch has the claims looked at that the peer holds, and those on what it serves or left behind.
func (d *Draft) touch(name string, old, p *Peer) {
	if d.Claims.Active() == 0 {
		return
	}
	parts := Parts(name)
	for claim := range d.Claims.OwnedBy(parts[0], parts[1]) {
		d.dirtyClaims.Insert(claim)
	}
	for _, sub := range slices.Concat(old.served(), p.served(), old.left(), p.left(), old.mayRun()) {
		if on := Name(parts[0], sub); d.Claims.Get(on).Active() {
			d.dirtyClaims.Insert(on)
		}
	}
}

// served is what the peer serves now.
func (p *Peer) served() []string {
	if p == nil || p.Status != model.StatusHealthy {
		return nil
	}
	return p.Serves
}

// left is what the peer left behind.
func (p *Peer) left() (subs []string) {
	if p != nil && p.Episode != nil {
		for i := range p.Episode.Orphans {
			subs = append(subs, p.Episode.Orphans[i].Subscription)
		}
	}
	return subs
}
