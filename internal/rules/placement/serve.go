package placement

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// ServiceLimit returns the service's --max-subscriptions if that is what limits one of a group's workers, and 0 if all
// workers have a lower capacity of their own.
func (r Rules) ServiceLimit(s *state.State, group string) int {
	for capacity := range s.Peers.Capacities(group) {
		if capacity >= r.MaxServed() {
			return r.MaxServed()
		}
	}
	return 0
}

// OfferUnchanged reports whether a heartbeat needs no write to the peer's Placement field. A write is needed if the
// worker's offer has changed, if the heartbeat acknowledges an order to start or stop a subscription, or if it ends a
// streak.
func (r Rules) OfferUnchanged(s *state.State, now time.Time, p *state.Peer, hb *model.Heartbeat) bool {
	w := r.peers().PlacedWorkerFrom(hb)
	if w == nil || !w.SameOffer(p.Placement) {
		return w == p.Placement
	}
	if w.Prepares != p.Placement.Prepares || !slices.Equal(w.Prepared, p.Placement.Prepared) ||
		!slices.Equal(w.Unproved, p.Placement.Unproved) {
		return false
	}
	if RevealsRestore(s, hb) || provesRunHealthy(s, now, hb) {
		return false
	}
	return (p.Gone() || s.Offers.Get(state.Name(p.Group, w.OfferID)) != nil) &&
		!s.Placements.ConfirmsChange(p.Group, p.ID, p.Placement.SeenRevision, w.SeenRevision)
}

// NewOffer returns the record for a heartbeat's can_serve list, or nil if that record already exists.
func (r Rules) NewOffer(d *state.Draft, hb *model.Heartbeat) (*state.Offer, error) {
	if hb.CanServe == nil {
		return nil, nil
	}
	if d.Offers.Get(state.Name(hb.Group, state.OfferID(hb.CanServe))) != nil {
		return nil, nil
	}
	o := state.NewOffer(hb.Group, hb.CanServe)
	return o, r.roomForNames(d, o.Group, ranges.Count(o.CanServe))
}

// StoreOffer stores the result of NewOffer, if the heartbeat has left its sender healthy and with that can_serve list.
func StoreOffer(d *state.Draft, hb *model.Heartbeat, offer *state.Offer) {
	if offer == nil {
		return
	}
	if p := d.Peers.Get(state.PeerName(hb.Key())); p.Placed() && !p.Gone() && p.Placement.OfferID == offer.ID {
		d.PutOffer(offer)
	}
}

// ServeList returns the complete list of subscriptions that a worker must run.
//
// A nil result tells the worker to continue unchanged. The result is nil for an unknown peer, and if the group's
// placement is off. It is also nil while the worker waits for a new token, or is about to become the owner of something
// it already runs.
func (r Rules) ServeList(s *state.State, now time.Time, who model.PeerKey, incarnation string) *model.ServeList {
	w := s.Workloads.Of(who.Group)
	p := s.Peers.Get(state.Name(who.Group, who.InstanceID))
	if p == nil {
		return nil
	}
	list := &model.ServeList{Revision: s.NewestEntry(), StopWhenCutOff: w.StopWhenCutOff}
	if w.WatchOnly {
		if p.Drain != nil && !p.Drain.Unconfirmed && p.Drain.Incarnation == incarnation {
			return list // the worker is leaving, and must not wait for a successor
		}
		return nil
	}
	if !p.Placed() || p.Incarnation != incarnation {
		return list
	}
	unowned := state.Set(p.Reported)
	void := s.LastVoidToken(p.Group)
	for _, x := range s.Placements.OwnedBy(p.Group, p.ID) {
		if x.Owner != p.Process() || x.Token <= void {
			continue
		}
		reported := unowned[x.Subscription]
		delete(unowned, x.Subscription)
		if needsNewToken(s, x, p, reported) {
			return nil
		}
		list.Changed = max(list.Changed, x.ListRevision)
		g := model.Grant{Subscription: x.Subscription, Token: x.Token, ExtraStep: x.ExtraStep}
		switch {
		case x.Phase == model.PhaseStopping:
			list.Stops = append(list.Stops, r.stopOf(s, x))
		// Omit the config, so that responses stay small while nothing changes.
		case x.Phase == model.PhaseServing && reported:
			list.Grants = append(list.Grants, g)
		case !configOutdated(s, x):
			g.Config = configOf(s, x)
			addCheckpoint(s, &g, x)
			list.Grants = append(list.Grants, g)
		}
	}
	for sub := range unowned {
		if willAdopt(s, now, p, sub) {
			return nil
		}
	}
	addPreparations(s, p, list)
	return list
}

func (r Rules) stopOf(s *state.State, x *state.Placement) model.Stop {
	stop := model.Stop{Subscription: x.Subscription, Token: x.Token, Reason: cmp.Or(x.Run.End, model.RunMoved)}
	stop.Last = stop.Reason == model.RunDrained && x.Next == "" && !s.AnyOffer(x.Group, x.Subscription)
	stop.Patience = r.stepWaitFor(s, x)
	return stop
}

func addPreparations(s *state.State, p *state.Peer, list *model.ServeList) {
	if !p.Placement.Prepares {
		return
	}
	for _, x := range s.Placements.PreparedBy(p.Group, p.Process()) {
		list.Changed = max(list.Changed, x.Preparation.Revision)
		list.Prepare = append(list.Prepare, model.Grant{Subscription: x.Subscription, Config: configOf(s, x)})
	}
}

func willAdopt(s *state.State, now time.Time, p *state.Peer, sub string) bool {
	x := s.Placements.Get(state.Name(p.Group, sub))
	if x == nil {
		return s.Offered(p.Group, p.Placement.OfferID, sub)
	}
	return s.HasVoidOwner(x) || !x.Owned() && workerToAdopt(s, now, x, runnersOf(s, x)) == p
}
