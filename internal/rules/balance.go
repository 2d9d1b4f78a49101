package rules

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Balancing moves a subscription only if its receiver then stays below the load that the giver had: see mostWeight.
// Each such move lowers the sum of the squared loads. So while the weights stay the same, balancing comes to an end.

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

// slackPercent is the gap between two workers that a group with weights tolerates, as a part of the mean load. A lower
// one moves more on noise, and a higher one leaves the busiest worker busier.
const slackPercent = 28

// mostWeight returns the largest weight that may move between two workers with the given loads. It may be negative.
func mostWeight(d *state.Draft, group string, from, to int) int {
	gap := from - to
	workers := d.Peers.Sharing(group)
	switch {
	case d.Placements.Weighed(group):
		// Beside one giant subscription, the mean is far above the loads of all other workers.
		slack := max(2, min(from, d.Placements.OwnedWeight(group)/workers)*slackPercent/100)
		// A heavy subscription needs only half of the slack. Otherwise a worker with a few could give none away.
		return min(2*(gap-slack), gap-slack/2)
	case d.Fleets.Get(group).Relaxed:
		return gap - (3+d.Placements.Owned(group)/workers/10)*state.AverageWeight
	}
	return gap - state.AverageWeight
}

// findMove returns a subscription to move and its new worker, or nil.
func (r *Rules) findMove(d *state.Draft, group string, immovable map[string]bool) (*state.Placement, *state.Peer) {
	startedBy := d.Now.Add(-leastAge(d, group))
	least := d.LeastLoad(group)
	for from := range d.WorkersByLoad(group) {
		load := d.Placements.Load(group, from.ID)
		heaviest := mostWeight(d, group, load, least)
		if heaviest <= 0 {
			break
		}
		if immovable[from.Name()] {
			continue
		}
		owned := slices.DeleteFunc(d.Placements.OwnedBy(group, from.ID), func(x *state.Placement) bool {
			return !movable(x) || x.PinnedTo != "" || x.Weight() > heaviest
		})
		slices.SortStableFunc(owned, func(a, b *state.Placement) int { return cmp.Compare(a.Token, b.Token) })
		for i, x := range owned {
			admits := func(p *state.Peer) bool { return !p.StartedAt.After(startedBy) && safeMove(d, x, from, p) }
			to := r.leastLoaded(d, x, admits)
			if to != nil && x.Weight() <= mostWeight(d, group, load, d.Placements.Load(group, to.ID)) {
				return r.surplus(d, owned[i:], from, to), to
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
func (r *Rules) surplus(d *state.Draft, owned []*state.Placement, from, to *state.Peer) *state.Placement {
	fromLoad := d.Placements.Load(from.Group, from.ID)
	toLoad := d.Placements.Load(to.Group, to.ID)
	heaviest := mostWeight(d, from.Group, fromLoad, toLoad)
	gap := fromLoad - toLoad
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
		if better && x.Weight() <= heaviest && r.fits(&d.State, to, x) && safeMove(d, x, from, to) {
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
