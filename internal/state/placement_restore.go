package state

import (
	"iter"
	"time"
)

// VoidUpTo returns the highest fencing token of a group that is from before a known restore of the store, or 0.
func (s *State) VoidUpTo(group string) uint64 {
	upTo := s.Terms.record().VoidTokens
	if f := s.Fleets.Get(group); f != nil {
		return max(upTo, f.VoidTokens)
	}
	return upTo
}

// Void reports whether a subscription has its owner from before a known restore.
func (s *State) Void(x *Placement) bool { return x.Owned() && x.Token <= s.VoidUpTo(x.Group) }

// UnknownUntil returns until when a worker without a record may be running a subscription, or zero. That is so after
// the store was emptied or restored, unless the subscription has had an owner since.
func (s *State) UnknownUntil(x *Placement) (until time.Time) {
	if f := s.Fleets.Get(x.Group); f != nil && x.Token <= s.VoidUpTo(x.Group) {
		return f.GatherUntil
	}
	return until
}

// MarkRestored queues a group's workers and subscriptions, after a heartbeat has proved a restore. It leaves out the
// peers that choose their own subscriptions: after a small rollback of the store, their crashes must still be reported.
func (d *Draft) MarkRestored(group string) {
	for name, p := range d.Peers.All(group) {
		if p.Placed() {
			d.restoredPeers.Insert(name)
		}
	}
	for name := range d.Placements.All(group) {
		d.dirtyPlacements.Insert(name)
	}
	d.Restored = append(d.Restored, group)
}

// RestoredPeers pops and yields the names of the peers whose records may be from a backup.
func (d *Draft) RestoredPeers() iter.Seq[string] { return popAll(&d.restoredPeers) }
