package choice

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Purpose is why the rules look for a worker.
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
	// ToTry is for a marked subscription that tries the new version again.
	ToTry
	// ToRetry asks for a worker that ends the wait after a bad run early.
	ToRetry
	// ToSwap asks for a worker that could make room. For a marked subscription, that is one of an old version.
	ToSwap

	always = ^Purpose(0)
	// placing has the purposes for which a subscription must leave its place, or has none.
	placing = ToRun | ToMove
	// elective has the purposes for which a subscription runs, and may stay.
	elective = ToBalance | ToMakeRoom
)

// Choice compares workers for one purpose.
type Choice struct {
	*state.State

	now     time.Time
	group   string
	purpose Purpose
	// x is nil in a choice for the whole group.
	x *state.Placement
	// Reason says why Best has chosen its worker.
	Reason state.Reason
	// roomOn is a worker that counts as having room.
	roomOn *state.Peer
	// Again is the earliest time at which an objection lapses that has forbidden a worker, or zero.
	RecheckAt time.Time
	// Judged, if set, counts the workers that the choice looks at.
	Comparisons *int

	// The other fields are read once, for all workers.
	fleet        *state.Fleet
	rollout      rollout
	attempts     []failures.BadRun
	lostSetbacks [state.MaxSetbacks + 1]time.Time
	// trialEnds is zero unless the subscription's trial limits the choice.
	trialEnds time.Time
	// trialWaits is true if a less suspected subscription has yet to get its trial.
	trialWaits bool
}

// For begins a choice for a subscription. It is valid until the state changes.
func For(s *state.State, now time.Time, x *state.Placement, purpose Purpose) *Choice {
	c := InGroup(s, now, x.Group)
	c.x = x
	c.purpose = purpose
	switch {
	case purpose == ToTry:
		c.attempts = x.BadRuns
	case !x.FailureStatus().NeedsSecondTry():
		c.attempts = x.FailureStatus().FailedAttempts()
	}
	c.trialEnds = trialUntil(s, now, x)
	c.trialWaits = !c.trialEnds.IsZero() && s.Placements.LeastBlameAwaitingTrial(x.Group) < x.Blame()
	return c
}

// InGroup begins a choice that asks only which workers can get anything from balancing.
func InGroup(s *state.State, now time.Time, group string) *Choice {
	return &Choice{
		State: s, now: now, group: group, purpose: ToBalance, fleet: s.Fleets.Get(group),
		rollout: rolloutOf(s, now, group), lostSetbacks: s.Peers.SetbacksOfStale(group, now.Add(-setbacksFor+1)),
	}
}

// maxObjections is the room for the table's rows in a judgement.
const maxObjections = 32

// judgement says how well one worker suits the subscription.
type evaluation struct {
	worker *state.Peer
	// veto is the first objection that forbids the worker, or nil.
	veto *objection
	// costs has the cost of each objection that ranks, in the order of the table.
	costs [maxObjections]int
	// flawed is true if an equivalent worker with more load may be better.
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

// isShared reports whether the next workers in a set of equivalent ones have an objection too. Without labels, such a
// set has both versions of a rollout.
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

// maxRanked limits the search in a set of equivalent workers if all have a flaw, as in an outage.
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

// Receiver returns the least loaded worker that no objection forbids, or nil.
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

// AllowsIfRoom is Allows for a worker that would first give up one of its subscriptions.
func (c *Choice) AllowsIfRoom(p *state.Peer) bool {
	roomy := *c
	roomy.roomOn = p
	return roomy.Allows(p)
}

// Refusal returns the words of the objection that forbids a worker, such as "is full", or "".
func (c *Choice) Refusal(p *state.Peer) string {
	if veto := c.evaluate(p).veto; veto != nil {
		return veto.describe(c, p)
	}
	return ""
}
