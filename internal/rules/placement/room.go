package placement

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A subscription can lack a worker although the group has free capacity. All workers that can serve it may be full, as
// when only a new version offers it. Or it may keep failing on a new version, while the old workers are full. The rules
// then move another subscription off a full worker, and reserve the freed slot for this one.

// makeRoom moves one subscription off a full worker to make room for another, and reports whether it did. crowded
// remembers the full workers that it has already tried.
func makeRoom(d *state.Draft, group string, crowded map[string]bool) bool {
	if d.Peers.TotalCapacity(group) <= d.Placements.Owned(group) {
		return false
	}
	var needy []*state.Placement
	unneededOffers := map[string]bool{}
	for full := range d.FullWorkers(group) {
		if crowded[full.Name()] || unneededOffers[full.Placement.OfferID] {
			crowded[full.Name()] = true
			continue
		}
		if needy == nil {
			needy = needRoom(d, group)
		}
		if len(needy) == 0 {
			return false
		}
		if !slices.ContainsFunc(needy, func(x *state.Placement) bool { return choice.Offers(&d.State, full, x) }) {
			unneededOffers[full.Placement.OfferID] = len(full.Placement.Refusals) == 0
		} else if x := firstSuited(d, needy, full); x != nil && displace(d, full) {
			reserve(d, x, full)
			return true
		}
		crowded[full.Name()] = true
	}
	return false
}

// firstSuited returns the first subscription in needy that the full worker could take if it had room, or nil.
func firstSuited(d *state.Draft, needy []*state.Placement, full *state.Peer) *state.Placement {
	for _, x := range needy {
		if newChoice(d, x, choice.ToSwap).AllowsIfRoom(full) && len(runnersOf(&d.State, x)) == 0 {
			return x
		}
	}
	return nil
}

// needRoom returns a group's subscriptions for which room should be made.
func needRoom(d *state.Draft, group string) (needy []*state.Placement) {
	if d.Peers.DifferentOffers(group) > 1 { // with one offer, a subscription waits only if all workers are full
		for x := range d.Placements.Waiting(group) {
			if !x.Owned() && x.Next == "" && !x.AwaitsReturn && !x.OnTrial() {
				needy = append(needy, x)
			}
		}
	}
	for x := range d.Placements.BackingOff(group) {
		if x.Owned() || x.Resting || x.Pause != nil || !x.Failing() || x.VersionFailures == nil {
			continue
		}
		if newChoice(d, x, choice.ToSwap).Best() == nil {
			needy = append(needy, x)
		}
	}
	return needy
}

// displace moves one of a full worker's subscriptions to a worker with room, and reports whether one could move.
// It takes a pinned one last.
func displace(d *state.Draft, full *state.Peer) bool {
	owned := slices.Collect(d.Placements.ServedBy(full.Group, full.ID))
	pinnedLast := func(a, b *state.Placement) int { return cmp.Compare(a.PinnedTo, b.PinnedTo) }
	slices.SortStableFunc(owned, pinnedLast)
	for _, x := range owned {
		if x.Preparation != nil || !x.PrepareAfter.IsZero() {
			continue
		}
		if to := bestInGroup(d, x, choice.ToMakeRoom); to != nil {
			o := placementUpdate{Placement: new(*x), d: d}
			o.recordChoice(to, state.ForRoom)
			o.revoke(to.ID, model.RunMoved, "it makes room for a subscription that can run nowhere else")
			d.PutPlacement(o.Name(), o.Placement)
			return true
		}
	}
	return false
}

// reserve makes a worker the next owner of a free subscription, and ends the subscription's backoff. The grant follows
// once the worker has stopped another subscription and has room.
func reserve(d *state.Draft, x *state.Placement, to *state.Peer) {
	o := placementUpdate{Placement: new(*x), d: d}
	o.endBackoff()
	o.recordChoice(to, state.ForSwap)
	o.setNext(to.ID)
	d.PutPlacement(o.Name(), o.Placement)
}
