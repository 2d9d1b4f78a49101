package rules

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// The service chooses a worker greedily, for one subscription at a time. A worker qualifies if it is healthy and not
// stuck, can serve the subscription, has not refused it, and has free capacity. Among those, the best rank wins, and
// the instance id breaks a tie. Usually that is the worker with the lowest load. The exceptions are past failures,
// rollouts, and subscriptions that may crash their owners: see the fields of rank. The choice moves no other
// subscription. Rebalancing evens out the loads later: see balance.go.
//
// For speed, the choice ranks only a few workers. Workers with the same version and the same can_serve list are
// equivalent, and an index sorts them by load. Only the least loaded ones of each such set are ranked: see
// usualCandidates and suspectCandidates.

// rank says how well a worker suits a subscription. The fields are compared in order. False beats true, and a lower
// number beats a higher one.
type rank struct {
	// avoided is true if the subscription has failed to start or to stop on this worker.
	avoided bool
	// crashedOnVersion is true if the subscription has recently crashed the software version that this worker runs. It
	// is set only during a rollout.
	crashedOnVersion bool
	// passedOver is set only during a rollout. It is true if the worker runs an old software version, or already has
	// twice the average load. The new version is that of the worker that joined last.
	passedOver bool
	// A subscription is a suspect if several of its owners have crashed. When a suspect is placed, this field counts
	// the other suspects on the worker. Spreading suspects over workers reveals which one causes the crashes.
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
	// usualCandidates is how many equivalent workers are ranked, starting with the least loaded. It is two, because the
	// subscription may have failed on the first one.
	usualCandidates = 2
	// suspectCandidates is how many equivalent workers are ranked if the subscription has crashed several owners.
	suspectCandidates = 100
)

// pick returns the best worker for a subscription, or nil if none can take it. It also returns nil for the first
// seconds of a new group, while more workers are joining.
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
	return r.bestWorker(&d.State, x, candidates, func(p *state.Peer) rank {
		own := rank{avoided: x.Avoids(p), load: d.Placements.Load(p.Group, p.ID)}
		if inRollout {
			own.crashedOnVersion = crashedOn(x, p.Version(), d.Now)
			own.passedOver = p.Version() != f.NewestVersion || own.load >= 2*fairShare
		}
		if x.Suspect() {
			own.suspects = d.Placements.Suspects(p.Group, p.ID)
		}
		return own
	})
}

// crashedOn reports whether one of a subscription's owners with the given version has crashed recently.
func crashedOn(x *state.Placement, version string, now time.Time) bool {
	return slices.ContainsFunc(x.CrashedOwners, func(l state.OwnerLoss) bool {
		return l.Version == version && now.Sub(l.At) <= restWindow
	})
}

// bestWorker returns the worker with the best rank among those that can take a subscription, or nil. Among equivalent
// workers, it ranks only the least loaded few.
func (r *Rules) bestWorker(
	s *state.State, x *state.Placement, candidates int, rankOf func(*state.Peer) rank,
) *state.Peer {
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

// fits reports whether a worker can take a subscription now. The worker must list it in can_serve, must not have
// refused it, and must have free capacity. The worker's subscription list must also stay within the size limits of a
// heartbeat.
func (r *Rules) fits(s *state.State, p *state.Peer, x *state.Placement) bool {
	if !p.Eligible() || !s.Offers.Has(p.Group, p.Worker.OfferID, x.Subscription) {
		return false
	}
	_, refuses := p.Worker.Refusals[x.Subscription]
	load := s.Placements.Load(p.Group, p.ID)
	if x.Next == p.ID {
		load-- // the load already includes this subscription
	}
	names, bytes := s.Placements.ListSize(p.Group, p.ID)
	return !refuses && load < p.Worker.Capacity && names < r.maxServed() &&
		bytes+len(x.Subscription) <= model.DefaultLimits().SubscriptionsBytes
}
