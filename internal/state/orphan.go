package state

import (
	"cmp"
	"iter"
	"math"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Left is an orphan with who left it behind, and when.
type Left struct {
	Group, InstanceID string
	Episode           *Episode
	// Peer is nil if the episode is over.
	Peer *Peer
	*Orphan
}

func (p *Peer) origin() Left {
	if p == nil {
		return Left{}
	}
	return Left{Group: p.Group, InstanceID: p.ID, Episode: p.Episode, Peer: p}
}

func (p *Past) origin() Left {
	if p == nil {
		return Left{}
	}
	return Left{Group: p.Group, InstanceID: p.ID, Episode: &p.Episode}
}

// Left returns one of the peer's orphans with its origin.
func (p *Peer) Left(o *Orphan) Left {
	left := p.origin()
	left.Orphan = o
	return left
}

// at selects an orphan of the episode; nil beyond the last.
func (o Left) at(i int) Left {
	if o.Orphan = nil; o.Episode != nil && i < len(o.Episode.Orphans) {
		o.Orphan = &o.Episode.Orphans[i]
	}
	return o
}

// Running reports whether the peer that is leaving may still work on the subscription.
func (o Left) Running() bool { return o.Peer != nil && o.Peer.Leaving() && !o.Dropped }

// IsClaimed reports whether an unresolved orphan has an active claim.
func (s *State) IsClaimed(o Left) bool {
	return o.State != model.OrphanResolved && s.Claims.Get(Name(o.Group, o.Subscription)).Active()
}

// IsPlanned reports whether a plan has an open assignment for an unresolved orphan.
func (s *State) IsPlanned(o Left) bool {
	return o.State != model.OrphanResolved && s.Assignments.counted(countPlanned, o.Group, o.Subscription) > 0
}

// taken is the part of an orphan's class that follows from other tables.
func (s *State) taken(o Left) string { return flags(s.IsClaimed(o), s.IsPlanned(o)) }

// orphanClass is what the orphans of one branch of the index have in common, apart from being taken.
type orphanClass struct {
	state         model.OrphanState
	cause         model.Status
	past, running bool
}

func (o Left) class() orphanClass {
	return orphanClass{
		o.State, o.Episode.CauseOf(o.Orphan), o.Peer == nil, o.Running(),
	}
}

// keys lists the orphan at index i of the record name: among all, under its group, and under its subscription.
func (o Left) keys(name string, i int, taken string, list func(string)) {
	c := o.class()
	class := flags(c.past, c.running) + taken + string(c.state) + string(c.cause)
	key := Name(o.Subscription, o.Group, class, Place(o.ID), strconv.Itoa(i), name)
	list(key)
	list(key[len(o.Subscription):])
	list(sep + key[len(o.Subscription)+len(sep)+len(o.Group):])
}

// orphansIn has a branch for each class. "" is any subscription, and then "" is any group.
func (s *State) orphansIn(subscription, group string) span {
	return span{keys: s.orphans}.under(subscription, group)
}

// readOrphan reads the keys of a class.
func (s *State) readOrphan(class string) func(string) (string, Left) {
	return func(key string) (string, Left) {
		place, rest, _ := strings.Cut(key, sep)
		at, name, _ := strings.Cut(rest, sep)
		i, _ := strconv.Atoi(at) // Left.keys wrote it
		if strings.HasPrefix(class, flags(true)) {
			return place, s.Past.Get(name).origin().at(i)
		}
		return place, s.Peers.Get(name).origin().at(i)
	}
}

// indexEpisode updates the index after a record with an episode was replaced.
func (s *State) indexEpisode(name string, old, now Left) {
	for i := 0; ; i++ {
		old, now = old.at(i), now.at(i)
		switch {
		case old.Orphan == nil && now.Orphan == nil:
			return
		case old.Orphan != nil && now.Orphan != nil && old.ID == now.ID && old.class() == now.class():
			continue
		case old.Orphan != nil:
			old.keys(name, i, s.taken(old), s.orphans.Delete)
		}
		if now.Orphan != nil {
			now.keys(name, i, s.taken(now), s.orphans.Insert)
		}
	}
}

func (s *State) indexClaim(_ string, old, c *Claim) {
	if old.Active() != c.Active() {
		c = cmp.Or(c, old)
		s.indexTaken(c.Group, c.Subscription)
	}
}

func (s *State) indexAssignment(_ string, old, a *Assignment) {
	for _, sub := range difference(old.planned(), a.planned()) {
		s.indexTaken(cmp.Or(a, old).Group, sub)
	}
}

// indexTaken updates the index after a subscription's claim or assignments changed.
func (s *State) indexTaken(group, sub string) {
	for p := range s.Peers.leftBy(group, sub) {
		i := p.Episode.index(sub)
		o := p.origin().at(i)
		if o.State == model.OrphanResolved { // as are all that follow
			return
		}
		for _, before := range []string{"00", "01", "10", "11"} {
			o.keys(p.Name(), i, before, s.orphans.Delete)
		}
		o.keys(p.Name(), i, s.taken(o), s.orphans.Insert)
	}
}

// Orphans lists those of a group, "" for all, newest first. keep sees one orphan of each class, so it may ask only for
// state, cause, dismissal, Running, IsClaimed, IsPlanned, and whether Peer is nil.
func (s *State) Orphans(group string, keep func(Left) bool) List[Left] {
	return s.selectOrphans(s.orphansIn("", group), keep, listOf)
}

// OldestOrphans is Orphans with the oldest first.
func (s *State) OldestOrphans(group string, keep func(Left) bool) List[Left] {
	return s.selectOrphans(s.orphansIn("", group), keep, s.oldestFirst)
}

func (s *State) selectOrphans(
	classes span, keep func(Left) bool, list func(span, func(string) (string, Left)) List[Left],
) List[Left] {
	var lists []List[Left]
	for class, in := range classes.branches() {
		read := s.readOrphan(class)
		key, _ := in.first("")
		if _, o := read(key); keep(o) {
			lists = append(lists, list(in, read))
		}
	}
	return Union(lists...)
}

// oldestFirst goes through the entries of a class backward, and through the orphans of each entry forward.
func (s *State) oldestFirst(in span, read func(string) (string, Left)) List[Left] {
	const digits = 20
	flip := func(place string) string {
		number, n, _ := strings.Cut(place, "-")
		return EventName(math.MaxUint64-EventNumber(number)) + "-" + n
	}
	return List[Left]{in.count(), func(from string) iter.Seq2[string, Left] {
		return func(yield func(string, Left) bool) {
			for next := flip(from); next != ""; {
				entry := span{in.keys, in.prefix, next[:digits]}
				for key := range entry.from(next) {
					if place, o := read(key); !yield(flip(place), o) {
						return
					}
				}
				next = ""
				s.orphans.Descend(in.prefix+entry.kept, func(key string) bool {
					if rest, within := strings.CutPrefix(key, in.prefix); within {
						next = rest[:digits]
					}
					return false
				})
			}
		}
	}}
}

// Orphan is the one with an id; false: nobody knows it any more.
func (s *State) Orphan(id string) (Left, bool) {
	for class, in := range s.orphansIn("", "").branches() {
		if key, found := in.first(Place(id)); found {
			if _, o := s.readOrphan(class)(key); o.ID == id {
				return o, true
			}
		}
	}
	return Left{}, false
}

// OrphansOfInstance lists what the peers with an id left behind, in a group or, for "", in all. The newest are first.
func (s *State) OrphansOfInstance(group, id string) List[Left] {
	found := map[string]Left{}
	add := func(of Left) {
		for i := range of.Episode.Orphans {
			found[Place(of.at(i).ID)] = of.at(i)
		}
	}
	for name := range s.Peers.span(byEpisode, id).inGroup(group).from("") {
		add(s.Peers.Get(name).origin())
	}
	for key := range s.Past.span(0, id).inGroup(group).from("") {
		_, p := s.Past.byPlace(key)
		add(p.origin())
	}
	return Sorted(found)
}

// OrphansOfSubscription is Orphans for one subscription.
func (s *State) OrphansOfSubscription(group, sub string, keep func(Left) bool) List[Left] {
	if group != "" {
		return s.selectOrphans(s.orphansIn(sub, group), keep, listOf)
	}
	var lists []List[Left]
	for _, classes := range (span{keys: s.orphans}).under(sub).branches() {
		lists = append(lists, s.selectOrphans(classes, keep, listOf))
	}
	return Union(lists...)
}
