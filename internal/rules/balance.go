package rules

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/choice"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Balancing moves a subscription only if its receiver then stays below the load that the giver had: see mostWeight.
// Each such move lowers the sum of the squared loads. So while the weights stay the same, balancing comes to an end.

// balance moves one subscription away from a group's most loaded worker that has one to give. It does nothing if
// workers have recently joined or left. It also does nothing while a tenth of the subscriptions are starting, stopping
// or being prepared.
func balance(d *state.Draft, group string, immovable map[string]bool) {
	f := d.Fleets.Get(group)
	if f == nil || d.Now.Before(settledAt(f)) {
		return
	}
	if d.Placements.InTransition(group) >= max(1, d.Placements.In(group, "")/10) {
		return
	}
	skipped := len(immovable) > 0
	x, to := findMove(d, group, immovable)
	if x == nil {
		clear(immovable)
		if skipped { // the moves since then may have made room for their subscriptions
			x, to = findMove(d, group, immovable)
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
func findMove(d *state.Draft, group string, immovable map[string]bool) (*state.Placement, *state.Peer) {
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
			to := choose(d, x, choice.ToBalance).Best()
			if to != nil && x.Weight() <= mostWeight(d, group, load, d.Placements.Load(group, to.ID)) {
				return surplus(d, owned[i:], from, to), to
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
func surplus(d *state.Draft, owned []*state.Placement, from, to *state.Peer) *state.Placement {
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
		if better && x.Weight() <= heaviest && choose(d, x, choice.ToBalance).Allows(to) {
			chosen = x
			mostLead = lead
		}
	}
	return chosen
}
