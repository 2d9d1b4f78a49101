package state

import (
	"reflect"
	"slices"
)

// narrowToChanged lets a write cost only as much as the orphans that it changes. It returns copies of the old and the
// new record without what they have in common, or else the records themselves.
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

// changedOrphans leaves out the orphans that are equal in both lists. It expects new ones at the end.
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
