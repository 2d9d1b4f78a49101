package rules

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Placement chooses a worker greedily, for one subscription at a time. A worker fits if it is healthy and not stuck,
// offers the subscription, has not refused it, and has room. Among those, the best rank wins, and the instance id
// breaks a tie. Usually that is the worker with the lowest load. The type rank lists the exceptions: past failures,
// rollouts, and subscriptions that may crash their owners. The choice moves no other subscription. The function balance
// evens out the loads later, once the fleet has settled.
//
// The choice does not rank all workers. The state keeps the workers with room in runs of the same offer and version,
// each sorted by load. Within a run, the least loaded worker that fits wins, unless the subscription has failed before.
// So it is enough to rank the first two of each run, or the first hundred after crashes.

// rank says how well a worker suits a subscription. The fields are compared in order, and false or less is better.
type rank struct {
	// avoided is true if the subscription failed to start on this worker, or still hangs there.
	avoided bool
	// crashedOnVersion is true if, during a rollout, an owner with this worker's version crashed recently.
	crashedOnVersion bool
	// passedOver applies only during a rollout. It is true if the worker's version differs from that of the last worker
	// to join, because it will probably be replaced. It is also true if the worker has twice its fair share, so that
	// the first new worker does not get everything.
	passedOver bool
	// suspects is set only for a subscription whose owners have crashed repeatedly. It counts the other such
	// subscriptions on this worker. Spreading them out shows which one causes the crashes.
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
	// usualCandidates is how many workers of each offer and version are ranked. One is not enough, because the
	// subscription may have failed on it.
	usualCandidates = 2
	// suspectCandidates is how many are ranked for a subscription whose owners have crashed repeatedly. Load matters
	// less for it.
	suspectCandidates = 100
)

// pick returns the best worker for a subscription. It returns nil if no worker fits, or while placement waits for a new
// fleet's workers to join.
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

// crashedOn reports whether one of a subscription's owners with the given version has crashed recently.
func crashedOn(x *state.Placement, version string, now time.Time) bool {
	return slices.ContainsFunc(x.Losses, func(l state.OwnerLoss) bool {
		return l.Version == version && now.Sub(l.At) <= restWindow
	})
}

// best returns the worker with the best rank among those that can take a subscription, or nil. It ranks only the least
// loaded candidates of each offer and version.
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

// fits reports whether a worker can take a subscription now. The worker must offer it and have free capacity, and its
// heartbeats must have room for one more name.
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
