package choice

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Purpose is the reason for which the rules are choosing a worker. It determines which objections apply.
type Purpose uint16

// The purposes.
const (
	// ToRun is for a subscription without an owner, or whose owner drains.
	ToRun Purpose = 1 << iota
	// ToMove is for an operator's cordon, or a move or restart without a named worker.
	ToMove
	// ToObey is for an operator's move to a named worker.
	ToObey
	// ToBalance is for a move that evens out the loads.
	ToBalance
	// ToMakeRoom is for a move that frees a place for another subscription.
	ToMakeRoom
	// ToTry is for a subscription that has failed on a rollout's new version, and tries that version again.
	ToTry
	// ToRetry asks for a worker on which a failed subscription can be retried at once, without waiting for its backoff.
	ToRetry
	// ToSwap asks for a full worker that could make room. For a subscription that has failed on the new version, that
	// must be a worker of an old version.
	ToSwap

	always = ^Purpose(0)
	// placing has the purposes for which the subscription needs a new worker.
	placing = ToRun | ToMove
	// elective has the purposes for which the subscription is running, and could also stay where it is.
	elective = ToBalance | ToMakeRoom
)

// Choice ranks a group's workers for one subscription and one purpose.
type Choice struct {
	*state.State

	now     time.Time
	group   string
	purpose Purpose
	// x is the subscription's placement. It is nil if the choice is about the whole group.
	x *state.Placement
	// Reason says why Best has chosen its worker.
	Reason state.Reason
	// roomOn is a worker that is treated as if it had free capacity.
	roomOn *state.Peer
	// RecheckAt is the earliest time at which a worker that was ruled out may become eligible, or zero.
	RecheckAt time.Time
	// Comparisons, if not nil, is incremented for each worker that the choice evaluates.
	Comparisons *int

	// The remaining fields are computed once, and used for all workers.
	fleet        *state.Fleet
	rollout      rollout
	attempts     []failures.BadRun
	lostSetbacks [state.MaxSetbacks + 1]time.Time
	// trialEnds is when the search for the subscription that crashes workers stops restricting this choice, or zero if
	// it doesn't.
	trialEnds time.Time
	// trialWaits is true if a subscription that is less likely to have caused the crash must be tested first.
	trialWaits bool
}

// For begins a choice for a subscription. It is valid until the state changes.
func For(s *state.State, now time.Time, x *state.Placement, purpose Purpose) *Choice {
	c := InGroup(s, now, x.Group)
	c.x = x
	c.purpose = purpose
	switch {
	// Its streak has ended, but it must still avoid a bad machine, which would be the least loaded.
	case purpose == ToTry:
		c.attempts = x.BadRuns
	// Otherwise a fast rollout would move it through all old workers, and never pause.
	case !x.FailureStatus().NeedsSecondTry():
		c.attempts = x.FailureStatus().FailedAttempts()
	}
	c.trialEnds = trialUntil(s, now, x)
	c.trialWaits = !c.trialEnds.IsZero() && s.Placements.LeastBlameAwaitingTrial(x.Group) < x.Blame()
	return c
}

// InGroup returns a Choice without a subscription, which tells only which workers can get work from rebalancing.
func InGroup(s *state.State, now time.Time, group string) *Choice {
	return &Choice{
		State: s, now: now, group: group, purpose: ToBalance, fleet: s.Fleets.Get(group),
		rollout: rolloutOf(s, now, group), lostSetbacks: s.Peers.SetbacksOfStale(group, now.Add(-setbacksFor+1)),
	}
}

// maxObjections is the capacity of an evaluation's array of costs. It must be at least len(objections).
const maxObjections = 32

// evaluation says how well one worker suits the subscription.
type evaluation struct {
	worker *state.Peer
	// veto is the first objection that forbids the worker, or nil.
	veto *objection
	// costs has the penalty from each objection that only lowers the worker's rank, in the order of the objections
	// table.
	costs [maxObjections]int
	// flawed is true if the worker has a penalty that a more loaded worker of the same pool and version might not have.
	flawed bool
}

