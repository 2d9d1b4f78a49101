package rules

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// workerOf returns the placement fields of a heartbeat, or nil if it has no can_serve.
func (r *Rules) workerOf(hb *model.Heartbeat) *state.Worker {
	if hb.CanServe == nil {
		return nil
	}
	w := &state.Worker{
		Offer: state.OfferID(hb.CanServe), Capacity: r.maxServed(), Cannot: hb.Cannot, Follows: uint64(hb.Follows),
	}
	if hb.Capacity > 0 {
		w.Capacity = int(min(hb.Capacity, int64(w.Capacity)))
	}
	return w
}

// maxServed returns the most subscriptions that one heartbeat may report.
func (r *Rules) maxServed() int {
	if r.MaxSubscriptions > 0 {
		return r.MaxSubscriptions
	}
	return model.DefaultLimits().Subscriptions
}

// OfferUnchanged reports whether a heartbeat's placement fields would change nothing that is stored. A newer revision
// matters only if it confirms a start or a stop, or proves a restore.
func (r *Rules) OfferUnchanged(s *state.State, p *state.Peer, hb *model.Heartbeat) bool {
	w := r.workerOf(hb)
	if w == nil || !w.Same(p.Worker) {
		return w == p.Worker
	}
	if _, revealed := revealedRestore(s, hb); revealed {
		return false
	}
	return (p.Gone() || s.Offers.Get(state.Name(p.Group, w.Offer)) != nil) &&
		!s.Placements.Confirms(p.Group, p.ID, p.Worker.Follows, w.Follows)
}

// newOffer returns the record for a heartbeat's can_serve list, or nil if that record already exists.
func newOffer(d *state.Draft, hb *model.Heartbeat) (*state.Offer, error) {
	if hb.CanServe == nil {
		return nil, nil
	}
	o := &state.Offer{Group: hb.Group, ID: state.OfferID(hb.CanServe), CanServe: hb.CanServe}
	if d.Offers.Get(state.Name(o.Group, o.ID)) != nil {
		return nil, nil
	}
	return o, roomForNames(d, o.Group, ranges.Count(o.CanServe))
}

// Serve returns the complete list of subscriptions that a process must run. It returns nil, which tells the worker to
// continue unchanged, in three cases:
//
//   - The peer is unknown, or placement is off for its group.
//   - The process runs a subscription that it is about to adopt. A list without that name would stop it.
//   - One of its fencing tokens is about to be replaced.
func (r *Rules) Serve(s *state.State, now time.Time, who model.PeerKey, incarnation string) *model.ServeList {
	w := s.Workloads.Of(who.Group)
	p := s.Peers.Get(state.Name(who.Group, who.InstanceID))
	if w.WatchOnly || p == nil {
		return nil
	}
	list := &model.ServeList{Revision: s.NewestEntry(), StopWhenCutOff: w.StopWhenCutOff}
	if !p.Placed() || p.Incarnation != incarnation {
		return list
	}
	unowned := state.Set(p.Reported)
	for _, x := range s.Placements.OwnedBy(p.Group, p.ID) {
		if x.Owner != p.Process() {
			continue
		}
		reported := unowned[x.Subscription]
		delete(unowned, x.Subscription)
		if needsNewToken(s, x, p, reported) {
			return nil
		}
		list.Changed = max(list.Changed, x.Listed)
		if x.Phase != model.PhaseStopping {
			list.Grants = append(list.Grants, model.Grant{Subscription: x.Subscription, Token: x.Token})
		}
	}
	for sub := range unowned {
		if r.willAdopt(s, now, p, sub) {
			return nil
		}
	}
	return list
}

func (r *Rules) willAdopt(s *state.State, now time.Time, p *state.Peer, sub string) bool {
	x := s.Placements.Get(state.Name(p.Group, sub))
	if x == nil {
		return s.Offers.Has(p.Group, p.Worker.Offer, sub)
	}
	return !x.Owned() && r.adopter(s, now, x, runnersOf(s, x)) == p
}
