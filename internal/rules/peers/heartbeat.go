package peers

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Unchanged reports whether a heartbeat would change nothing in the peer's record. The coordinator then answers it from
// memory. The order of its lists means nothing, because a worker may build them from a hash map.
func Unchanged(p *state.Peer, hb *model.Heartbeat) bool {
	if p == nil || p.Stuck != nil || hb.OverBus && !p.OverBus || hb.Replacement != p.IsReplacement() ||
		hb.NextRunWithin != p.NextRunWithin {
		return false
	}
	keepsDraining := p.Status == model.StatusDraining && hasWork(hb) && p.WorksInDrain() &&
		!isFromAnotherProcess(p.Drain, hb) && p.Drain.Busy == isBusy(hb)
	if p.Status != model.StatusHealthy && !keepsDraining {
		return false
	}
	return (hb.Incarnation == "" || hb.Incarnation == p.Incarnation) && state.SameNames(p.Reported, hb.Subscriptions) &&
		maps.Equal(p.Labels, hb.Labels) && state.SameNames(p.Pending, hb.Pending) && p.HandsOver == handsOver(p, hb)
}

func handsOver(p *state.Peer, hb *model.Heartbeat) bool {
	return p.Drain != nil && hb.HasPending && hb.HasSubscriptions
}

// servedSubscriptions returns the subscriptions that a healthy peer is responsible for: the running ones, and the ones
// that it is still stopping.
func servedSubscriptions(p *state.Peer) []string {
	if len(p.Pending) == 0 {
		return withinGrant(p, p.Reported)
	}
	starting := state.Without(p.Pending, p.Serves)
	return withinGrant(p, slices.Concat(p.Reported, state.Without(p.Pending, p.Reported, starting)))
}

// ApplyHeartbeat applies a heartbeat to its sender's record. Pass alive = true if the peer's heartbeat timeout has not
// expired. It returns ErrLimit if there is no room for a new peer.
func (r Rules) ApplyHeartbeat(d *state.Draft, hb *model.Heartbeat, alive bool, seen model.Seen) (model.Outcome, error) {
	old := r.CurrentPeer(d, state.Name(hb.Group, hb.InstanceID))
	d.PreviousHeartbeat = seen.Previous
	defer func() { d.PreviousHeartbeat = time.Time{} }()
	if old == nil {
		if err := r.admit(d, hb.Group); err != nil {
			return "", err
		}
		p := &state.Peer{Group: hb.Group, ID: hb.InstanceID, FirstSeen: d.Now, Transient: hb.Transient}
		r.recordToldTimeout(d, p, hb, seen.Timeout)
		r.applyReport(d, p, hb, true)
		r.makeHealthy(d, p, model.EventPeerJoined)
		return model.OutcomeAccepted, nil
	}
	if isSuperseded(old, hb.Incarnation, hb.Timestamp, alive) {
		if alive {
			r.recordIDConflict(d, old, hb)
		}
		r.recordReplacedHeartbeat(d, hb)
		return model.OutcomeIgnoredStale, nil
	}
	p := *old
	r.recordToldTimeout(d, &p, hb, seen.Timeout)
	restarted := hb.Incarnation != "" && p.Incarnation != "" && hb.Incarnation != p.Incarnation
	if restarted {
		endStuck(d, &p, nil)
		supersede(&p, hb.Incarnation, hb.Timestamp)
		// The old process's crash counts now that it has a successor.
		queueCrash(d, old, r.endOfStale(d, old), slices.Concat(old.Serves, old.Dropped()))
		p.StartedAt = d.Now.UTC()
		// After a problem, the peer must emit events again, so that its recovery is visible.
		p.Transient = hb.Transient && departsInOrder(old)
		if seen.Connected {
			awaitReplaced(d, &p, old.Incarnation)
		}
		seen = model.Seen{Newest: true}
	} else if hb.CanServe != nil && p.Placement != nil && uint64(hb.Follows) < p.Placement.SeenRevision {
		// The worker has already acknowledged a newer revision of its subscription list. So this heartbeat is out of
		// order, whatever its timestamp says.
		seen.Newest = false
	}
	if r.isLateHeartbeat(d, &p, hb, seen.SentAt) {
		seen.Newest = false
	}
	r.applyReport(d, &p, hb, seen.Newest)
	if seen.Newest && !r.isStillStuck(d, &p, hb) {
		endStuck(d, &p, hb)
	}
	outcome := model.OutcomeAccepted
	if !seen.Newest {
		outcome = model.OutcomeIgnoredOlder
	}
	switch {
	case p.Drain == nil && p.Status == model.StatusHealthy:
		p.Serves = servedSubscriptions(&p)
		r.updateYieldRanks(d, &p, old.Serves)
		r.dropUnreported(d, old, &p)
		putPeer(d, &p)
	case p.Drain == nil:
		r.makeHealthy(d, &p, model.EventPeerRecovered)
	case seen.Newest && r.shouldRejoin(d, &p, hb, &seen):
		if p.Incarnation == "" {
			p.RejoinedAt = d.Now.UTC()
		}
		p.UndoneDrain = p.Drain
		p.Drain = nil
		p.Overdue = false
		r.makeHealthy(d, &p, model.EventPeerRejoined)
		outcome = model.OutcomeRejoined
	default:
		r.heartbeatInDrain(d, old, &p, hb, &seen)
	}
	return outcome, nil
}

