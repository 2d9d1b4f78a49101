package state

import (
	"iter"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// dirty has the queues of records that the rules must evaluate again. Records that do not fit into one ledger entry
// stay queued for the next.
type dirty struct {
	outageQueues
	repeatQueue
	groupSizes

	// dirtyOrphans queues the orphans that the rules must check again. A peer's name as the key stands for all its
	// orphans. The peer's name joined with a subscription stands for one orphan.
	dirtyOrphans tree.Set
	// dirtyPeers has the changed peers, in the order of their changes.
	dirtyPeers []DirtyPeer
	// jobNews has the jobs to evaluate, in the order of their news.
	jobNews []JobNews
	// dirtyStaffing names the groups whose workers must be counted.
	dirtyStaffing tree.Set
	// dirtyClaims names the claims that the rules must check again, because a related record has changed.
	dirtyClaims tree.Set
	// dirtyAssigned names the assigned subscriptions whose orphans have been dismissed or removed.
	dirtyAssigned tree.Set
	// removedNames has the subscriptions that a workload has stopped declaring.
	removedNames tree.Set
	// restoredPeers names the peers whose records may be from a backup.
	restoredPeers tree.Set
	// dirtyWatched names the groups whose watched rollout may have changed, and runChanges has what happened in each.
	dirtyWatched tree.Set
	runChanges   map[string][]RunChange
	// exits has the ends of processes that a rollout may have to log, in their order.
	exits []Exit
	// dirtyRunSets names the history records of watched runs that may be deleted, because newer runs may have replaced
	// them.
	dirtyRunSets tree.Set
}

// DirtyPeer is a queue element for a changed peer. It lists the subscriptions that the peer has started or stopped
// serving.
type DirtyPeer struct {
	Name    string
	Changed []string
	// OnlyStreaks is true if only the crash streaks of the Changed subscriptions need an update. End, if not nil, is
	// the process exit to count in those streaks.
	OnlyStreaks bool
	End         *ProcessEnd
}

// DirtyPeers pops and yields the changed peers. If the caller stops early, the others stay queued for the next ledger
// entry.
func (d *Draft) DirtyPeers() iter.Seq[DirtyPeer] {
	return func(yield func(DirtyPeer) bool) {
		for range len(d.dirtyPeers) + maxRequeued {
			if len(d.dirtyPeers) == 0 {
				return
			}
			next := d.dirtyPeers[0]
			d.dirtyPeers = d.dirtyPeers[1:]
			if !yield(next) {
				return
			}
		}
	}
}

// maxChangedAtOnce is how many of a peer's changed subscriptions the rules process in one step. Each subscription may
// cause a write, and the writes of one step must fit into one ledger entry.
const maxChangedAtOnce = 20

// EnqueuePeer queues a changed peer, so that the rules update the records that depend on it. Pass in changed the
// subscriptions that the peer has started or stopped serving.
func (d *Draft) EnqueuePeer(name string, changed []string) {
	d.enqueuePeer(DirtyPeer{Name: name, Changed: changed})
}

// EnqueueStreaks queues an update of the crash streaks of some of a peer's subscriptions. end is the process exit to
// count, or nil.
func (d *Draft) EnqueueStreaks(name string, subs []string, end *ProcessEnd) {
	if len(subs) > 0 {
		d.enqueuePeer(DirtyPeer{Name: name, Changed: subs, OnlyStreaks: true, End: end})
	}
}

func (d *Draft) enqueuePeer(m DirtyPeer) {
	for len(m.Changed) > maxChangedAtOnce {
		part := m
		part.Changed = m.Changed[:maxChangedAtOnce]
		d.dirtyPeers = append(d.dirtyPeers, part)
		m.Changed = m.Changed[maxChangedAtOnce:]
	}
	d.dirtyPeers = append(d.dirtyPeers, m)
}

// Exit is the end of a process, with its peer's record before and after it.
type Exit struct {
	Old, Next *Peer
	End       *ProcessEnd
}

// EnqueueExit queues the end of a process for the log of its group's rollout, if the group has had one.
func (d *Draft) EnqueueExit(e Exit) {
	if d.NewestRollout(e.Old.Group) != nil {
		d.exits = append(d.exits, e)
	}
}

// Exits pops and yields the queued ends of processes.
func (d *Draft) Exits() iter.Seq[Exit] {
	return func(yield func(Exit) bool) {
		for len(d.exits) > 0 {
			next := d.exits[0]
			d.exits = d.exits[1:]
			if !yield(next) {
				return
			}
		}
	}
}

// DirtyClaims pops and yields the names of the claims that the rules must evaluate again.
func (d *Draft) DirtyClaims() iter.Seq[string] { return popAll(&d.dirtyClaims) }

// EnqueueAssigned queues a subscription that is no longer wanted, if an assignment names it.
func (d *Draft) EnqueueAssigned(group, subscription string) {
	if d.Assignments.Span(d.Assignments.bySubscription, group, subscription).Count() > 0 {
		d.dirtyAssigned.Insert(Name(group, subscription))
	}
}

// DirtyAssigned pops and yields the names of the subscriptions that the rules must withdraw from their assignments.
func (d *Draft) DirtyAssigned() iter.Seq[string] { return popAll(&d.dirtyAssigned) }

// DirtyOrphans pops and yields the peers whose orphans must be evaluated again. Each peer comes with a filter for the
// affected subscriptions.
func (d *Draft) DirtyOrphans() iter.Seq2[string, func(subscription string) bool] {
	return func(yield func(string, func(string) bool) bool) {
		for first := range popAll(&d.dirtyOrphans) {
			name := PeerName(PeerKeyOf(first))
			subs := map[string]bool{strings.TrimPrefix(first, name+sep): true}
			for key, _ := d.dirtyOrphans.Min(); strings.HasPrefix(key, name+sep); key, _ = d.dirtyOrphans.Min() {
				d.dirtyOrphans.Delete(key)
				subs[key[len(name+sep):]] = true
			}
			if !yield(name, func(sub string) bool { return first == name || subs[sub] }) {
				return
			}
		}
	}
}

// enqueueSharedWork queues the subscriptions that several peers list, so that the rules check them for conflicts. An
// empty group selects all groups.
func (d *Draft) enqueueSharedWork(group string) {
	for _, k := range d.Peers.Subscriptions(group).From("") {
		if d.Peers.Counter(d.Peers.subscriptionCounts, k.Group, k.Subscription) > 1 {
			d.EnqueuePeer(Name(k.Group, ""), []string{k.Subscription})
		}
	}
}

// EnqueueAll queues every record that may need evaluating. A new leader calls it, because the previous leader's
// queues were only in memory.
func (d *Draft) EnqueueAll() {
	d.enqueueAllPlacements()
	for _, a := range d.Assignments.All() {
		if a.Open() {
			d.EnqueuePeer(Name(a.Group, a.Target), nil)
		}
	}
	for _, r := range d.Directives.All() {
		d.EnqueuePeer(Name(r.Group, r.ID), nil)
	}
	for _, w := range d.Withheld.All() {
		if w.Parsed.Data.InstanceID != "" {
			d.EnqueuePeer(w.Peer(), nil)
		}
	}
	d.enqueueSharedWork("")
	for _, c := range d.Conflicts.All() {
		d.EnqueuePeer(Name(c.Group, ""), []string{c.Subscription})
	}
	for _, c := range d.Crashes.All() {
		d.EnqueuePeer(Name(c.Group, ""), []string{c.Subscription})
		d.EnqueueOutage(c.Name())
	}
	for name, c := range d.Claims.All() {
		if c.Active() {
			d.dirtyClaims.Insert(name)
		}
	}
	d.enqueueAlarmedPeers()
	for name := range d.Outages.All() {
		d.EnqueueOutage(name)
	}
	d.enqueueOrphanedWork("")
	d.enqueueWatchedGroups()
	d.enqueueAllJobs()
	for group := range d.Workloads.All() {
		d.enqueueStaffing(group)
	}
	for group := range d.Staffings.All() {
		d.enqueueStaffing(group)
	}
	d.enqueueAlarmedCheckpoints()
	d.enqueueAllSizes()
	restored := d.Terms.FollowsRestore()
	for name, p := range d.Peers.All() {
		if restored {
			d.restoredPeers.Insert(name)
		}
		if p.Episode != nil || len(p.Drops) > 0 {
			d.dirtyOrphans.Insert(name)
		}
		// Open orphans need their repeats. Older releases store no alarm record for an overdue or stuck peer.
		if p.HasOrphans() || p.Overdue || p.Stuck != nil {
			d.EnqueuePeer(name, nil)
		}
	}
}
