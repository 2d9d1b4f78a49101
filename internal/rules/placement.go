package rules

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// A fleet is settled after settleAfter without a change, or after restlessFor with changes all the time. With
	// several versions it takes mixedSettleAfter and mixedFor.
	settleAfter, restlessFor   = 30 * time.Second, 10 * time.Minute
	mixedSettleAfter, mixedFor = 10 * time.Minute, time.Hour
	// The first worker of a fleet waits for more, so that it does not get everything.
	gatherFor, gatherAtMost = 3 * time.Second, 10 * time.Second
	// maxLooks bounds the subscriptions that one entry looks at. Looking writes nothing, so Full does not bound it.
	maxLooks = 2000
	// suspectCandidates is how many workers of a run are compared for a subscription that lost several owners.
	suspectCandidates = 100
)

// Place draws the conclusions about what should run, until the entry is full. Each stage waits for those before it.
func (r *Rules) Place(d *state.Draft) {
	var events batch
	defer events.emit(d, 0)
	looks := 0
	reconcile := func() (done bool) {
		for name := range d.DirtyPlacements() {
			r.reconcilePlacement(d, name, &events)
			events.emit(d, 1)
			if looks++; looks >= maxLooks || d.Full() {
				return false
			}
		}
		return true
	}
	if !reconcileFleets(d) || !reconcile() {
		return
	}
	// These remember offers for which nothing waits, and workers with nothing to give away.
	unneeded, immovable := map[string]bool{}, map[string]bool{}
	for name := range d.DirtySeats() {
		if !r.fill(d, d.Peers.Get(name), unneeded, reconcile) {
			d.MarkSeat(name)
			return
		}
	}
	for group := range d.DirtyBalance() {
		if r.balance(d, group, immovable); d.Full() || !reconcile() {
			return
		}
	}
}

func reconcileFleets(d *state.Draft) (done bool) {
	for !d.Full() {
		c, found := d.PopFleetChange()
		if !found {
			break
		}
		changeFleet(d, c)
	}
	for f := range state.WhileRoom(d, d.Fleets.Due(d.Now)) {
		putFleet(d, *f)
	}
	if d.Full() {
		return false
	}
	for o := range d.UnusedOffers() {
		if d.ForgetOffer(o); d.Full() {
			return false
		}
	}
	return true
}

func changeFleet(d *state.Draft, c state.FleetChange) {
	if d.Peers.Workers(c.Group) == 0 {
		d.PutFleet(c.Group, nil)
		return
	}
	now := d.Now.UTC()
	f := *cmp.Or(d.Fleets.Get(c.Group), &state.Fleet{Group: c.Group, GatheringSince: now})
	if now.Sub(f.ChangedAt) >= settleAfter {
		f.RestlessSince = now
	}
	if f.MixedSince = cmp.Or(f.MixedSince, now); !d.Peers.Mixed(c.Group) {
		f.MixedSince = time.Time{}
	}
	if f.ChangedAt = now; c.Joined != nil {
		f.Newest = c.Joined.Version()
	}
	putFleet(d, f)
}

// putFleet ends the gathering if it is over, and sets the next deadline.
func putFleet(d *state.Draft, f state.Fleet) {
	f.Due = settledAt(&f)
	if !f.GatheringSince.IsZero() {
		if end := earlier(f.ChangedAt.Add(gatherFor), f.GatheringSince.Add(gatherAtMost)); d.Now.Before(end) {
			f.Due = end
		} else {
			f.GatheringSince = time.Time{}
			for x := d.Placements.NextWaiting(f.Group, ""); x != nil; x = d.Placements.NextWaiting(f.Group, x.Name()) {
				d.MarkPlacement(x.Name())
			}
		}
	}
	if !d.Now.Before(f.Due) {
		f.Due = time.Time{}
	}
	d.PutFleet(f.Group, &f)
}

