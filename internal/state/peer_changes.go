package state

import (
	"cmp"
	"reflect"
	"slices"
)

// PutPeer writes a peer's record. The caller must not modify p afterwards, because readers share it. To change a peer's
// process or subscriptions, use package peers, which also updates the run history and the crash counts.
func (d *Draft) PutPeer(p *Peer) { d.replacePeer(p.Name(), p) }

// ForgetPeer removes a peer's record.
func (d *Draft) ForgetPeer(name string) { d.replacePeer(name, nil) }

func (d *Draft) replacePeer(name string, p *Peer) {
	old := d.Peers.Get(name)
	put(d, &d.Peers.Table, name, p)
	d.writtenPeers = append(d.writtenPeers, name)
	// A process that was replaced, or has begun to drain, may have to stop its work.
	if old != nil && p != nil && (old.Incarnation != p.Incarnation || old.Drains != p.Drains) {
		d.changedReplies = append(d.changedReplies, name)
	}
	old, p = stripUnchangedOrphans(old, p)
	d.enqueueClaims(name, old, p)
	changed := difference(old.served(), p.served())
	d.EnqueuePeer(name, changed)
	reportOnly := onlyReportChanged(old, p)
	orphaned := slices.Concat(old.orphaned(), p.orphaned())
	dropped := slices.Concat(old.Dropped(), p.Dropped())
	if reportOnly {
		dropped = difference(old.Dropped(), p.Dropped())
	}
	if d.Crashes.Len() > 0 { // a crash streak ends when its subscription's last orphan is resolved
		d.EnqueueStreaks(name, slices.DeleteFunc(distinct(orphaned, dropped), func(sub string) bool {
			return d.Crashes.Of(GroupOf(name), sub) == nil
		}), nil)
	}
	d.enqueuePlacements(name, old, p, slices.Concat(changed, orphaned, dropped), reportOnly)
	group := cmp.Or(p, old).Group
	d.enqueueStaffing(group)
	d.enqueueOutagesOfPeer(old, p, changed, orphaned)
	if d.Jobs.CountIn(group) > 0 {
		d.enqueueKnownJobs(group, slices.Concat(changed, orphaned, old.mayRun())...)
	}
	if old.episodeRef().Episode != nil || p.episodeRef().Episode != nil || cmp.Or(p, old).IsReplacement() {
		d.takeoverGroups = append(d.takeoverGroups, group)
	}
	for _, sub := range distinct(changed, orphaned) {
		if by := d.Peers.OrphanOwner(group, sub); by != nil {
			d.dirtyOrphans.Insert(Name(by.Group, by.ID, sub))
		}
	}
	for _, sub := range changed {
		for by := range d.Peers.KeysUnder(d.Peers.byDrop, group, sub) {
			d.dirtyOrphans.Insert(by)
		}
	}
	switch {
	case p == nil || p.Gone() || p.Episode == nil:
	case reportOnly:
		d.dirtyOrphans.Insert(Name(name, "")) // queues the peer itself, without its orphans
	default:
		d.dirtyOrphans.Insert(name)
	}
}

// onlyReportChanged is true if a healthy worker has only started, stopped, refused or orphaned subscriptions, or has
// followed a newer list. That cannot affect its other subscriptions and orphans, and it may have a thousand of them.
func onlyReportChanged(old, p *Peer) bool {
	if !old.Eligible() || !p.Eligible() {
		return false
	}
	if old.Placement.OfferID != p.Placement.OfferID || old.Placement.Capacity != p.Placement.Capacity {
		return false
	}
	if old.Placement.SeenRevision == 0 || p.Placement.SeenRevision < old.Placement.SeenRevision {
		return false
	}
	withOldReport := *p
	withOldReport.LastSeen = old.LastSeen
	withOldReport.Reported = old.Reported
	withOldReport.Serves = old.Serves
	withOldReport.Pending = old.Pending
	withOldReport.Drops = old.Drops
	withOldReport.Episode = old.Episode
	withOldReport.EpisodeCount = old.EpisodeCount
	withOldReport.Placement = old.Placement
	return reflect.DeepEqual(old, &withOldReport)
}

// enqueueClaims queues the active claims that a change of a peer may affect. These are the peer's own claims, and the
// claims on its subscriptions and orphans.
func (d *Draft) enqueueClaims(name string, old, p *Peer) {
	if d.Claims.Active() == 0 {
		return
	}
	group, id := SplitName(name)
	for claim := range d.Claims.OwnedBy(group, id) {
		d.dirtyClaims.Insert(claim)
	}
	left := slices.Concat(old.orphaned(), p.orphaned(), old.mayRun(), old.runsAsReplacement())
	for _, sub := range slices.Concat(old.served(), p.served(), left) {
		if on := Name(group, sub); d.Claims.Get(on).Active() {
			d.dirtyClaims.Insert(on)
		}
	}
}
