package state

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// Each subscription of a group has one Row, which says whether it runs, for placed and watched work alike. A declared
// or offered subscription gets it from its Placement. Any other subscription has a Row while a watched worker runs it,
// has dropped it, or has orphaned it, and while it is a job's. Rows are derived from those records, and are not stored.

// Row is the condition of a subscription in lists and counts, such as running or without a worker.
type Row int

// The conditions.
const (
	// NoRow means that the group has no such subscription, or that an operator has dismissed it.
	NoRow Row = iota
	RowRunning
	// RowHandingOver means that only workers that are shutting down run it.
	RowHandingOver
	// RowWithoutWorker and RowUnserved both mean that no worker runs the subscription. For RowUnserved, the alarm has
	// been raised.
	RowWithoutWorker
	RowUnserved
	RowStalled
	// RowCrashLoop means that the subscription has a worker now, but its workers keep crashing. Between two workers, it
	// is RowUnserved.
	RowCrashLoop
	RowPaused
	// RowIdle means that the subscription belongs to a job that is between two runs.
	RowIdle
	rowKinds
)

// Works reports whether a subscription's work is getting done: see Tally.Working.
func (r Row) Works() bool { return r == RowRunning || r == RowHandingOver || r == RowIdle }

// Tally counts a group's subscriptions by condition.
type Tally [rowKinds]int

// Total returns the number of subscriptions in all conditions.
func (t Tally) Total() (n int) {
	for _, rows := range t {
		n += rows
	}
	return n
}

// Plus adds two tallies.
func (t Tally) Plus(other Tally) Tally {
	for row, n := range other {
		t[row] += n
	}
	return t
}

// Working counts the subscriptions whose work is getting done: those that run without a stall or a crash loop, even on
// a worker that is shutting down, and those of idle jobs.
func (t Tally) Working() int { return t[RowRunning] + t[RowHandingOver] + t[RowIdle] }

// Missing counts the subscriptions without a worker, whether or not their alarm has been raised.
func (t Tally) Missing() int { return t[RowWithoutWorker] + t[RowUnserved] }

// Tally counts a group's subscriptions by condition, in constant time. An empty group selects all groups. All pages and
// commands use this count.
func (s *State) Tally(group string) Tally {
	return s.DeclaredTally(group).Plus(s.UndeclaredTally(group))
}

// DeclaredTally is like Tally, but counts only the subscriptions that have a Placement.
func (s *State) DeclaredTally(group string) Tally {
	t := s.rows.notRunning.tally(group)
	t[RowRunning] = s.Placements.CountIn(group, Served) - t.Total()
	t[RowWithoutWorker] = s.Placements.CountIn(group, Missing)
	t[RowUnserved] = s.Placements.CountIn(group, Unserved)
	t[RowPaused] = s.Placements.CountIn(group, Paused)
	return t
}

// UndeclaredTally is like Tally, but counts only the subscriptions that are known from watched workers' heartbeats
// alone.
func (s *State) UndeclaredTally(group string) Tally { return s.rows.undeclared.tally(group) }

// Undeclared lists the subscriptions that are known from watched workers' heartbeats alone, sorted by name.
func (s *State) Undeclared(group string) List[model.SubscriptionKey] {
	return listOf(table.SpanOfCounts(&s.rows.undeclared.byName).InGroup(group), readSubscriptionKey)
}

// UndeclaredWithoutWorker yields the names of a group's undeclared subscriptions that lack a worker.
func (s *State) UndeclaredWithoutWorker(group string) iter.Seq[string] {
	return func(yield func(string) bool) {
		left := s.UndeclaredTally(group).Missing()
		for name := range table.SpanOfCounts(&s.rows.undeclared.byName).InGroup(group).From("") {
			if left == 0 {
				return
			}
			if row, _ := s.rows.undeclared.byName.Get(name); Row(row) == RowWithoutWorker || Row(row) == RowUnserved {
				left--
				if !yield(LastPart(name)) {
					return
				}
			}
		}
	}
}

func readSubscriptionKey(name string) (string, model.SubscriptionKey) {
	group, sub, _ := strings.Cut(name, sep)
	return name, model.SubscriptionKey{Group: group, Subscription: sub}
}

// Row returns a subscription's condition.
func (s *State) Row(group, sub string) Row {
	x := s.Placements.LookUp(group, sub)
	if x == nil {
		return s.undeclaredRow(group, sub)
	}
	switch x.Condition() {
	case Unserved:
		return RowUnserved
	case Missing:
		return RowWithoutWorker
	case Paused:
		return RowPaused
	case Served:
	}
	return s.runningRow(group, sub)
}

