package rules

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Balancing moves a subscription only if load(to) + weight + slack <= load(from). Each such move lowers the sum of the
// squared loads. So while the weights stay the same, balancing comes to an end.

// balance moves one subscription away from a group's most loaded worker that has one to give. It does nothing if
// workers have recently joined or left. It also does nothing while a tenth of the subscriptions are starting, stopping
// or being prepared.
func (r *Rules) balance(d *state.Draft, group string, immovable map[string]bool) {
	f := d.Fleets.Get(group)
	if f == nil || d.Now.Before(settledAt(f)) {
		return
	}
	if d.Placements.InTransition(group) >= max(1, d.Placements.In(group, "")/10) {
		return
	}
	skipped := len(immovable) > 0
	x, to := r.findMove(d, group, immovable)
	if x == nil {
		clear(immovable)
		if skipped { // the moves since then may have made room for their subscriptions
			x, to = r.findMove(d, group, immovable)
		}
	}
	if x != nil {
		o := ownership{Placement: new(*x), d: d}
		o.moveTo(to, "balancing")
		d.PutPlacement(o.Name(), o.Placement)
	}
}

// slackPercent is the slack in a group with weights, as a part of the mean load. A lower one moves more on noise, and
// a higher one leaves the busiest worker busier.
const slackPercent = 26

// slackFor returns how much lighter than a giver with the given load a receiver must be, even with the moved
// subscription.
func slackFor(d *state.Draft, group string, load int) int {
	workers := d.Peers.Sharing(group)
	switch {
	case d.Placements.Weighed(group):
		// Beside one giant subscription, the mean is far above the loads of all other workers.
		return max(1, min(load, d.Placements.OwnedWeight(group)/workers)*slackPercent/100)
	case d.Fleets.Get(group).Relaxed:
		return (3 + d.Placements.Owned(group)/workers/10) * state.AverageWeight
	}
	return state.AverageWeight
}

// findMove returns a subscription to move and its new worker, or nil.
func (r *Rules) findMove(d *state.Draft, group string, immovable map[string]bool) (*state.Placement, *state.Peer) {
	startedBy := d.Now.Add(-leastAge(d, group))
	least := d.LeastLoad(group)
	for from := range d.LoadedAbove(group, least+slackFor(d, group, least)) {
		if immovable[from.Name()] {
			continue
		}
		load := d.Placements.Load(group, from.ID)
		// After a move, the receiver's load may be at most this.
		ceiling := load - slackFor(d, group, load)
		owned := slices.DeleteFunc(d.Placements.OwnedBy(group, from.ID), func(x *state.Placement) bool {
			return !movable(x) || x.PinnedTo != "" || least+x.Weight() > ceiling
		})
		slices.SortStableFunc(owned, func(a, b *state.Placement) int { return cmp.Compare(a.Token, b.Token) })
		for i, x := range owned {
			admits := func(p *state.Peer) bool { return !p.StartedAt.After(startedBy) && safeMove(d, x, from, p) }
			if to := r.leastLoaded(d, x, admits); to != nil && d.Placements.Load(group, to.ID)+x.Weight() <= ceiling {
				return r.surplus(d, owned[i:], from, to, ceiling), to
			}
		}
		immovable[from.Name()] = true
	}
	return nil, nil
}

// movable reports whether a subscription is serving and may be moved. If it is failing, or a bad run counts against its
// owner's version, it must stay. A move would interrupt the run that can end the alarm or clear the version.
func movable(x *state.Placement) bool {
	settled := x.Phase == model.PhaseServing && x.Preparation == nil && x.PrepareAfter.IsZero()
	return settled && !x.Failing() && !x.Convicts(x.Run.Version)
}

// surplus chooses which of the movable subscriptions to move. It prefers the weight that leaves both workers nearest to
// equal. Among equal weights, it prefers the Kind in which the source worker's count most exceeds the target's. Kinds
// differ in cost, so each kind should be spread evenly. In a tie, the first subscription wins. The caller must ensure
// that owned[0] can move to the target.
func (r *Rules) surplus(d *state.Draft, owned []*state.Placement, from, to *state.Peer, ceiling int) *state.Placement {
	load := d.Placements.Load(to.Group, to.ID)
	gap := d.Placements.Load(from.Group, from.ID) - load
	gapAfter := func(x *state.Placement) int { return max(gap-2*x.Weight(), 2*x.Weight()-gap) }
	leads := map[string]int{}
	leadOf := func(x *state.Placement) int {
		kind := x.Kind()
		if _, known := leads[kind]; !known {
			given := d.Placements.CountOfKind(from.Group, from.ID, kind)
			leads[kind] = given - d.Placements.CountOfKind(to.Group, to.ID, kind)
		}
		return leads[kind]
	}
	chosen := owned[0]
	mostLead := leadOf(chosen)
	for _, x := range owned[1:] {
		lead := leadOf(x)
		better := gapAfter(x) < gapAfter(chosen) || gapAfter(x) == gapAfter(chosen) && lead > mostLead
		if better && load+x.Weight() <= ceiling && r.fits(&d.State, to, x) && safeMove(d, x, from, to) {
			chosen = x
			mostLead = lead
		}
	}
	return chosen
}

// safeMove reports whether nothing suggests that a running subscription would do worse on another worker.
func safeMove(d *state.Draft, x *state.Placement, from, to *state.Peer) bool {
	counts := countBadRuns(x, to, d.Now.Add(-badRunWindow))
	switch {
	case x.HangsOn(to), x.FailedOn == to.ID, counts.onID > 1:
		return false
	case counts.onVersion >= badVersionAfter && to.Version() != from.Version():
		return false
	}
	// Avoid a target on which several handlers have failed. If they have failed on the source too, the workers are
	// probably not the cause, so allow the move.
	return !troubled(d, to) || troubled(d, from)
}

// troubledAfter is how many different handlers must fail on a worker before balancing gives it nothing.
const troubledAfter = 3

func troubled(d *state.Draft, p *state.Peer) bool {
	return d.Placements.FailedHandlers(p.Group, p.ID, d.Now.Add(-failureWindow), troubledAfter) == troubledAfter
}

// leastAge returns how long a process must have run before balancing gives it work. It doubles with each recent crash
// in the group. Otherwise a machine that crashes again and again would get healthy subscriptions after each restart.
func leastAge(d *state.Draft, group string) time.Duration {
	crashes := d.Placements.CrashedProcesses(group)
	if crashes == 0 {
		return 0
	}
	return min(settleAfter<<min(crashes-1, 10), restlessFor)
}
