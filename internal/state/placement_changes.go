package state

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// placementQueues has the subscriptions, workers and groups that placement must evaluate again after a change.
type placementQueues struct {
	dirtyPlacements, dirtyBalance, dirtyOffers tree.Set
	// dirtyHandovers is the subset of dirtyPlacements that is between two owners. Within a group, these are processed
	// first.
	dirtyHandovers tree.Set
	// dirtyLeavers names the draining workers whose running subscriptions are yet to be queued: see QueueDrains.
	dirtyLeavers tree.Set
	// drainsQueuedAt is when QueueDrains last processed all groups, including the overloaded ones.
	drainsQueuedAt time.Time
	// dirtyWorkers names the workers that may have room for more subscriptions now.
	dirtyWorkers tree.Set
	// dirtyRuns names the records of ended runs to check for deletion, because newer runs may have replaced those runs.
	dirtyRuns    tree.Set
	fleetChanges []FleetChange
	// groupChecks has the checks that EnqueueGroupAt has scheduled, sorted by time. nextCheck has the same keys by
	// group.
	groupChecks tree.Set
	nextCheck   map[string]string
	// rolloutCursor has each group's position in the search for subscriptions that have yet to run on the new version.
	rolloutCursor map[string]string
	// lastSuccess has, for each group in a rollout, the time at which a step last succeeded.
	lastSuccess map[string]time.Time
	// recoveries queues the subscriptions that work again, as their group and the time at which they began to fail.
	recoveries tree.Set
	// endedTrials queues the groups whose subscriptions are no longer suspected of having crashed a worker.
	endedTrials tree.Set
	// newWeights has the measured weights that are not stored yet, by the placement's name.
	newWeights tree.Counts
	// The queue of placements serves the groups round-robin. turnOf is the group being served, and turnLeft is how many
	// more of its placements are dequeued before the next group's turn.
	turnOf   string
	turnLeft int
}

// enqueuePlacements queues the subscriptions and workers that placement must evaluate again after a peer has changed.
// The parameter changed lists the subscriptions that the peer has started, stopped or orphaned.
func (d *Draft) enqueuePlacements(name string, old, p *Peer, changed []string, reportOnly bool) {
	group := cmp.Or(p, old).Group
	change := FleetChange{Group: group, Before: old, After: p}
	joined := change.Joined()
	if joined || old.Placed() != p.Placed() ||
		p.Placed() && (old.Gone() != p.Gone() || old.Version() != p.Version() || old.Cordoned() != p.Cordoned()) {
		opened := p.IsAvailable() && (!old.IsAvailable() || old.Version() != p.Version())
		change.FirstOfVersion = opened && d.Peers.CountAvailableOn(group, p.Version()) == 1
		d.fleetChanges = append(d.fleetChanges, change)
	}
	if old.Placed() && p.Placed() && old.Labels[model.AddressLabel] != p.Labels[model.AddressLabel] {
		d.rerouted = append(d.rerouted, group)
	}
	if old.Placed() {
		d.dirtyOffers.Insert(Name(group, old.Placement.OfferID))
	}
	if p.Eligible() && (joined || !old.Eligible() || !old.Placement.SameOffer(p.Placement)) {
		d.dirtyWorkers.Insert(name)
		d.dirtyBalance.Insert(group)
	}
	if d.Placements.CountIn(group, "") == 0 {
		return
	}
	d.enqueueReserved(name)
	if joined { // a process that seemed to have crashed may have come back
		for crashed := range d.Placements.KeysUnder(d.Placements.byCrashedProcess, group, p.ID, p.Incarnation) {
			d.dirtyPlacements.Insert(crashed)
		}
	}
	changed = slices.Concat(changed, old.pending(), p.pending())
	if reportOnly {
		d.enqueueUnsettled(p)
		changed = slices.Concat(
			changed,
			difference(old.Reported, p.Reported),
			difference(old.refusedSubscriptions(), p.refusedSubscriptions()),
		)
	} else {
		for placement := range d.Placements.KeysUnder(d.Placements.byOwner, Parts(name)...) {
			changed = append(changed, LastPart(placement))
		}
		changed = slices.Concat(changed, old.reportedForPlacement(), p.reportedForPlacement())
	}
	d.enqueueSubscriptions(group, changed, p)
}

// enqueueUnsettled queues a worker's subscriptions that are starting or stopping, or whose run has yet to prove
// healthy.
func (d *Draft) enqueueUnsettled(p *Peer) {
	for key := range d.Placements.KeysUnder(d.Placements.byUnconfirmed, p.Group, p.ID) {
		d.dirtyPlacements.Insert(Name(p.Group, LastPart(key)))
	}
	for x := range d.Placements.Unproved(p.Group, p.ID) {
		d.dirtyPlacements.Insert(x.Name())
	}
}

// enqueueReserved queues the subscriptions that wait for the given worker to have room, or to have prepared them.
func (d *Draft) enqueueReserved(worker string) {
	for name := range d.Placements.KeysUnder(d.Placements.byReservation, Parts(worker)...) {
		d.dirtyPlacements.Insert(name)
	}
}

