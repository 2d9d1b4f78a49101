package state

import (
	"reflect"
	"slices"
)

// stripUnchangedOrphans returns copies of a peer's old and new record without the orphans that they have in common, so
// that updating the indexes costs only as much as the change. If that is not safe, it returns the records themselves.
func stripUnchangedOrphans(old, p *Peer) (before, after *Peer) {
	if old == nil || p == nil || old.Episode == nil || p.Episode == nil || old.IsWatched() != p.IsWatched() {
		return old, p
	}
	before = old.withoutOrphans()
	after = p.withoutOrphans()
	// A peer that is gone lists a dropped orphan under the same index key as a subscription that it has served.
	gone := old.Gone() || p.Gone()
	if gone && !reflect.DeepEqual(before, after) {
		return old, p
	}
	before.Episode.Orphans, after.Episode.Orphans = changedOrphans(old.Episode.Orphans, p.Episode.Orphans)
	if !gone {
		return before, after
	}
	if !onlyStatesDiffer(before.Episode.Orphans, after.Episode.Orphans) {
		return old, p
	}
	before.Serves = nil
	before.Reported = nil
	after.Serves = nil
	after.Reported = nil
	return before, after
}

func (p *Peer) withoutOrphans() *Peer {
	bare := *p
	bare.Episode = new(*p.Episode)
	bare.Episode.Orphans = nil
	return &bare
}

// changedOrphans returns the orphans that differ between two versions of a list. It assumes that new orphans are
// appended at the end.
func changedOrphans(old, now []Orphan) (before, after []Orphan) {
	for i := range old {
		if len(now) == 0 || now[0].Subscription != old[i].Subscription {
			before = append(before, old[i])
			continue
		}
		if now[0] != old[i] {
			before = append(before, old[i])
			after = append(after, now[0])
		}
		now = now[1:]
	}
	return before, append(after, now...)
}

func onlyStatesDiffer(before, after []Orphan) bool {
	return slices.EqualFunc(before, after, func(was, is Orphan) bool {
		return was.ID == is.ID && !was.Dropped && !is.Dropped
	})
}
