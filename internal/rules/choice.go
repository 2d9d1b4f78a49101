package rules

import (
	"cmp"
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
// usualCandidates and failingCandidates.

// rank says how well a worker suits a subscription. The fields are compared in order. False beats true, and a lower
// number beats a higher one.
type rank struct {
	// hangs is true if the worker still runs the subscription after a forced handover.
	hangs bool
	// badVersion is true if the subscription has had two bad runs on the worker's version within the last hour.
	badVersion bool
	// leavesVersion is true if the streak is a single handler failure, and the worker runs a different version than
	// that run did. A retry on the same version shows whether the version is bad or the error was transient.
	leavesVersion bool
	// badRuns counts the subscription's bad runs on this instance id within the last hour.
	badRuns int
	// young is set only during a streak, for a process that started less than a minute ago. It catches a bad machine
	// whose instance id changes at each start.
	young bool
	// passedOver is set only during a rollout. It is true if the worker runs an old software version, or already has
	// twice the average load. The new version is that of the worker that joined last.
	passedOver bool
	// blame is set only if the subscription is suspected of causing a crash. It is the total blame of the suspects that
	// the worker already has. Spreading the suspects over workers reveals which one causes the crashes.
	blame int
	// load adds up the weights of the worker's subscriptions.
	load int
}

func (a rank) compare(b rank) int {
	return cmp.Or(
		falseFirst(a.hangs, b.hangs),
		falseFirst(a.badVersion, b.badVersion),
		falseFirst(a.leavesVersion, b.leavesVersion),
		cmp.Compare(a.badRuns, b.badRuns),
		falseFirst(a.young, b.young),
		falseFirst(a.passedOver, b.passedOver),
		cmp.Compare(a.blame, b.blame),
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
	// usualCandidates is how many equivalent workers are ranked, starting with the least loaded. One more is ranked for
	// each worker that the subscription may avoid.
	usualCandidates = 2
	// failingCandidates is how many equivalent workers are ranked for a subscription that is failing.
	failingCandidates = 100
	// badVersionAfter is how many bad runs make a subscription avoid a version.
	badVersionAfter = 2
	// youngFor is how long after its start a process is young.
	youngFor = time.Minute
)

// pick returns the best worker for a subscription, or nil if none can take it. It also returns nil for the first
// seconds of a new group, while more workers are joining.
func (r *Rules) pick(d *state.Draft, x *state.Placement) *state.Peer {
	return r.pickAmong(d, x, func(*state.Peer) bool { return true })
}

// pickOther is pick without the subscription's owner, and without the workers on which it hangs.
func (r *Rules) pickOther(d *state.Draft, x *state.Placement) *state.Peer {
	return r.pickAmong(d, x, func(p *state.Peer) bool { return p.ID != x.Owner.ID && !x.HangsOn(p) })
}

// pickAmong is pick among the allowed workers.
func (r *Rules) pickAmong(d *state.Draft, x *state.Placement, allowed func(*state.Peer) bool) *state.Peer {
	f := d.Fleets.Get(x.Group)
	if f == nil || gathering(&d.State, x.Group) {
		return nil
	}
	inRollout := !f.MixedSince.IsZero()
	fairShare := fairShareIn(d, x.Group)
	candidates := usualCandidates + len(x.Abandoned) + len(x.BadRuns)
	if x.Failing() {
		candidates = failingCandidates
	}
	admits := func(p *state.Peer) bool { return allowed(p) && trialAdmits(d, p, x) }
	return r.bestWorker(&d.State, x, candidates, admits, func(p *state.Peer) rank {
		own := rankByBadRuns(d, x, p)
		own.hangs = x.HangsOn(p)
		own.load = d.Placements.Load(p.Group, p.ID)
		if inRollout {
			own.passedOver = p.Version() != f.NewestVersion || own.load >= 2*fairShare
		}
		return own
	})
}

// fairShareIn returns the mean load of a group's workers if all subscriptions run, rounded up to whole subscriptions.
func fairShareIn(d *state.Draft, group string) int {
	subscriptions := (d.Placements.Weight(group)-1)/state.AverageWeight/d.Peers.Sharing(group) + 1
	return subscriptions * state.AverageWeight
}

// rankByBadRuns returns a rank with the fields that depend on the subscription's bad runs.
func rankByBadRuns(d *state.Draft, x *state.Placement, p *state.Peer) (own rank) {
	counts := countBadRuns(x, p, d.Now.Add(-badRunWindow))
	own.badVersion = counts.onVersion >= badVersionAfter
	own.badRuns = counts.onID
	if last := x.LastOfStreak(); last != nil {
		own.leavesVersion = x.Streak == 1 && last.Failed && p.Version() != last.Version
		own.young = d.Now.Sub(p.StartedAt) < youngFor
	}
	if version, found := versionOnProbation(x); found {
		own.leavesVersion = p.Version() != version
	}
	if x.Blame() > 0 {
		own.blame = d.Placements.BlameOn(p.Group, p.ID)
	}
	return own
}

// bestWorker returns the worker with the best rank among those that can take a subscription and are admitted, or nil.
// Among equivalent workers, it ranks only the given number of the least loaded.
func (r *Rules) bestWorker(
	s *state.State, x *state.Placement, candidates int, admits func(*state.Peer) bool, rankOf func(*state.Peer) rank,
) *state.Peer {
	var best *state.Peer
	var bestRank rank
	for run := range s.Candidates(x.Group, x.Subscription) {
		left := candidates
		for p := range run {
			if !admits(p) || !r.fits(s, p, x) {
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
// refused it, and must have free capacity. Subscriptions that the worker is still stopping count against its capacity.
// The worker's subscription list must also stay within the size limits of a heartbeat.
func (r *Rules) fits(s *state.State, p *state.Peer, x *state.Placement) bool {
	if !offers(s, p, x) {
		return false
	}
	count := s.Placements.Count(p.Group, p.ID)
	if x.Next == p.ID {
		count-- // it already includes this subscription
	}
	names, bytes := s.Placements.ListSize(p.Group, p.ID)
	if x.Preparer() == p.ID { // likewise
		names--
		bytes -= len(x.Subscription)
	}
	return count < p.Worker.Capacity && names < p.Worker.Capacity &&
		bytes+len(x.Subscription) <= model.DefaultLimits().SubscriptionsBytes
}

// offers reports whether a worker may get more work, lists a subscription in can_serve, and has not refused it.
func offers(s *state.State, p *state.Peer, x *state.Placement) bool {
	if !p.Eligible() {
		return false
	}
	_, refuses := p.Worker.Refusals[x.Subscription]
	return !refuses && s.Offered(p.Group, p.Worker.OfferID, x.Subscription)
}

// leastLoaded returns the admitted worker with the lowest load among those that can take x, or nil.
func (r *Rules) leastLoaded(d *state.Draft, x *state.Placement, admits func(*state.Peer) bool) *state.Peer {
	byLoad := func(p *state.Peer) rank { return rank{load: d.Placements.Load(p.Group, p.ID)} }
	return r.bestWorker(&d.State, x, 1, admits, byLoad)
}