func (s *State) undeclaredRow(group, sub string) Row {
	switch {
	case s.Peers.HasWatchedRunner(group, sub):
		return s.runningRow(group, sub)
	case s.Jobs.Of(group, sub).IsIdle():
		return RowIdle
	case !s.Peers.hasWatchedRelation(group, sub, watchedLeft) && s.Jobs.Of(group, sub) == nil:
		return NoRow
	case s.Outages.Of(group, sub).LacksWorker():
		return RowUnserved
	}
	return RowWithoutWorker
}

// runningRow returns the condition of a subscription that has a worker.
func (s *State) runningRow(group, sub string) Row {
	switch {
	case s.Stalls.Any(group, sub):
		return RowStalled
	case s.Jobs.Of(group, sub).IsIdle():
		return RowIdle
	case !s.Peers.HasWatchedRunner(group, sub):
		return RowRunning
	case !s.Peers.hasWatchedRelation(group, sub, watchedRunning):
		return RowHandingOver
	case s.Crashes.Of(group, sub).InterruptsWork():
		return RowCrashLoop
	}
	return RowRunning
}

// rowIndex has the conditions of the subscriptions that the counters of the Placements table do not cover.
type rowIndex struct {
	undeclared rowSet
	// notRunning has the placements that are Served, but whose row is not RowRunning.
	notRunning rowSet
}

func (x *rowIndex) copy() rowIndex { return rowIndex{x.undeclared.copy(), x.notRunning.copy()} }

// rowSet maps subscriptions to their conditions, and counts them by group and condition.
type rowSet struct{ byName, counts tree.Counts }

func (r *rowSet) copy() rowSet { return rowSet{r.byName.Copy(), r.counts.Copy()} }

func rowCounter(group string, row Row) string { return group + sep + string(rune('0'+row)) }

func (r *rowSet) tally(group string) (t Tally) {
	if r.byName.Len() == 0 {
		return t
	}
	for row := RowRunning; row < rowKinds; row++ {
		t[row], _ = r.counts.Get(rowCounter(group, row))
	}
	return t
}

// set stores a subscription's condition, and adds the difference to change. The caller must then pass change to count.
func (r *rowSet) set(name string, row Row, change *Tally) {
	var old int
	if row == NoRow {
		old, _ = r.byName.Delete(name)
	} else {
		old, _ = r.byName.Set(name, int(row))
	}
	change[old]--
	change[row]++
}

func (r *rowSet) count(group string, change *Tally) {
	for row := RowRunning; row < rowKinds; row++ {
		if change[row] == 0 {
			continue
		}
		for _, counter := range []string{rowCounter(group, row), rowCounter("", row)} {
			if n, _ := r.counts.Get(counter); n+change[row] == 0 {
				r.counts.Delete(counter)
			} else {
				r.counts.Set(counter, n+change[row])
			}
		}
	}
}

// indexRows recomputes the conditions of subscriptions, after a write to a record that they depend on.
func (s *State) indexRows(group string, subs ...string) {
	var undeclaredChange, notRunningChange Tally
	for _, sub := range subs {
		undeclared := NoRow
		notRunning := NoRow
		if x := s.Placements.LookUp(group, sub); x == nil {
			undeclared = s.undeclaredRow(group, sub)
		} else if row := s.runningRow(group, sub); x.Condition() == Served && row != RowRunning {
			notRunning = row
		}
		name := Name(group, sub)
		s.rows.undeclared.set(name, undeclared, &undeclaredChange)
		s.rows.notRunning.set(name, notRunning, &notRunningChange)
	}
	s.rows.undeclared.count(group, &undeclaredChange)
	s.rows.notRunning.count(group, &notRunningChange)
}

// indexRowOfPlacement recomputes a subscription's condition after its placement has changed. It skips that work if the
// group has no watched workers, and no group has a stall.
func (s *State) indexRowOfPlacement(old, x *Placement) {
	if old != nil && x != nil && old.Condition() == x.Condition() {
		return
	}
	x = cmp.Or(x, old)
	if s.UsesClaims(x.Group) || s.Stalls.Len() > 0 {
		s.indexRows(x.Group, x.Subscription)
	}
}

func (s *State) indexRowsOfPeer(old, p *Peer) {
	if !old.IsWatched() && !p.IsWatched() {
		return
	}
	old, p = stripUnchangedOrphans(old, p)
	var changed []string
	for _, how := range []string{watchedRunning, watchedDraining, watchedLeft} {
		changed = append(changed, difference(old.watchedSubscriptions(how), p.watchedSubscriptions(how))...)
	}
	slices.Sort(changed)
	s.indexRows(cmp.Or(p, old).Group, slices.Compact(changed)...)
}
