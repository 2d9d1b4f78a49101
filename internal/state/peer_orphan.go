package state

import (
	"cmp"
	"iter"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// OrphanRef is an orphan together with its former owner, and the departure of that owner (its Episode) that caused it.
type OrphanRef struct {
	Group, InstanceID string
	Episode           *Episode
	// Peer is nil if the orphan belongs to a PastEpisode.
	Peer *Peer
	*Orphan
}

func (p *Peer) episodeRef() OrphanRef {
	if p == nil {
		return OrphanRef{}
	}
	return OrphanRef{Group: p.Group, InstanceID: p.ID, Episode: p.Episode, Peer: p}
}

func (p *PastEpisode) episodeRef() OrphanRef {
	if p == nil {
		return OrphanRef{}
	}
	return OrphanRef{Group: p.Group, InstanceID: p.ID, Episode: &p.Episode}
}

// RefTo returns an OrphanRef for one of the peer's orphans.
func (p *Peer) RefTo(o *Orphan) OrphanRef {
	left := p.episodeRef()
	left.Orphan = o
	return left
}

// withOrphan returns a copy that points to the orphan at index i. If i is out of range, the copy's Orphan field is nil.
func (o OrphanRef) withOrphan(i int) OrphanRef {
	o.Orphan = nil
	if o.Episode != nil && i < len(o.Episode.Orphans) {
		o.Orphan = &o.Episode.Orphans[i]
	}
	return o
}

// Running reports whether the orphan's former owner is still shutting down, and so may still work on the subscription.
func (o OrphanRef) Running() bool { return o.Peer != nil && o.Peer.Leaving() && !o.Dropped }

// Covered reports whether the orphan's former owner is draining and still counts as running it: see Peer.WorksInDrain.
func (o OrphanRef) Covered() bool { return o.Running() && o.Peer.WorksInDrain() }

// Absence returns the absence that caused the orphan, if the orphan's peer has returned since. Otherwise it returns
// nil.
func (o OrphanRef) Absence() *Absence {
	a := o.Episode.Absence
	if a == nil || o.Peer != nil && !o.Dropped || o.OpenedAt.Before(a.LeftAt) || o.OpenedAt.After(a.ReturnedAt) {
		return nil
	}
	return a
}

// OriginalCause returns the cause that an orphan had when it was created. The current cause changes to "dropped" if the
// peer returns without the subscription.
func (o OrphanRef) OriginalCause() model.Status {
	if a := o.Absence(); a != nil {
		return a.Status
	}
	return o.Episode.CauseOf(o.Orphan)
}

// StoppedAt returns when any worker last worked on an orphan's subscription.
func (o OrphanRef) StoppedAt() time.Time { return model.Later(o.OwnerStoppedAt(), o.RanUntil) }

// OwnerStoppedAt returns when an orphan's former owner last worked on it. For a drain, that is later than the orphan's
// opening.
func (o OrphanRef) OwnerStoppedAt() time.Time {
	if a := o.Absence(); a != nil {
		return a.StoppedAt
	}
	if o.Dropped {
		return o.OpenedAt
	}
	stopped := model.Later(o.OpenedAt, o.Episode.LastSeen)
	if p := o.Peer; p != nil && p.Drain != nil {
		return cmp.Or(p.Drain.StoppedAt, p.Drain.FinishedAt, model.Later(stopped, model.Later(p.Since, p.LastSeen)))
	}
	return stopped
}

// SilentSince returns when the orphan's former owner was last heard, if it has left the work by falling silent. That is
// before OwnerStoppedAt by the timeout. Otherwise it returns zero.
func (o OrphanRef) SilentSince() time.Time {
	if p := o.Peer; p != nil && (p.TimedOut() || p.Vanished()) && !o.Dropped && !p.LastSeen.IsZero() {
		return cmp.Or(p.SilentSince, p.LastSeen)
	}
	return time.Time{}
}

// IsClaimed reports whether an unresolved orphan has an active claim.
func (s *State) IsClaimed(o OrphanRef) bool {
	return o.State != model.OrphanResolved && s.Claims.Get(Name(o.Group, o.Subscription)).Active()
}

// IsPlanned reports whether a plan has an open assignment for an unresolved orphan.
func (s *State) IsPlanned(o OrphanRef) bool {
	return o.State != model.OrphanResolved &&
		s.Assignments.Counter(s.Assignments.plannedCounts, o.Group, o.Subscription) > 0
}

// takeoverFlags encodes two booleans for an orphan's index key: whether the orphan is claimed, and whether a plan has
// assigned it.
func (s *State) takeoverFlags(o OrphanRef) string { return flags(s.IsClaimed(o), s.IsPlanned(o)) }

// orphanClass has the properties of an orphan that are part of its index key. A list can filter by them without reading
// records.
type orphanClass struct {
	state                  model.OrphanState
	cause                  model.Status
	past, running, covered bool
}

func (o OrphanRef) class() orphanClass {
	return orphanClass{
		o.State, o.Episode.CauseOf(o.Orphan), o.Peer == nil, o.Running(), o.Covered(),
	}
}

// indexKeys generates an orphan's three index keys, for lookups by subscription, by group, and over all groups.
func (o OrphanRef) indexKeys(name string, i int, taken string, list func(string)) {
	c := o.class()
	class := flags(c.past, c.running, c.covered) + taken + string(c.state) + string(c.cause)
	key := Name(o.Subscription, o.Group, class, SortKey(o.ID), strconv.Itoa(i), name)
	anySubscription := key[len(o.Subscription):]
	anyGroup := sep + anySubscription[len(sep)+len(o.Group):]
	list(key)
	list(anySubscription)
	list(anyGroup)
}

// orphansIn returns the range of index keys that has the orphans of the given subscription and group. An empty
// subscription matches every subscription. If the group is empty too, the range has all orphans.
func (s *State) orphansIn(subscription, group string) table.Span {
	return table.SpanOf(&s.orphans).Under(subscription, group)
}

// readOrphan returns a function that looks up the orphan for an index key.
func (s *State) readOrphan(class string) func(string) (string, OrphanRef) {
	return func(key string) (string, OrphanRef) {
		sortKey, rest, _ := strings.Cut(key, sep)
		at, name, _ := strings.Cut(rest, sep)
		i, _ := strconv.Atoi(at) // OrphanRef.keys wrote a valid number
		if strings.HasPrefix(class, flags(true)) {
			return sortKey, s.Past.Get(name).episodeRef().withOrphan(i)
		}
		return sortKey, s.Peers.Get(name).episodeRef().withOrphan(i)
	}
}

// indexEpisode updates the index of orphans after a write to a peer or to a past episode.
func (s *State) indexEpisode(name string, old, now OrphanRef) {
	for i := 0; ; i++ {
		old = old.withOrphan(i)
		now = now.withOrphan(i)
		switch {
		case old.Orphan == nil && now.Orphan == nil:
			return
		case old.Orphan != nil && now.Orphan != nil && old.ID == now.ID && old.class() == now.class():
			continue
		case old.Orphan != nil:
			old.indexKeys(name, i, s.takeoverFlags(old), s.orphans.Delete)
		}
		if now.Orphan != nil {
			now.indexKeys(name, i, s.takeoverFlags(now), s.orphans.Insert)
		}
	}
}

func (s *State) indexClaim(_ string, old, c *Claim) {
	if old.Active() != c.Active() {
		c = cmp.Or(c, old)
		s.indexTakeover(c.Group, c.Subscription)
	}
}

func (s *State) indexAssignment(_ string, old, a *Assignment) {
	for _, sub := range difference(old.plannedSubscriptions(), a.plannedSubscriptions()) {
		s.indexTakeover(cmp.Or(a, old).Group, sub)
	}
}

// indexTakeover updates the index of orphans after a subscription's claim or assignments changed.
func (s *State) indexTakeover(group, sub string) {
	allTakeoverFlags := []string{flags(false, false), flags(false, true), flags(true, false), flags(true, true)}
	for p := range s.Peers.WithOrphanOf(group, sub) {
		i := p.Episode.index(sub)
		o := p.episodeRef().withOrphan(i)
		if o.State == model.OrphanResolved { // resolved orphans sort last
			return
		}
		// The orphan's index key says whether it was claimed or assigned. The old values are unknown, so delete all
		// four variants.
		for _, before := range allTakeoverFlags {
			o.indexKeys(p.Name(), i, before, s.orphans.Delete)
		}
		o.indexKeys(p.Name(), i, s.takeoverFlags(o), s.orphans.Insert)
	}
}

// Orphans lists a group's orphans for which keep returns true, newest first. An empty group selects all groups.
//
// For speed, keep is called for only one sample of each kind of orphan. So keep may test only the state, the cause,
// Running, Covered, IsClaimed and IsPlanned.
func (s *State) Orphans(group string, keep func(OrphanRef) bool) List[OrphanRef] {
	return s.selectOrphans(s.orphansIn("", group), keep, listOf)
}

// OldestOrphans is like Orphans, but lists the oldest first.
func (s *State) OldestOrphans(group string, keep func(OrphanRef) bool) List[OrphanRef] {
	return s.selectOrphans(s.orphansIn("", group), keep, oldestFirst)
}

func (s *State) selectOrphans(
	classes table.Span, keep func(OrphanRef) bool,
	list func(table.Span, func(string) (string, OrphanRef)) List[OrphanRef],
) List[OrphanRef] {
	var lists []List[OrphanRef]
	for class, in := range classes.Branches() {
		read := s.readOrphan(class)
		key, _ := in.First("")
		if _, o := read(key); keep(o) {
			lists = append(lists, list(in, read))
		}
	}
	return Union(lists...)
}

// oldestFirst lists a range of the orphan index with the oldest first, although the index has the newest first.
func oldestFirst(in table.Span, read func(string) (string, OrphanRef)) List[OrphanRef] {
	const digits = 20
	flip := func(sortKey string) string {
		number, n, _ := strings.Cut(sortKey, "-")
		return SortableUint(math.MaxUint64-EventNumber(number)) + "-" + n
	}
	return List[OrphanRef]{in.Count(), func(from string) iter.Seq2[string, OrphanRef] {
		return func(yield func(string, OrphanRef) bool) {
			for next := flip(from); next != ""; {
				entry := next[:digits]
				for key := range in.WithPrefix(entry).From(next) {
					if sortKey, o := read(key); !yield(flip(sortKey), o) {
						return
					}
				}
				next = ""
				if newer, found := in.Last(entry); found {
					next = newer[:digits]
				}
			}
		}
	}}
}

// Orphan looks up an orphan by its id. It returns false if the id is unknown, or the orphan's record has been deleted.
func (s *State) Orphan(id string) (OrphanRef, bool) {
	for class, in := range s.orphansIn("", "").Branches() {
		if key, found := in.First(SortKey(id)); found {
			if _, o := s.readOrphan(class)(key); o.ID == id {
				return o, true
			}
		}
	}
	return OrphanRef{}, false
}

// OrphansOfInstance lists the orphans whose former owner had the given instance id, newest first. An empty group
// selects all groups.
func (s *State) OrphansOfInstance(group, id string) List[OrphanRef] {
	found := map[string]OrphanRef{}
	add := func(of OrphanRef) {
		for i := range of.Episode.Orphans {
			found[SortKey(of.withOrphan(i).ID)] = of.withOrphan(i)
		}
	}
	for name := range s.Peers.Span(s.Peers.byEpisode, id).InGroup(group).From("") {
		add(s.Peers.Get(name).episodeRef())
	}
	for key := range s.Past.Span(s.Past.byPeer, id).InGroup(group).From("") {
		_, p := s.Past.ReadSortKey(key)
		add(p.episodeRef())
	}
	return Sorted(found)
}

// OrphansOfSubscription is like Orphans, but lists only the orphans of one subscription.
func (s *State) OrphansOfSubscription(group, sub string, keep func(OrphanRef) bool) List[OrphanRef] {
	if group != "" {
		return s.selectOrphans(s.orphansIn(sub, group), keep, listOf)
	}
	var lists []List[OrphanRef]
	for _, classes := range table.SpanOf(&s.orphans).Under(sub).Branches() {
		lists = append(lists, s.selectOrphans(classes, keep, listOf))
	}
	return Union(lists...)
}
