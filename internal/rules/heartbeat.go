package rules

import (
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Unchanged reports whether a heartbeat would change nothing in the peer's record. The coordinator then answers it from
// memory.
func Unchanged(p *state.Peer, hb *model.Heartbeat) bool {
	if p == nil || p.Stuck != nil || hb.OverBus && !p.OverBus {
		return false
	}
	keepsDraining := p.Status == model.StatusDraining && busy(hb) && !isAnother(p.Drain, hb)
	if p.Status != model.StatusHealthy && !keepsDraining {
		return false
	}
	return (hb.Incarnation == "" || hb.Incarnation == p.Incarnation) && slices.Equal(p.Reported, hb.Subscriptions) &&
		maps.Equal(p.Labels, hb.Labels) && slices.Equal(p.Pending, hb.Pending) && p.HandsOver == handsOver(p, hb)
}

func handsOver(p *state.Peer, hb *model.Heartbeat) bool {
	return p.Drain != nil && hb.HasPending && hb.HasSubscriptions
}

// servedSubscriptions returns the subscriptions that a healthy peer is responsible for: the running ones, and the ones
// that it is still stopping.
func servedSubscriptions(p *state.Peer) []string {
	if len(p.Pending) == 0 {
		return p.Reported
	}
	starting := without(p.Pending, p.Serves)
	return slices.Concat(p.Reported, without(p.Pending, p.Reported, starting))
}

// Heartbeat applies a heartbeat that may change the peer's record. Pass alive = true if the peer's heartbeat timeout
// has not expired. It returns ErrLimit if there is no room for a new peer.
func (r *Rules) Heartbeat(
	d *state.Draft, hb *model.Heartbeat, alive bool, seen model.Seen,
) (model.Outcome, error) {
	offer, err := newOffer(d, hb)
	if err != nil {
		return "", err
	}
	if gap, revealed := revealedRestore(&d.State, hb); revealed {
		r.noteRestore(d, hb.Group, gap)
	}
	outcome, err := r.heartbeat(d, hb, alive, seen)
	if p := d.Peers.Get(state.Name(hb.Group, hb.InstanceID)); offer != nil && p.Placed() && !p.Gone() &&
		p.Worker.OfferID == offer.ID {
		d.PutOffer(offer)
	}
	return outcome, err
}

func (r *Rules) heartbeat(d *state.Draft, hb *model.Heartbeat, alive bool, seen model.Seen) (model.Outcome, error) {
	old := r.currentPeer(d, state.Name(hb.Group, hb.InstanceID))
	if old == nil {
		if err := r.admit(d, hb.Group); err != nil {
			return "", err
		}
		p := &state.Peer{Group: hb.Group, ID: hb.InstanceID, FirstSeen: d.Now, Transient: hb.Transient}
		r.applyReport(d, p, hb, true)
		r.makeHealthy(d, p, model.EventPeerJoined)
		return model.OutcomeAccepted, nil
	}
	if isSuperseded(old, hb.Incarnation, hb.Timestamp, alive) {
		if alive {
			r.noteIDConflict(d, old, hb)
		}
		r.noteReplacedHeartbeat(d, hb)
		return model.OutcomeIgnoredStale, nil
	}
	p := *old
	restarted := hb.Incarnation != "" && p.Incarnation != "" && hb.Incarnation != p.Incarnation
	if restarted {
		endStuck(d, &p, nil)
		supersede(&p, hb.Incarnation, hb.Timestamp)
		p.StartedAt = d.Now.UTC()
		p.Transient = hb.Transient && departsInOrder(old) // after trouble, events must show the recovery
		if seen.Connected {
			awaitReplaced(d, &p, old.Incarnation)
		}
		seen = model.Seen{Newest: true}
	} else if hb.CanServe != nil && p.Worker != nil && uint64(hb.Follows) < p.Worker.SeenRevision {
		// The worker has already acknowledged a newer revision of its subscription list. So this heartbeat is out of
		// order, whatever its timestamp says.
		seen.Newest = false
	}
	if r.wasOvertaken(d, &p, hb, seen.SentAt) {
		seen.Newest = false
	}
	r.applyReport(d, &p, hb, seen.Newest)
	if seen.Newest {
		endStuck(d, &p, hb)
	}
	outcome := model.OutcomeAccepted
	if !seen.Newest {
		outcome = model.OutcomeIgnoredOlder
	}
	switch {
	case p.Drain == nil && p.Status == model.StatusHealthy:
		p.Serves = servedSubscriptions(&p)
		r.rankReplaced(d, &p, old.Serves)
		r.dropUnreported(d, old, &p)
		d.PutPeer(&p)
	case p.Drain == nil:
		r.makeHealthy(d, &p, model.EventPeerRecovered)
	case seen.Newest && r.shouldRejoin(d, &p, hb, &seen):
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
func (r *Rules) applyReport(d *state.Draft, p *state.Peer, hb *model.Heartbeat, newest bool) {
	p.LastSeen = d.Now.UTC()
	p.OverBus = hb.OverBus
	if p.Incarnation == "" && hb.Incarnation != "" {
		p.Incarnation = hb.Incarnation
		p.StartedAt = p.LastSeen
	}
	if newest {
		p.Reported = hb.Subscriptions
		p.Labels = hb.Labels
		p.Worker = r.workerOf(hb)
		p.Pending = hb.Pending
		p.HandsOver = handsOver(p, hb)
	}
}

// maxEarlier is how many earlier incarnations are remembered.
const maxEarlier = 8

// isSuperseded reports whether a message comes from an old process that a newer one has replaced. The caller ignores
// such a message. After the newer process has died, fresh messages with the old incarnation are accepted again: a third
// process may be reusing that incarnation.
func isSuperseded(p *state.Peer, incarnation string, sent time.Time, alive bool) bool {
	if !IsEarlierIncarnation(p, incarnation) {
		return false
	}
	return alive && p.Status != model.StatusTerminated || !sent.IsZero() && !sent.After(p.RestartStamp)
}

// IsEarlierIncarnation reports whether an incarnation belongs to a process that a newer one has replaced.
func IsEarlierIncarnation(p *state.Peer, incarnation string) bool {
	return p != nil && incarnation != "" && slices.Contains(p.Earlier, incarnation)
}

// noteIDConflict records a heartbeat from a replaced process while the current one is alive. A single heartbeat may
// have been in transit during the restart. A second one, or one sent after the restart, proves that two processes use
// the id.
func (r *Rules) noteIDConflict(d *state.Draft, old *state.Peer, hb *model.Heartbeat) {
	p := *old
	now := d.Now.UTC()
	again := HasIDConflict(old, now, r.Timeout(p.Group))
	late := hb.Timestamp.IsZero() || !p.RestartStamp.IsZero() && hb.Timestamp.After(p.RestartStamp)
	confirmed := again && old.IDConflict.Confirmed
	p.IDConflict = &state.IDConflict{Incarnation: hb.Incarnation, LastSeen: now, Confirmed: confirmed || late || again}
	d.PutPeer(&p)
	if p.IDConflict.Confirmed && !confirmed {
		d.Emit(model.EventPeerIDConflict, model.EventData{
			Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation,
			Incarnations: []string{hb.Incarnation, p.Incarnation},
		})
	}
}

// HasIDConflict reports whether a replaced process has sent a heartbeat under the peer's id within the timeout.
func HasIDConflict(p *state.Peer, now time.Time, timeout time.Duration) bool {
	return p.IDConflict != nil && now.Sub(p.IDConflict.LastSeen) <= timeout
}

// supersede makes an incarnation the current one after the peer has restarted under the same id.
func supersede(p *state.Peer, incarnation string, sent time.Time) {
	earlier := slices.DeleteFunc(slices.Clone(p.Earlier), func(e string) bool { return e == incarnation })
	if p.Incarnation != "" {
		earlier = append(earlier, p.Incarnation)
	}
	p.Earlier = earlier[max(0, len(earlier)-maxEarlier):]
	p.Incarnation = incarnation
	p.RestartStamp = sent
	p.IDConflict = nil
	p.Replaced = slices.DeleteFunc(slices.Clone(p.Replaced),
		func(r state.Replaced) bool { return r.Incarnation == incarnation })
}

// ExpirePeer applies a heartbeat timeout. A healthy peer turns stale. A peer that was shutting down is assumed to have
// stopped. The given time is when its last heartbeat arrived.
func (r *Rules) ExpirePeer(d *state.Draft, name string, since time.Time) {
	old := d.Peers.Get(name)
	switch {
	case old == nil:
	case old.Status == model.StatusHealthy:
		p := *old
		p.LastSeen = model.Later(p.LastSeen, since.UTC())
		r.markDeparted(d, &p, model.StatusStale, model.EventPeerStale)
	case old.Status == model.StatusDraining && old.Placed():
		p := *old
		p.LastSeen = model.Later(p.LastSeen, since.UTC())
		p.WorkFinished = true
		r.markDeparted(d, &p, model.StatusTerminated, model.EventPeerTerminated)
	case old.Status == model.StatusTerminated && !old.WorkFinished:
		p := *old
		p.WorkFinished = true
		p.Overdue = false
		d.PutPeer(&p)
	}
}

// NoteDisconnect records when a peer's connection closed, before its timeout is applied. Its runs end then.
func NoteDisconnect(d *state.Draft, old *state.Peer, at time.Time) {
	p := *old
	p.DisconnectedAt = at.UTC()
	d.PutPeer(&p)
}

// Remove deletes a peer's record, and resolves its orphans as removed. It returns false if the peer is unknown.
func Remove(d *state.Draft, name, reason string) bool {
	old := d.Peers.Get(name)
	if old == nil {
		return false
	}
	endAlarmsOf(d, old)
	d.Emit(model.EventPeerRemoved, model.EventData{
		Group: old.Group, InstanceID: old.ID, PreviousStatus: old.Status, Reason: reason,
	})
	d.ForgetPeer(name)
	return true
}

// endAlarmsOf ends the open alarms of a peer whose record is about to go.
func endAlarmsOf(d *state.Draft, old *state.Peer) {
	p := *old
	endStuck(d, &p, nil)
	closeEpisode(d, &p, model.ResolvedRemoved)
}
