package state

// Each group loses its events oldest first, but the groups do so at different times. So the journal is complete only
// after the newest entry that has lost one.

// JournalCut names the newest ledger entry that has lost an event.
type JournalCut struct {
	Number uint64 `json:"number"`
}

// JournalCuts is the table of the single JournalCut.
type JournalCuts struct{ Table[*JournalCut] }

const journalCutName = "cut"

func newJournalCuts() JournalCuts { return JournalCuts{newTable[JournalCut](extension + "journal")} }

func (t *JournalCuts) newest() uint64 {
	if cut := t.Get(journalCutName); cut != nil {
		return cut.Number
	}
	return 0
}

// History returns the records by age and group.
func (e *Events) History() History { return History{rows: &e.Rows, byGroup: e.byGroup} }

// ForgetEvents deletes events from the journal.
func (d *Draft) ForgetEvents(c Cut) {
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

// EventsCompleteFrom returns a ledger entry from which on a group has lost no event. "" stands for all groups.
func (s *State) EventsCompleteFrom(group string) uint64 {
	from := s.JournalCuts.newest() + 1
	if oldest := s.Events.History().OldestOf(group); group != "" && oldest != "" {
		return min(from, EventNumber(oldest))
	}
	return from
}

// HasEventsSince reports whether a ledger entry had events, and the journal has all of a group's from there on.
func (s *State) HasEventsSince(entry uint64, group string) bool {
	if entry > s.JournalCuts.newest() { // a released leader records no cut, and neither does a restore
		return s.Events.Get(EventName(entry)) != nil
	}
	_, lostByRestore := s.Terms.GapOf(entry)
	return !lostByRestore && entry >= s.EventsCompleteFrom(group)
}
