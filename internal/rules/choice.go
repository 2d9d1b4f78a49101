package rules

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Placement chooses a worker greedily, for one subscription at a time. A worker fits if it offers the subscription, has
// not refused it, and has room. Among those, the one with the best rank wins, and the instance id breaks a tie. The
// rank prefers workers and versions on which the subscription has not failed, then the newest version, and then the
// lowest load. The choice moves no other subscription: balance evens out the loads later, once the fleet has settled.
//
// The choice does not compare all workers. The state keeps them in runs with the same offer and version, each sorted by
// load. Within a run, the least loaded worker wins unless the subscription has failed before. So it is enough to
// compare the first few of each run, and the cost grows with the number of runs, not with the number of workers.

// rank says how well a worker suits a subscription. The fields are compared in order, and false or less is better.
type rank struct {
	// avoided is true if the subscription failed to start on this worker, or still hangs there.
	avoided bool
	// crashedOnVersion is true if, during a rollout, an owner with this worker's version crashed recently.
	crashedOnVersion bool
	// passedOver is true if, during a rollout, the worker has an old version and will soon be replaced. It is also true
	// from twice the fair share, so that the first new worker does not get every subscription.
	passedOver bool
	// suspects counts the worker's subscriptions that may crash their owners, if this one may too. Keeping them apart
	// shows which one is the cause.
	suspects int
	// load counts the worker's subscriptions.
	load int
}

func (a rank) compare(b rank) int {
	return cmp.Or(
		falseFirst(a.avoided, b.avoided),
		falseFirst(a.crashedOnVersion, b.crashedOnVersion),
		falseFirst(a.passedOver, b.passedOver),
		cmp.Compare(a.suspects, b.suspects),
		cmp.Compare(a.load, b.load),
	)
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

const (
	// usualCandidates is how many workers of each run are compared. The subscription may have failed on one of them.
	usualCandidates = 2
	// suspectCandidates is that number for a subscription that may crash its owners, whose rank depends less on load.
	suspectCandidates = 100
)

// pick returns the best worker for a subscription. It returns nil if none fits, or while the fleet is gathering.
func (r *Rules) pick(d *state.Draft, x *state.Placement) *state.Peer {
	f := d.Fleets.Get(x.Group)
	if f == nil || gathering(&d.State, x.Group) {
		return nil
	}
	inRollout := !f.MixedSince.IsZero()
	fairShare := (d.Placements.In(x.Group, "")-1)/max(1, d.Peers.Workers(x.Group)) + 1
	candidates := usualCandidates
	if x.Suspect() {
		candidates = suspectCandidates
	}
	return r.best(&d.State, x, candidates, func(p *state.Peer) rank {
		own := rank{avoided: x.Avoids(p), load: d.Placements.Load(p.Group, p.ID)}
		if inRollout {
			own.crashedOnVersion = crashedOn(x, p.Version(), d.Now)
			own.passedOver = p.Version() != f.Newest || own.load >= 2*fairShare
		}
		if x.Suspect() {
			own.suspects = d.Placements.Suspects(p.Group, p.ID)
		}
		return own
	})
}

// crashedOn reports whether a subscription recently lost an owner that ran a version.
func crashedOn(x *state.Placement, version string, now time.Time) bool {
	return slices.ContainsFunc(x.Losses, func(l state.OwnerLoss) bool {
		return l.Version == version && now.Sub(l.At) <= restWindow
	})
}

// best returns the fitting worker with the best rank, or nil. It compares only the first candidates of each run.
func (r *Rules) best(s *state.State, x *state.Placement, candidates int, rankOf func(*state.Peer) rank) *state.Peer {
	var best *state.Peer
	var bestRank rank
	for run := range s.Candidates(x.Group, x.Subscription) {
		left := candidates + len(x.Abandoned) // the subscription avoids the abandoned processes, too
		for p := range run {
			if !r.fits(s, p, x) {
				continue
			}
			own := rankOf(p)
			if best == nil || cmp.Or(own.compare(bestRank), cmp.Compare(p.ID, best.ID)) < 0 {
				best = p
				bestRank = own
			}
			left--
			if left == 0 {
				break
			}
		}
	}
	return best
}

// fits reports whether a worker can take a subscription now. Besides its capacity, the size limit of its heartbeats
// must allow one more name.
func (r *Rules) fits(s *state.State, p *state.Peer, x *state.Placement) bool {
	if !p.Eligible() || !s.Offers.Has(p.Group, p.Worker.Offer, x.Subscription) {
		return false
	}
	_, refuses := p.Worker.Cannot[x.Subscription]
	load := s.Placements.Load(p.Group, p.ID)
	if x.Next == p.ID {
		load-- // the load already includes this subscription
	}
	names, bytes := s.Placements.ListSize(p.Group, p.ID)
	return !refuses && load < p.Worker.Capacity && names < r.maxServed() &&
		bytes+len(x.Subscription) <= model.DefaultLimits().SubscriptionsBytes
}