func (c *Choice) evaluate(p *state.Peer) evaluation {
	if c.Comparisons != nil {
		*c.Comparisons++
	}
	j := evaluation{worker: p}
	tried := hasTriedVersion(c, p)
	for i := range objections {
		switch o := &objections[i]; {
		case c.x == nil && !o.ofWorker, o.ofStreak && !tried:
		case o.ranks&c.purpose != 0:
			j.costs[i] = o.cost(c, p)
			j.flawed = j.flawed || j.costs[i] > 0 && !c.appliesToRest(o)
		case o.forbids&c.purpose != 0 && o.cost(c, p) > 0:
			j.veto = o
			c.scheduleRecheck(o.expiresAt(c, p))
			return j
		}
	}
	return j
}

// appliesToRest reports whether an objection to one worker also applies to the more loaded workers of the same pool and
// version, so that the search can stop. Without version labels, such a set has both versions of a rollout.
func (c *Choice) appliesToRest(o *objection) bool {
	return o.shared == byLoad || o.shared == byVersion && !c.rollout.Unlabelled()
}

func (c *Choice) scheduleRecheck(end time.Time) {
	if c.RecheckAt.IsZero() || !end.IsZero() && end.Before(c.RecheckAt) {
		c.RecheckAt = end
	}
}

func (j *evaluation) compare(other *evaluation) int {
	return cmp.Or(slices.Compare(j.costs[:], other.costs[:]), cmp.Compare(j.worker.ID, other.worker.ID))
}

// maxRanked limits how many workers of one pool and version are evaluated if all of them have a penalty, as in an
// outage.
const maxRanked = 100

// Best returns the best worker, or nil if all are forbidden. It also returns nil while a new group waits for more
// workers.
//
// For speed, it ranks only a few workers. Those of one version are equivalent if they have the same can_serve list, or
// the subscription's open range. An index sorts each such set by load, and Best stops at its first flawless worker.
func (c *Choice) Best() *state.Peer {
	if c.purpose&placing != 0 && (c.fleet == nil || c.Fleets.Gathering(c.x.Group)) {
		return nil
	}
	var best, lightest evaluation
	for equivalent := range c.Candidates(c.x.Group, c.x.Subscription) {
		left := maxRanked
		for p := range equivalent {
			j := c.evaluate(p)
			if !isOwner(c, p) && (lightest.worker == nil || load(c, p) < load(c, lightest.worker)) {
				lightest = j
			}
			if j.veto != nil && c.appliesToRest(j.veto) {
				break
			}
			if j.veto != nil {
				continue
			}
			if best.worker == nil || j.compare(&best) < 0 {
				best = j
			}
			left--
			if left == 0 || !j.flawed {
				break
			}
		}
	}
	if best.worker != nil && lightest.worker != nil && load(c, lightest.worker) < load(c, best.worker) {
		c.Reason = state.PassedOver(lightest.decisiveObjection(&best).words)
	}
	return best.worker
}

// LeastLoadedAllowed returns the least loaded worker that no objection forbids, or nil.
func (c *Choice) LeastLoadedAllowed() *state.Peer {
	for p := range c.LeastLoaded(c.group) {
		if c.Allows(p) {
			return p
		}
	}
	return nil
}

// Allows reports whether no objection forbids a worker.
func (c *Choice) Allows(p *state.Peer) bool { return c.evaluate(p).veto == nil }

// AllowsIfRoom is like Allows, but assumes that a full worker first gives up one of its subscriptions.
func (c *Choice) AllowsIfRoom(p *state.Peer) bool {
	roomy := *c
	roomy.roomOn = p
	return roomy.Allows(p)
}

// Refusal returns why a worker is ruled out, such as "is full", or "" if it is not.
func (c *Choice) Refusal(p *state.Peer) string {
	if veto := c.evaluate(p).veto; veto != nil {
		return veto.describe(c, p)
	}
	return ""
}