// applyReport updates the peer's record from a heartbeat. If the heartbeat arrived out of order, newest is false, and
// its subscriptions and labels are ignored.
func (r Rules) applyReport(d *state.Draft, p *state.Peer, hb *model.Heartbeat, newest bool) {
	p.LastSeen = d.Now.UTC()
	p.OverBus = hb.OverBus
	if p.Incarnation == "" && hb.Incarnation != "" {
		p.Incarnation = hb.Incarnation
		p.StartedAt = p.LastSeen
	}
	if newest {
		p.Reported = hb.Subscriptions
		p.Labels = hb.Labels
		p.NextRunWithin = hb.NextRunWithin
		p.Placement = r.PlacedWorkerFrom(hb)
		p.Pending = hb.Pending
		p.HandsOver = handsOver(p, hb)
		if !hb.Replacement {
			p.Replacement = nil
		} else if p.Replacement == nil {
			p.Replacement = &state.Replacement{}
		}
	}
}

// ExpirePeer applies a heartbeat timeout. A healthy peer turns stale. A peer that was shutting down is assumed to have
// stopped. The given time is when its last heartbeat arrived.
func (r Rules) ExpirePeer(d *state.Draft, name string, since time.Time) {
	old := d.Peers.Get(name)
	// If this leader has never heard the peer, the record's LastSeen may be hours old.
	d.PreviousHeartbeat = cmp.Or(since, d.Now.Add(-r.Timeout(d, state.GroupOf(name))))
	defer func() { d.PreviousHeartbeat = time.Time{} }()
	switch {
	case old == nil:
	case old.Status == model.StatusHealthy:
		p := *old
		p.LastSeen = model.Later(p.LastSeen, since.UTC())
		if began := d.Terms.BeganAt(); since.IsZero() && began.After(p.LastSeen) {
			p.SilentSince = began
		}
		r.markDeparted(d, &p, model.StatusStale, model.EventPeerStale)
	case old.Status == model.StatusDraining && old.HasTimeout():
		p := *old
		p.LastSeen = model.Later(p.LastSeen, since.UTC())
		p.WorkFinished = true
		r.markDeparted(d, &p, model.StatusTerminated, model.EventPeerTerminated)
	case old.Status == model.StatusTerminated && !old.WorkFinished:
		p := *old
		p.LastSeen = model.Later(p.LastSeen, since.UTC())
		p.WorkFinished = true
		p.Overdue = false
		putPeer(d, &p)
	}
}

// RecordAsStale creates the record of a peer that has never sent a heartbeat, if it has none and there is room.
func (r Rules) RecordAsStale(d *state.Draft, k model.PeerKey, firstSeen time.Time) {
	p := &state.Peer{Group: k.Group, ID: k.InstanceID, FirstSeen: firstSeen, Status: model.StatusUnknown}
	if d.Peers.Get(p.Name()) == nil && r.admit(d, k.Group) == nil {
		r.markDeparted(d, p, model.StatusStale, model.EventPeerStale)
	}
}

// RecordLifeline records whether the connection that reveals a crash of the peer's process reaches the service without
// a proxy.
func RecordLifeline(d *state.Draft, name, incarnation string, direct bool) {
	old := d.Peers.Get(name)
	if old == nil || old.Incarnation != incarnation {
		return
	}
	p := *old
	p.DirectIncarnation = ""
	if direct {
		p.DirectIncarnation = incarnation
	}
	putPeer(d, &p)
}

// RecordDisconnect records when a peer's connection closed, which becomes the end of its runs. Call it before the
// timeout is applied.
func RecordDisconnect(d *state.Draft, old *state.Peer, at time.Time) {
	p := *old
	p.DisconnectedAt = at.UTC()
	putPeer(d, &p)
}

// PlacedWorkerFrom extracts the subscriptions that a worker can serve, and its capacity, from a heartbeat. It returns
// nil if the sender picks its subscriptions itself.
func (r Rules) PlacedWorkerFrom(hb *model.Heartbeat) *state.PlacedWorker {
	if hb.CanServe == nil {
		return nil
	}
	w := &state.PlacedWorker{
		OfferID: state.OfferID(hb.CanServe), Capacity: r.MaxServed(), Refusals: hb.Cannot,
		SeenRevision: uint64(hb.Follows), Prepares: hb.Prepared != nil, Prepared: hb.Prepared, Unproved: hb.Unproved,
	}
	w.CrashCause = model.TruncateDetail(hb.CrashCause)
	if hb.Capacity > 0 {
		w.Capacity = int(min(hb.Capacity, int64(w.Capacity)))
	}
	return w
}
