package placement

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Rebalancing moves a subscription only if the receiving worker ends up with less load than the giving worker had: see
// maxWeight. Each such move lowers the sum of the squared loads, so rebalancing always terminates unless the weights
// change.

// balance moves one subscription away from the most loaded worker of a group that has one to give. If the subscription
// then fails, its new worker gets a setback: see recordSetback.
func balance(d *state.Draft, group string, immovable map[string]bool) {
	if words, until := choice.BalanceWait(&d.State, d.Now, group); words != "" {
		d.EnqueueGroupAt(group, until)
		return
	}
	skipped := len(immovable) > 0
	x, to := findMove(d, group, immovable)
	if x == nil {
		clear(immovable)
		if skipped { // later moves may have made room for the subscriptions of the skipped workers
			x, to = findMove(d, group, immovable)
		}
	}
	if x != nil {
		o := placementUpdate{Placement: new(*x), d: d}
		o.moveTo(o.recordChoice(to, state.ForBalance), "balancing")
		d.PutPlacement(o.Name(), o.Placement)
	}
}

// recordSetback makes rebalancing avoid a worker for longer, if a run that was moved there for balance or to make room
// has failed.
func (o *placementUpdate) recordSetback(run *state.Run, reason state.Reason) {
	old := o.peer(run.ID)
	if old == nil || !reason.IsOptional() {
		return
	}
	if setback := choice.SetbackAfter(&o.d.State, o.d.Now, old, run); setback != nil {
		p := *old
		p.Setback = setback
		o.d.PutPeer(&p)
	}
}

// slackPercent is the difference in load between two workers that a group with weights tolerates, as a percentage of
// the mean load. A lower value causes needless moves when weights fluctuate, and a higher one leaves the load more
// uneven.
const slackPercent = 28

// maxWeight returns the largest weight that may move between two workers with the given loads. It may be negative.
func maxWeight(d *state.Draft, group string, from, to int) int {
	gap := from - to
	workers := d.Peers.CountSharingLoad(group)
	switch {
	case d.Placements.HasWeights(group):
		// Beside one giant subscription, the mean is far above the loads of all other workers.
		slack := max(2, min(from, d.Placements.OwnedWeight(group)/workers)*slackPercent/100)
		// A heavy subscription needs only half of the slack. Otherwise a worker with a few could give none away.
		return min(2*(gap-slack), gap-slack/2)
	// Removing a member should not move others, unless the loads are far apart.
	case d.Fleets.Get(group).Relaxed:
		return gap - (3+d.Placements.Owned(group)/workers/10)*state.AverageWeight
	}
	return gap - state.AverageWeight
}

// findMove returns a subscription to move and its new worker, or nil. It schedules the group's next check.
func findMove(d *state.Draft, group string, immovable map[string]bool) (*state.Placement, *state.Peer) {
	least := d.LeastLoad(group)
	var receiver *state.Peer
	for from := range d.WorkersByLoad(group) {
		if maxWeight(d, group, d.Placements.Load(group, from.ID), least) <= 0 {
			break
		}
		if receiver == nil { // if no worker can get work yet, this saves a search for each subscription
			c := choice.InGroup(&d.State, d.Now, group)
			receiver = c.LeastLoadedAllowed()
			d.EnqueueGroupAt(group, c.RecheckAt)
			if receiver == nil {
				break
			}
			least = d.Placements.Load(group, receiver.ID)
		}
		if immovable[from.Name()] {
			continue
		}
		if x, to := findMoveFrom(d, from, least); x != nil {
			return x, to
		}
		immovable[from.Name()] = true
	}
	return nil, nil
}

func findMoveFrom(d *state.Draft, from *state.Peer, least int) (*state.Placement, *state.Peer) {
	working, load := stableSubscriptionsOn(d, from)
	heaviest := maxWeight(d, from.Group, load, least)
	working = slices.DeleteFunc(working, func(x *state.Placement) bool {
		return !x.PrepareAfter.IsZero() || x.PinnedTo != "" || x.Weight() > heaviest
	})
	for i, x := range working {
		to := bestInGroup(d, x, choice.ToBalance)
		if to != nil && x.Weight() <= maxWeight(d, from.Group, load, d.Placements.Load(from.Group, to.ID)) {
			return chooseSurplus(d, working[i:], load, to), to
		}
	}
	return nil, nil
}

// stableSubscriptionsOn returns the subscriptions that run healthily on a worker and are not about to move, and their
// total load. Rebalancing ignores the failing ones, because each of their retries would otherwise displace a healthy
// subscription.
func stableSubscriptionsOn(d *state.Draft, p *state.Peer) (working []*state.Placement, load int) {
	for x := range d.Placements.ServedBy(p.Group, p.ID) {
		if x.Preparation == nil {
			working = append(working, x)
			load += x.Weight()
		}
	}
	return working, load
}

// chooseSurplus chooses which of the movable subscriptions to move. It prefers the weight that leaves both workers
// nearest to equal. Among equal weights, it prefers the Kind in which the source worker's count most exceeds the
// target's. Kinds differ in cost, so each kind should be spread evenly. In a tie, the first subscription wins. The
// caller must ensure that owned[0] can move to the target.
func chooseSurplus(d *state.Draft, owned []*state.Placement, fromLoad int, to *state.Peer) *state.Placement {
	from := owned[0].Owner
	toLoad := d.Placements.Load(to.Group, to.ID)
	heaviest := maxWeight(d, to.Group, fromLoad, toLoad)
	gap := fromLoad - toLoad
	gapAfter := func(x *state.Placement) int { return max(gap-2*x.Weight(), 2*x.Weight()-gap) }
	leads := map[string]int{}
	leadOf := func(x *state.Placement) int {
		kind := x.Kind()
		if _, known := leads[kind]; !known {
			given := d.Placements.CountOfKind(to.Group, from.ID, kind)
			leads[kind] = given - d.Placements.CountOfKind(to.Group, to.ID, kind)
		}
		return leads[kind]
	}
	chosen := owned[0]
	maxLead := leadOf(chosen)
	for _, x := range owned[1:] {
		lead := leadOf(x)
		// Prefer the weight that evens the loads best, and then the kind of subscription of which the source worker has
		// most.
		better := gapAfter(x) < gapAfter(chosen) || gapAfter(x) == gapAfter(chosen) && lead > maxLead
		if better && x.Weight() <= heaviest && newChoice(d, x, choice.ToBalance).Allows(to) {
			chosen = x
			maxLead = lead
		}
	}
	return chosen
}