// settledAt is when served subscriptions may move.
func settledAt(f *state.Fleet) time.Time {
	if !f.MixedSince.IsZero() {
		return earlier(f.ChangedAt.Add(mixedSettleAfter), f.MixedSince.Add(mixedFor))
	}
	return earlier(f.ChangedAt.Add(settleAfter), f.RestlessSince.Add(restlessFor))
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func gathering(s *state.State, group string) bool {
	f := s.Fleets.Get(group)
	return f != nil && !f.GatheringSince.IsZero()
}

// fill looks at the waiting subscriptions that a worker could take, until it is full.
func (r *Rules) fill(d *state.Draft, p *state.Peer, unneeded map[string]bool, reconcile func() bool) (done bool) {
	if !p.Eligible() || gathering(&d.State, p.Group) || unneeded[state.Name(p.Group, p.Worker.Offer)] {
		return true
	}
	needed := false
	for x := d.Placements.NextWaiting(p.Group, ""); x != nil; x = d.Placements.NextWaiting(p.Group, x.Name()) {
		if d.Placements.Load(p.Group, p.ID) >= p.Worker.Capacity {
			return true
		}
		if !d.Offers.Has(p.Group, p.Worker.Offer, x.Subscription) {
			continue
		}
		needed = true
		// Leaving out what the worker cannot get keeps a long list from using up the looks again and again.
		if !r.fits(&d.State, p, x) || x.Returns && x.Last != p.ID ||
			!x.Owned() && slices.ContainsFunc(runnersOf(&d.State, x), func(by *state.Peer) bool { return by != p }) {
			continue
		}
		if d.MarkPlacement(x.Name()); !reconcile() {
			return false
		}
	}
	unneeded[state.Name(p.Group, p.Worker.Offer)] = !needed
	return true
}

// fits reports whether a worker can take a subscription now. It must also be able to report it in a heartbeat.
func (r *Rules) fits(s *state.State, p *state.Peer, x *state.Placement) bool {
	if !p.Eligible() || !s.Offers.Has(p.Group, p.Worker.Offer, x.Subscription) {
		return false
	}
	_, refuses := p.Worker.Cannot[x.Subscription]
	load := s.Placements.Load(p.Group, p.ID)
	if x.Next == p.ID {
		load--
	}
	names, bytes := s.Placements.Held(p.Group, p.ID)
	return !refuses && load < p.Worker.Capacity && names < r.maxServed() &&
		bytes+len(x.Subscription) <= model.DefaultLimits().SubscriptionsBytes
}

// pick is the best worker for a subscription; nil if none fits, or while the fleet gathers.
func (r *Rules) pick(d *state.Draft, x *state.Placement) *state.Peer {
	f := d.Fleets.Get(x.Group)
	if f == nil || gathering(&d.State, x.Group) {
		return nil
	}
	fair := (d.Placements.In(x.Group, "")-1)/max(1, d.Peers.Workers(x.Group)) + 1
	suspect, compared := len(x.Losses) >= state.SuspectAfter, 2 // one of two may have failed to start it
	if suspect {
		compared = suspectCandidates
	}
	return r.best(&d.State, x, compared+len(x.Abandoned), func(p *state.Peer) []int {
		load, mixed := d.Placements.Load(p.Group, p.ID), !f.MixedSince.IsZero()
		lostOnVersion := mixed && slices.ContainsFunc(x.Losses, func(l state.OwnerLoss) bool {
			return l.Version == p.Version() && d.Now.Sub(l.At) <= restWindow
		})
		outdated := mixed && (p.Version() != f.Newest || load >= 2*fair)
		return []int{
			oneIf(x.Avoids(p)), oneIf(lostOnVersion), oneIf(outdated),
			oneIf(suspect) * d.Placements.Suspects(p.Group, p.ID), load,
		}
	})
}

// best compares the first workers of each run that fit, by rank and then by id.
func (r *Rules) best(s *state.State, x *state.Placement, compared int, rank func(*state.Peer) []int) *state.Peer {
	var best *state.Peer
	var least []int
	for run := range s.Candidates(x.Group, x.Subscription) {
		left := compared
		for p := range run {
			if !r.fits(s, p, x) {
				continue
			}
			if own := rank(p); best == nil || cmp.Or(slices.Compare(own, least), cmp.Compare(p.ID, best.ID)) < 0 {
				best, least = p, own
			}
			if left--; left == 0 {
				break
			}
		}
	}
	return best
}

func oneIf(is bool) int {
	if is {
		return 1
	}
	return 0
}

// balance makes one move in a settled fleet, from the fullest worker to one with at least two fewer. The move marks
// the group dirty for the next. At most a tenth of the subscriptions is moving at a time.
func (r *Rules) balance(d *state.Draft, group string, immovable map[string]bool) {
	f := d.Fleets.Get(group)
	if f == nil || d.Now.Before(settledAt(f)) || d.Placements.Moving(group) >= max(1, d.Placements.In(group, "")/10) {
		return
	}
	skips := len(immovable) > 0
	x, to := r.surplus(&d.State, group, immovable)
	if x == nil {
		if clear(immovable); skips { // the moves meanwhile may have made room for what they have
			x, to = r.surplus(&d.State, group, immovable)
		}
	}
	if x != nil {
		o := ownership{Placement: new(*x), d: d}
		o.revoke(to.ID)
		d.PutPlacement(o.Name(), o.Placement)
	}
}

// surplus finds the move. A worker gives up what it has had for longest.
func (r *Rules) surplus(s *state.State, group string, immovable map[string]bool) (*state.Placement, *state.Peer) {
	for from := range s.Overloaded(group) {
		if immovable[from.Name()] {
			continue
		}
		owned := s.Placements.OwnedBy(group, from.ID)
		slices.SortStableFunc(owned, func(a, b *state.Placement) int { return cmp.Compare(a.Token, b.Token) })
		for _, x := range owned {
			if x.Phase != model.PhaseServing {
				continue
			}
			to := r.best(s, x, 2+len(x.Abandoned), func(p *state.Peer) []int {
				return []int{oneIf(x.Avoids(p)), s.Placements.Load(group, p.ID)}
			})
			if to != nil && !x.Avoids(to) &&
				s.Placements.Load(group, to.ID) <= s.Placements.Load(group, from.ID)-2 {
				return x, to
			}
		}
		immovable[from.Name()] = true
	}
	return nil, nil
}

// Move is a subscription that changes hands. From or To is "" for no worker.
type Move struct{ Subscription, From, To string }

// Successors says who would get the subscriptions of a worker that drained now. It changes d, which must be a copy.
func (r *Rules) Successors(d *state.Draft, p *state.Peer) (moves []Move) {
	leaving := *p
	leaving.Stuck = &state.Stuck{} // makes it ineligible, and changes nothing else
	d.PutPeer(&leaving)
	for _, x := range d.Placements.OwnedBy(p.Group, p.ID) {
		o := ownership{Placement: new(*x), d: d}
		if x.Phase != model.PhaseStopping {
			if to := r.pick(d, x); to != nil {
				o.revoke(to.ID)
				d.PutPlacement(o.Name(), o.Placement)
			}
		}
		moves = append(moves, Move{x.Subscription, p.ID, o.Next})
	}
	return moves
}
