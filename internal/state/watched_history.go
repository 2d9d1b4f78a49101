package state

import (
	"iter"
	"slices"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// EntryRunSets holds the watched runs that ended in one ledger entry.
type EntryRunSets struct {
	Sets []RunSet `json:"sets"`
}

// Repetitive marks the record for compression at any size.
func (*EntryRunSets) Repetitive() {}

// WatchedRuns is the history of watched workers' runs, keyed by ledger entry number. Only a subscription's newest
// RunsKept records count as its history, because an older record may survive for another subscription while newer ones
// were deleted.
type WatchedRuns struct {
	Table[*EntryRunSets]

	bySubscription, byGroup table.Index
}

func newWatchedRuns() WatchedRuns {
	t := WatchedRuns{Table: newTable[EntryRunSets](extensionPrefix+"watched-runs", timesStay)}
	t.bySubscription = addIndex(&t.Table, func(r *EntryRunSets, keys *table.Keys) {
		for i := range r.Sets {
			for _, sub := range r.Sets[i].Subscriptions {
				keys.Add(r.Sets[i].Group, sub)
			}
		}
	})
	t.byGroup = addIndex(&t.Table, func(r *EntryRunSets, keys *table.Keys) {
		for i := range r.Sets {
			keys.Add(r.Sets[i].Group)
		}
	})
	return t
}

// ByAge returns a view of the table by age and group, which is used to delete the oldest runs.
func (t *WatchedRuns) ByAge() History { return History{rows: &t.Rows, byGroup: t.byGroup} }

// recordsOf yields the names of the records with a run of a subscription, the newest first.
func (t *WatchedRuns) recordsOf(group, sub string) iter.Seq[string] {
	return t.Span(t.bySubscription, group, sub).Descending("\xff")
}

// newestSuperseded returns the key of a subscription's newest record that is beyond the RunsKept most recent ones, or
// "".
func (t *WatchedRuns) newestSuperseded(group, sub string) string {
	newer := 0
	for name := range t.recordsOf(group, sub) {
		if newer == RunsKept {
			return name
		}
		newer++
	}
	return ""
}

// Superseded reports whether a record exists, but is in no subscription's history.
func (t *WatchedRuns) Superseded(name string) bool {
	r := t.Get(name)
	return r != nil && !slices.ContainsFunc(r.Sets, func(set RunSet) bool {
		return slices.ContainsFunc(set.Subscriptions,
			func(sub string) bool { return name > t.newestSuperseded(set.Group, sub) })
	})
}

// Newest yields a group's ended run sets, the newest first, each with the key of its record.
func (t *WatchedRuns) Newest(group string) iter.Seq2[string, *RunSet] {
	return func(yield func(string, *RunSet) bool) {
		for name := range t.Span(t.byGroup, group).Descending("\xff") {
			sets := t.Get(name).Sets
			for i := range slices.Backward(sets) {
				if sets[i].Group == group && !yield(name, &sets[i]) {
					return
				}
			}
		}
	}
}

// WatchedSetsOf returns the run sets that include a subscription: up to RunsKept that are still running, and then up to
// RunsKept ended ones, the newest first.
func (s *State) WatchedSetsOf(group, sub string) (sets []RunSet) {
	add := func(set RunSet) {
		if _, found := slices.BinarySearch(set.Subscriptions, sub); found && set.Group == group {
			sets = append(sets, set)
		}
	}
	for _, p := range s.Peers.mayRunWatched(group, sub) {
		open := p.OpenRuns()
		s.addTokens(&open)
		add(open)
	}
	limit := len(sets) + RunsKept
	for name := range s.WatchedRuns.recordsOf(group, sub) {
		for _, set := range slices.Backward(s.WatchedRuns.Get(name).Sets) {
			add(set)
		}
		if len(sets) >= limit {
			return sets[:limit]
		}
	}
	return sets
}

func (t *Peers) mayRunWatched(group, sub string) []*Peer {
	runners := t.Serving(group, sub).First(RunsKept)
	for p := range t.WithOrphanOf(group, sub) {
		if len(runners) == RunsKept {
			break
		}
		if p.Leaving() {
			runners = append(runners, p)
		}
	}
	return runners
}

// recordWatchedRuns writes the ended runs as one record. It queues the older records that they may have superseded.
func (d *Draft) recordWatchedRuns() {
	if len(d.endedSets) == 0 {
		return
	}
	put(d, &d.WatchedRuns.Table, SortableUint(d.Number), &EntryRunSets{slices.Clone(d.endedSets)})
	for i := range d.endedSets {
		for _, sub := range d.endedSets[i].Subscriptions {
			if name := d.WatchedRuns.newestSuperseded(d.endedSets[i].Group, sub); name != "" {
				d.dirtyRunSets.Insert(name)
			}
		}
	}
}

// DirtyWatchedRuns pops and yields the names of the history's records that may be superseded.
func (d *Draft) DirtyWatchedRuns() iter.Seq[string] { return popAll(&d.dirtyRunSets) }

// ForgetWatchedRuns deletes runs from the history.
func (d *Draft) ForgetWatchedRuns(c Trim) {
	sets := slices.Clone(d.WatchedRuns.Get(c.Record).Sets)
	rest := &EntryRunSets{slices.DeleteFunc(sets, func(set RunSet) bool { return c.covers(set.Group) })}
	if len(rest.Sets) == 0 {
		rest = nil
	}
	put(d, &d.WatchedRuns.Table, c.Record, rest)
}
