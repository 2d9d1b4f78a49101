package state

import "slices"

// Old events are deleted separately for each group, oldest first. So the event journal is known to be complete only
// after the newest ledger entry from which an event was deleted.

// JournalCut records how far the journal was trimmed: the newest ledger entry of which an event was deleted.
type JournalCut struct {
	Number uint64 `json:"number"`
}

// JournalCuts is the table of the single JournalCut.
type JournalCuts struct{ Table[*JournalCut] }

const journalCutName = "cut"

func newJournalCuts() JournalCuts {
	return JournalCuts{newTable[JournalCut](extensionPrefix+"journal", timesStay)}
}

func (t *JournalCuts) newest() uint64 {
	if cut := t.Get(journalCutName); cut != nil {
		return cut.Number
	}
	return 0
}

// ByAge returns a view of the table by age and group, which is used to delete the oldest events.
func (e *Events) ByAge() History { return History{rows: &e.Rows, byGroup: e.byGroup} }

// ForgetEvents deletes events from the journal.
func (d *Draft) ForgetEvents(c Trim) {
	rest := &EntryEvents{}
	for i, e := range d.Events.Get(c.Record).Events {
		if !c.covers(e.Group) {
			e.Skipped += i - len(rest.Events)
			rest.Events = append(rest.Events, e)
		}
	}
	if len(rest.Events) == 0 {
		rest = nil
	}
	put(d, &d.Events.Table, c.Record, rest)
	if number := EventNumber(c.Record); number > d.JournalCuts.newest() {
		put(d, &d.JournalCuts.Table, journalCutName, &JournalCut{number})
	}
}

// TrimmedSince reports whether the journal has dropped events of a ledger entry, or of a later one.
func (s *State) TrimmedSince(entry uint64) bool { return entry <= s.JournalCuts.newest() }

// HasEventsSince reports whether the journal still has all events of the given groups from a ledger entry on, so that a
// stream can resume there. That entry must itself have had events. Without groups, it checks all groups.
func (s *State) HasEventsSince(entry uint64, groups ...string) bool {
	if !s.TrimmedSince(entry) { // older releases and restores delete events without recording that
		return s.Events.Get(SortableUint(entry)) != nil
	}
	mayHaveLost := func(group string) bool {
		oldest := s.Events.ByAge().OldestOf(group)
		return oldest == "" || EventNumber(oldest) > entry
	}
	_, lostByRestore := s.Terms.GapOf(entry)
	return !lostByRestore && len(groups) > 0 && !slices.ContainsFunc(groups, mayHaveLost)
}
