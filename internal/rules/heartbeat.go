package rules

import (
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Known reports whether a heartbeat brings nothing that lasts, so that presence alone has to hear of it.
func Known(p *state.Peer, hb *model.Heartbeat) bool {
	if p == nil || p.Stuck != nil ||
		p.Status != model.StatusHealthy &&
			(p.Status != model.StatusDraining || !busy(hb) || isAnother(p.Drain, hb)) {
		return false
	}
	return (hb.Incarnation == "" || hb.Incarnation == p.Incarnation) && slices.Equal(p.Reported, hb.Subscriptions) &&
		maps.Equal(p.Labels, hb.Labels) && slices.Equal(p.Pending, hb.Pending) && p.HandsOver == handsOver(p, hb)
}

func handsOver(p *state.Peer, hb *model.Heartbeat) bool {
	return p.Drain != nil && hb.HasPending && hb.HasSubscriptions
}

// serving is what a healthy peer serves: what it reports, and what it served before and is still stopping.
func serving(p *state.Peer) []string {
	if len(p.Pending) == 0 {
		return p.Reported
	}
	starting := without(p.Pending, p.Serves)
	return slices.Concat(p.Reported, without(p.Pending, p.Reported, starting))
}

// Heartbeat takes in one that brings something new; lives: somebody was heard under its id within the timeout.
// ErrLimit: there is no room for a new peer.
func (r *Rules) Heartbeat(
	d *state.Draft, hb *model.Heartbeat, lives bool, seen model.Seen,
) (model.Outcome, error) {
	offer, err := newOffer(d, hb)
	if err != nil {
		return "", err
	}
	if gap, revealed := revealedRestore(&d.State, hb); revealed {
		d.VoidTokens(hb.Group, gap.Began)
	}
	outcome, err := r.heartbeat(d, hb, lives, seen)
	if p := d.Peers.Get(state.Name(hb.Group, hb.InstanceID)); offer != nil && p.Placed() && !p.Gone() &&
		p.Worker.Offer == offer.ID {
		d.PutOffer(offer)
	}
	return outcome, err
}

func (r *Rules) heartbeat(d *state.Draft, hb *model.Heartbeat, lives bool, seen model.Seen) (model.Outcome, error) {
	old := r.peer(d, state.Name(hb.Group, hb.InstanceID))
	if old == nil {
		if err := r.admit(d, hb.Group); err != nil {
			return "", err
		}
		p := &state.Peer{Group: hb.Group, ID: hb.InstanceID, FirstSeen: d.Now}
		r.report(d, p, hb, true)
		r.comeBack(d, p, model.EventPeerJoined)
		return model.OutcomeAccepted, nil
	}
	if superseded(old, hb.Incarnation, hb.Timestamp, lives) {
		if lives {
			r.noteIDConflict(d, old, hb)
		}
		return model.OutcomeIgnoredStale, nil
	}
	p := *old
	restarted := hb.Incarnation != "" && p.Incarnation != "" && hb.Incarnation != p.Incarnation
	if restarted {
		endStuck(d, &p, nil)
		supersede(&p, hb.Incarnation, hb.Timestamp)
		p.StartedAt, seen = d.Now.UTC(), model.Seen{Newest: true}
	} else if hb.CanServe != nil && p.Worker != nil && uint64(hb.Follows) < p.Worker.Follows {
		seen.Newest = false // it was overtaken, whatever the clocks say
	}
	r.report(d, &p, hb, seen.Newest)
	if seen.Newest {
		endStuck(d, &p, hb)
	}
	outcome := model.OutcomeAccepted
	if !seen.Newest {
		outcome = model.OutcomeIgnoredOlder
	}
	switch {
	case p.Drain == nil && p.Status == model.StatusHealthy:
		p.Serves = serving(&p)
		r.rankReplaced(d, &p, old.Serves)
		r.dropUnreported(d, old, &p)
		d.PutPeer(&p)
	case p.Drain == nil:
		r.comeBack(d, &p, model.EventPeerRecovered)
	case seen.Newest && r.rejoins(d, &p, hb, &seen):
		p.Undone, p.Drain, p.Overdue = p.Drain, nil, false
		r.comeBack(d, &p, model.EventPeerRejoined)
		outcome = model.OutcomeRejoined
	default:
		r.drainOn(d, old, &p, hb, &seen)
	}
	return outcome, nil
}

// report takes what a heartbeat says of its sender.
func (r *Rules) report(d *state.Draft, p *state.Peer, hb *model.Heartbeat, newest bool) {
	p.LastSeen = d.Now.UTC()
	if p.Incarnation == "" && hb.Incarnation != "" {
		p.Incarnation, p.StartedAt = hb.Incarnation, p.LastSeen
	}
	if newest {
		p.Reported, p.Labels, p.Worker = hb.Subscriptions, hb.Labels, r.workerOf(hb)
		p.Pending, p.HandsOver = hb.Pending, handsOver(p, hb)
	}
}

// maxEarlier is how many earlier incarnations are remembered.
const maxEarlier = 8

// superseded: it was followed by another one that lives, or was sent before that one began. When the later one has
// fallen silent or finished, whoever sends is the peer: process numbers come again, and versions are rolled back.
func superseded(p *state.Peer, incarnation string, sent time.Time, lives bool) bool {
	if !Earlier(p, incarnation) {
		return false
	}
	return lives && p.Status != model.StatusTerminated || !sent.IsZero() && !sent.After(p.Began)
}

// Earlier reports whether an incarnation was followed by another one. What it sends says nothing about whether
// that one lives.
func Earlier(p *state.Peer, incarnation string) bool {
	return p != nil && incarnation != "" && slices.Contains(p.Earlier, incarnation)
}

// noteIDConflict takes down that an earlier process is heard while the present one lives. One heartbeat may have been
// under way when the process was restarted; one that was sent after that, or a second one, shows two processes under
// one id.
func (r *Rules) noteIDConflict(d *state.Draft, old *state.Peer, hb *model.Heartbeat) {
	p, now := *old, d.Now.UTC()
	again := HasIDConflict(old, now, r.Timeout(p.Group))
	late := hb.Timestamp.IsZero() || !p.Began.IsZero() && hb.Timestamp.After(p.Began)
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

// HasIDConflict reports whether another process was heard under a peer's id within the timeout.
func HasIDConflict(p *state.Peer, now time.Time, timeout time.Duration) bool {
	return p.IDConflict != nil && now.Sub(p.IDConflict.LastSeen) <= timeout
}

// supersede makes an incarnation the present one: the process was started anew under its id.
func supersede(p *state.Peer, incarnation string, sent time.Time) {
	earlier := slices.DeleteFunc(slices.Clone(p.Earlier), func(e string) bool { return e == incarnation })
	if p.Incarnation != "" {
		earlier = append(earlier, p.Incarnation)
	}
	p.Earlier = earlier[max(0, len(earlier)-maxEarlier):]
	p.Incarnation, p.Began, p.IDConflict = incarnation, sent, nil
}

// ExpirePeer concludes that a peer was not heard for its timeout since an instant: it is stale, or whoever waits for
// its end need not wait any more.
func (r *Rules) ExpirePeer(d *state.Draft, name string, since time.Time) {
	old := d.Peers.Get(name)
	switch {
	case old == nil:
	case old.Status == model.StatusHealthy:
		p := *old
		p.LastSeen = later(p.LastSeen, since.UTC())
		r.leave(d, &p, model.StatusStale, model.EventPeerStale)
	case old.Status == model.StatusDraining && old.Placed():
		p := *old
		p.LastSeen, p.WorkFinished = later(p.LastSeen, since.UTC()), true
		r.leave(d, &p, model.StatusTerminated, model.EventPeerTerminated)
	case old.Status == model.StatusTerminated && !old.WorkFinished:
		p := *old
		p.WorkFinished, p.Overdue = true, false
		d.PutPeer(&p)
	}
}

// Remove forgets a peer at once; what it left open is resolved as removed. False: nobody knows it.
func (r *Rules) Remove(d *state.Draft, name, reason string) bool {
	old := d.Peers.Get(name)
	if old == nil {
		return false
	}
	p := *old
	endStuck(d, &p, nil)
	r.closeEpisode(d, &p, model.ResolvedRemoved)
	d.Emit(model.EventPeerRemoved, model.EventData{
		Group: p.Group, InstanceID: p.ID, PreviousStatus: p.Status, Reason: reason,
	})
	d.ForgetPeer(name)
	return true
}
