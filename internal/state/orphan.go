package state

import (
	"iter"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/coordination"
)

// Left is an orphan with who left it behind, and when.
type Left struct {
	Group, InstanceID string
	Episode           *Episode
	*Orphan
}

// places lists the orphans of an episode by state, newest first, each with where it stands in the episode. It lists
// them under their group, and under "" for all groups.
func (a *Episode) places(group string, list func(key ...string)) {
	if a == nil {
		return
	}
	for i := range a.Orphans {
		in, place, at := string(a.Orphans[i].State), Place(a.Orphans[i].ID), strconv.Itoa(i)
		list("", in, place, at)
		list(group, in, place, at)
	}
}

// orphans are those of an index that places filled.
func orphans[R any](
	t *Table[R], index int, in coordination.OrphanState, group, from string, of func(*R) Left,
) iter.Seq2[string, Left] {
	return func(yield func(string, Left) bool) {
		for entry := range t.listedFrom(index, from, group, string(in)) {
			place, rest, _ := strings.Cut(entry, sep)
			at, name, _ := strings.Cut(rest, sep)
			i, _ := strconv.Atoi(at) // places wrote it
			left := of(t.Get(name))
			if left.Orphan = &left.Episode.Orphans[i]; !yield(place, left) {
				return
			}
		}
	}
}

// Orphans are those in some states, the newest first, with their places and from one on: also those of
// episodes that are over.
func (s *State) Orphans(from string, states ...coordination.OrphanState) iter.Seq2[string, Left] {
	return s.OrphansIn("", from, states...)
}

// OrphansIn is Orphans for one group, "" for all. Its cost does not depend on other groups.
func (s *State) OrphansIn(group, from string, states ...coordination.OrphanState) iter.Seq2[string, Left] {
	var all iter.Seq2[string, Left] = func(func(string, Left) bool) {}
	for _, in := range states {
		all = merge(all, orphans(&s.Peers.Table, byOrphan, in, group, from, func(p *Peer) Left {
			return Left{Group: p.Group, InstanceID: p.ID, Episode: p.Episode}
		}))
		if in == coordination.OrphanResolved {
			all = merge(all, orphans(&s.Past.Table, 0, in, group, from, func(p *Past) Left {
				return Left{Group: p.Group, InstanceID: p.ID, Episode: &p.Episode}
			}))
		}
	}
	return all
}

// Orphan is the one with an id; false: nobody knows it any more.
func (s *State) Orphan(id string) (Left, bool) {
	for _, o := range s.Orphans(Place(id), coordination.OrphanOpen, coordination.OrphanHeld,
		coordination.OrphanResolved) {
		return o, o.ID == id
	}
	return Left{}, false
}
