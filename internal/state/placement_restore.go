package state

import (
	"iter"
	"slices"
	"time"
)

// LastVoidToken returns a group's highest fencing token that a restore from a backup has invalidated, or 0.
func (s *State) LastVoidToken(group string) uint64 {
	upTo := s.Terms.record().VoidTokens
	if f := s.Fleets.Get(group); f != nil {
		return max(upTo, f.VoidTokens)
	}
	return upTo
}

// HasVoidOwner reports whether a subscription's owner was recorded before the store was restored from a backup, and so
// may be out of date.
func (s *State) HasVoidOwner(x *Placement) bool {
	return x.Owned() && x.Token <= s.LastVoidToken(x.Group)
}

// OwnerUnknownUntil returns the time until which a worker that the service does not know may be running the
// subscription, or zero. That can happen after the store was emptied or restored, unless the subscription has had an
// owner since.
func (s *State) OwnerUnknownUntil(x *Placement) (until time.Time) {
	if f := s.Fleets.Get(x.Group); f != nil && x.Token <= s.LastVoidToken(x.Group) {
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

// ReadCheckpoints returns a state with only the checkpoints of a store's records, their former values and alarms, and
// the terms. It skips the records that it cannot read, because a restore must be able to replace a damaged store.
func ReadCheckpoints(records map[string][]byte) State {
	s := New()
	byFamily := s.tablesByFamily()
	wanted := []*anyTable{
		&s.Checkpoints.anyTable, &s.FormerValues.anyTable, &s.EarlierFormerValues.anyTable,
		&s.CheckpointAlarms.anyTable,
		&s.Terms.anyTable,
	}
	for stored, value := range records {
		t, name, err := tableOf(byFamily, stored)
		if err != nil || !slices.Contains(wanted, t) {
			continue
		}
		if add, _, err := s.decodeRecord(t, stored, name, value); err == nil {
			add(&s)
		}
	}
	return s
}
