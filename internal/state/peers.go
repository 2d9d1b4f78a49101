package state

import (
	"cmp"
	"iter"
	"math"
	"reflect"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Peers are the peers by group and id.
type Peers struct{ Table[Peer] }

const (
	byServed = iota
	byLeft
	byLeaving
	byDeadline
	byGone
	byHeld
	byFlapping
	byClass
	byUrgency
	byEpisode
	byDrop
	byDropDue
	byRun

	countStatuses      = 0
	countStanding      = 1
	countSubscriptions = 2
	countWorkers       = 3
)

// What byServed has of peers: those that serve a subscription, and those that did.
const serving, served = "", "-"

func newPeers() Peers {
	t := newTable[Peer]("peer")
	t.by((*Peer).servedKeys)                       // byServed
	t.by(func(p *Peer, list func(key ...string)) { // byLeft: see OrphanOwner
		if p.Episode != nil {
			for i := range p.Episode.Orphans {
				o := &p.Episode.Orphans[i]
				list(o.Subscription, p.Group, o.rank())
			}
		}
	})
	t.by(func(p *Peer, list func(key ...string)) { // byLeaving: see LastToLeave
		if p.Status == model.StatusStale || p.WorkFinished || p.Drain == nil {
			return
		}
		end := p.Drain.Deadline
		if p.Status == model.StatusTerminated {
			end = p.Since
		}
		for _, sub := range p.mayRun() {
			list(p.Group, sub, string(p.Status), EventName(math.MaxUint64-unixNano(end)))
		}
	})
	t.by(func(p *Peer, list func(key ...string)) { // byDeadline
		if p.Status == model.StatusDraining {
			list(dueKey(p.Drain.Deadline))
		}
	})
	t.by(func(p *Peer, list func(key ...string)) { // byGone: those who can be forgotten
		if !p.nextDrop().IsZero() {
			return
		}
		if p.Episode == nil && p.Gone() || p.Episode.over() && (p.Status == model.StatusStale || p.WorkFinished) {
			list("", dueKey(p.Since))
			list(p.Group, dueKey(p.Since))
		}
	})
	t.by(func(p *Peer, list func(key ...string)) { // byHeld
		for o := range p.Episode.Open() {
			if o.State == model.OrphanHeld {
				list(dueKey(p.Episode.HeldUntil))
				return
			}
		}
	})
	t.by(func(p *Peer, list func(key ...string)) { // byFlapping
		if p.Flapping {
			list(dueKey(p.Swings[len(p.Swings)-1].Add(model.FlappingWindow)))
		}
	})
	t.by((*Peer).classKeys)                        // byClass
	t.by((*Peer).urgencyKeys)                      // byUrgency
	t.by(func(p *Peer, list func(key ...string)) { // byEpisode
		if p.Episode != nil {
			list(p.ID)
		}
	})
	t.by(func(p *Peer, list func(key ...string)) { // byDrop
		for _, drop := range p.Drops {
			list(p.Group, drop.Subscription)
		}
	})
	t.by(func(p *Peer, list func(key ...string)) { // byDropDue
		if at := p.nextDrop(); !at.IsZero() {
			list(dueKey(at))
		}
	})
	t.by((*Peer).runKeys)                                       // byRun
	t.counting(func(p *Peer, count func(n int, of ...string)) { // countStatuses
		count(1, p.Group, string(p.Status))
		count(1, "", string(p.Status))
		count(1, "", "")
		count(1, p.Group, "")
	})
	t.counting((*Peer).countStanding)
	t.counting(func(p *Peer, count func(n int, of ...string)) { // countSubscriptions
		p.servedKeys(func(key ...string) { count(1, p.Group, key[0]) })
	})
	t.counting((*Peer).countWorkers)
	t.joined = func(s *State, name string, old, p *Peer) {
		s.indexEpisode(name, old.origin(), p.origin())
		s.indexUnserved(old, p)
		s.indexSeat(name, old, p)
		if old == nil || p == nil {
			s.indexGroup(cmp.Or(p, old).Group)
		}
	}
	t.narrow, t.tallies[countSubscriptions].wide = narrowToResolved, true
	for _, ix := range []int{byServed, byLeft, byLeaving, byRun} {
		t.indexes[ix].wide = true
	}
	return Peers{t}
}

// narrowToResolved reduces two versions of a record to the orphans that were resolved, if nothing else differs. A
// takeover from a peer with a thousand subscriptions then touches the keys of one.
func narrowToResolved(old, p *Peer) (before, after *Peer) {
	if old == nil || p == nil || old.Episode == nil || p.Episode == nil ||
		len(old.Episode.Orphans) != len(p.Episode.Orphans) {
		return old, p
	}
	bare := func(of Peer) *Peer {
		of.Episode = new(*of.Episode)
		of.Episode.Orphans = nil
		return &of
	}
	if before, after = bare(*old), bare(*p); !reflect.DeepEqual(before, after) {
		return old, p
	}
	for i, was := range old.Episode.Orphans {
		switch is := p.Episode.Orphans[i]; {
		case was == is:
		case was.ID != is.ID || was.Dropped || is.Dropped:
			return old, p
		default:
			before.Episode.Orphans = append(before.Episode.Orphans, was)
			after.Episode.Orphans = append(after.Episode.Orphans, is)
		}
	}
	before.Serves, before.Reported, after.Serves, after.Reported = nil, nil, nil, nil
	return before, after
}

func (p *Peer) servedKeys(list func(key ...string)) {
	as := serving
	if p.Status != model.StatusHealthy {
		as = served
	}
	for _, sub := range p.Serves {
		list(sub, as)
	}
	for o := range p.Episode.Open() {
		if o.Dropped {
			list(o.Subscription, served)
		}
	}
}

func (p *Peer) countStanding(count func(n int, of ...string)) {
	open := 0
	for range p.Episode.Open() {
		open++
	}
	if p.hasDismissed() {
		count(1, p.Group, dismissed)
	}
	for _, group := range []string{p.Group, ""} {
		if p.Overdue {
			count(1, group, overdue)
		}
		if p.Due() {
			count(1, group, "due")
		}
		if p.Flapping {
			count(1, group, flapping)
		}
		if p.Stuck != nil {
			count(1, group, stuck)
		}
		if open > 0 {
			count(open, group, orphaned)
		}
	}
}

const overdue, flapping, stuck, orphaned, dismissed = "overdue", "flapping", "stuck", "orphaned", "dismissed"

// Overdue counts the peers of a group that are past their deadline with work in flight.
func (t *Peers) Overdue(group string) int { return t.counted(countStanding, group, overdue) }

// Due counts those that are due.
func (t *Peers) Due(group string) int { return t.counted(countStanding, group, "due") }

// Flapping counts those that flap.
func (t *Peers) Flapping(group string) int { return t.counted(countStanding, group, flapping) }

// Stuck counts those that have work in flight without progress.
func (t *Peers) Stuck(group string) int { return t.counted(countStanding, group, stuck) }

// Orphaned counts the orphans that are not resolved.
func (t *Peers) Orphaned(group string) int { return t.counted(countStanding, group, orphaned) }

// ServedBy are the names of the healthy peers that serve a subscription.
func (t *Peers) ServedBy(group, subscription string) iter.Seq[string] {
	return t.span(byServed, subscription, serving).inGroup(group).from("")
}

// Served reports whether a healthy peer but one serves a subscription.
func (t *Peers) Served(group, subscription, but string) bool {
	for name := range t.ServedBy(group, subscription) {
		if name != but {
			return true
		}
	}
	return false
}

// OrphanOwner is who left a subscription behind, or dropped it; nil for nobody. Of several it is the newest whose
// record is open, else the newest whose record is held, else the newest.
func (t *Peers) OrphanOwner(group, subscription string) *Peer {
	return first(&t.Table, byLeft, subscription, group)
}

// OpenOrphan reports whether id is the newest open orphan of a subscription, and none is held.
func (t *Peers) OpenOrphan(group, subscription, id string) bool {
	left := t.span(byLeft, subscription, group)
	open := (&Orphan{ID: id, State: model.OrphanOpen}).rank()
	held := (&Orphan{State: model.OrphanHeld}).rank()
	newest, _ := left.first("")
	next, _ := left.first(held)
	return strings.HasPrefix(newest, open+sep) && !strings.HasPrefix(next, held)
}

// leftBy are all peers that left a subscription behind, within a group in the order of OrphanOwner. "" is all groups.
func (t *Peers) leftBy(group, subscription string) iter.Seq[*Peer] {
	return func(yield func(*Peer) bool) {
		for key := range t.span(byLeft, subscription).inGroup(group).from("") {
			_, ranked, _ := strings.Cut(key, sep)
			if _, p := t.byPlace(ranked); !yield(p) {
				return
			}
		}
	}
}

// LastToLeave is, of those in a status that left a subscription behind and may still work on it, who has the latest
// deadline, or passed it last; nil for nobody.
func (t *Peers) LastToLeave(group, subscription string, as model.Status) *Peer {
	return first(&t.Table, byLeaving, group, subscription, string(as))
}

// DrainExpired yields the draining peers whose deadline has come, the earliest first.
func (t *Peers) DrainExpired(now time.Time) iter.Seq[*Peer] {
	return due(&t.Table, byDeadline, now)
}

// DrainingBeyond yields the draining peers whose deadline is at or after an instant.
func (t *Peers) DrainingBeyond(at time.Time) iter.Seq[*Peer] {
	return byKey(&t.Table, byDeadline, dueKey(at), EventName(math.MaxUint64))
}

// LongestGone is the peer of a group, "" for all, that has been gone for longest of those who left nothing
// open; nil for none.
func (t *Peers) LongestGone(group string) *Peer {
	return first(&t.Table, byGone, group)
}

// NoLongerHeld yields the peers whose orphans are held, and whose hold has ended.
func (t *Peers) NoLongerHeld(now time.Time) iter.Seq[*Peer] { return due(&t.Table, byHeld, now) }

// WithDueDrop yields the peers with a drop that is due.
func (t *Peers) WithDueDrop(now time.Time) iter.Seq[*Peer] { return due(&t.Table, byDropDue, now) }

// NoLongerFlapping yields the flapping peers that have not swung for long enough.
func (t *Peers) NoLongerFlapping(now time.Time) iter.Seq[*Peer] {
	return due(&t.Table, byFlapping, now)
}

// In counts the peers of a group. Like the other counts it takes "" for all groups.
func (t *Peers) In(group string) int { return t.counted(countStatuses, group, "") }

// CountIn counts the peers with a status in a group, Count those of all.
func (t *Peers) CountIn(group string, s model.Status) int {
	return t.counted(countStatuses, group, string(s))
}

// Count counts the peers with a status.
func (t *Peers) Count(s model.Status) int { return t.CountIn("", s) }