// reportedForPlacement returns the subscriptions that a placed or departing worker reports. Any change of such a
// worker's record may affect their placements.
func (p *Peer) reportedForPlacement() []string {
	if p != nil && (p.Gone() || p.Placement != nil) {
		return p.Reported
	}
	return nil
}

// enqueueAllPlacements queues every placement for evaluation after a failover. The previous leader may have been an old
// version, which does not maintain placements.
func (d *Draft) enqueueAllPlacements() {
	for name := range d.Placements.All() {
		d.dirtyPlacements.Insert(name)
	}
	for group, w := range d.Workloads.All() {
		d.enqueueNames(group, w.Subscriptions)
	}
	for name := range d.Members.All() {
		d.dirtyPlacements.Insert(name)
	}
	groups := map[string]bool{}
	for name, o := range d.Offers.All() {
		d.enqueueNames(o.Group, o.CanServe)
		d.dirtyOffers.Insert(name)
		groups[o.Group] = true
	}
	for group := range d.Fleets.All() {
		groups[group] = true
	}
	for _, r := range d.Rollouts.All() {
		groups[r.Group] = true
	}
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		d.fleetChanges = append(d.fleetChanges, FleetChange{Group: group})
	}
	for _, s := range d.Stalls.All() {
		d.EnqueuePeer(Name(s.Group, s.InstanceID), nil)
		d.dirtyPlacements.Insert(Name(s.Group, s.Subscription))
		d.EnqueueOutage(Name(s.Group, s.Subscription))
	}
}

// QueueWeight makes the rules store a subscription's weight. 0 removes it.
func (d *Draft) QueueWeight(name string, weight int) { d.newWeights.Set(name, weight) }

// PopWeight removes and returns a queued weight. found is false if there is none.
func (d *Draft) PopWeight() (name string, weight int, found bool) { return d.newWeights.PopMin() }

// UnusedOffers pops and yields the stored can_serve lists that no healthy worker sends any more, so that they can be
// deleted.
func (d *Draft) UnusedOffers() iter.Seq[*Offer] {
	return func(yield func(*Offer) bool) {
		for name := range popAll(&d.dirtyOffers) {
			o := d.Offers.Get(name)
			if o != nil && d.Peers.Counter(d.Peers.workerCounts, o.Group, offering, o.ID) == 0 && !yield(o) {
				return
			}
		}
	}
}

// DirtyWorkers pops and yields the names of the workers that may have room for more subscriptions now.
func (d *Draft) DirtyWorkers() iter.Seq[string] { return popAll(&d.dirtyWorkers) }

// EnqueueWorker queues a worker, so that the rules look for more subscriptions to give to it.
func (d *Draft) EnqueueWorker(name string) { d.dirtyWorkers.Insert(name) }

// PutPlacement writes a placement, and queues the records that it affects. If x is nil, it deletes the placement.
func (d *Draft) PutPlacement(name string, x *Placement) {
	old := d.Placements.Get(name)
	if x != nil {
		if x.Next == "" {
			x.NextReason = ""
		}
		if x.Preparer() != x.Next {
			x.Preparation = nil
		}
	}
	put(d, &d.Placements.Table, name, x)
	group := cmp.Or(x, old).Group
	d.enqueueKnownJobs(group, cmp.Or(x, old).Subscription)
	d.enqueueStaffing(group)
	d.enqueueHandover(name, x)
	d.dirtyBalance.Insert(group)
	if d.Claims.Get(name).Active() {
		d.dirtyClaims.Insert(name)
	}
	for _, version := range []*Placement{old, x} {
		if version.Owned() {
			d.changedReplies = append(d.changedReplies, Name(group, version.Owner.ID))
		}
		if id := version.Preparer(); id != "" {
			d.changedReplies = append(d.changedReplies, Name(group, id))
		}
	}
	if id := old.CountsAgainst(); id != "" && (id != x.CountsAgainst() || old.OnTrial() && !x.OnTrial()) {
		d.dirtyWorkers.Insert(Name(group, id))
	}
	if old.awaitsTrial() && !x.awaitsTrial() {
		d.enqueueNextSuspects(group, old.Blame())
	}
	if old.Owned() && !x.Owned() {
		d.dirtyWorkers.Insert(Name(group, old.Owner.ID))
		d.enqueueReserved(Name(group, old.Owner.ID))
	}
	if old.ServingOn() != x.ServingOn() {
		d.rerouted = append(d.rerouted, group)
	}
	if x.Owned() && (old == nil || old.Token != x.Token) {
		d.granted = append(d.granted, x)
	}
}

// EnqueueOrphans makes the rules check a subscription's orphan again. That includes an orphan that is about to open,
// because a peer has just dropped the subscription. It reports whether there was any.
func (d *Draft) EnqueueOrphans(group, sub string) (found bool) {
	for name := range d.Peers.KeysUnder(d.Peers.byDrop, group, sub) {
		d.dirtyOrphans.Insert(Name(name, sub))
		found = true
	}
	if p := d.Peers.OrphanOwner(group, sub); p != nil && p.Episode.Find(sub).State != model.OrphanResolved {
		d.dirtyOrphans.Insert(Name(group, p.ID, sub))
		found = true
	}
	return found
}
