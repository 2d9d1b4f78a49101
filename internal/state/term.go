package state

import "slices"

// Gap is a range of ledger entry numbers that a new leader skipped. No entry in this store has such a number. If a
// worker reports one, the store was restored from a backup that lacks that entry.
type Gap struct {
	// LastStored is the number of the newest ledger entry that the new leader found in the store. The skipped range
	// starts just above it.
	LastStored uint64 `json:"after"`
	// LastSkipped is the last number in the gap. The new leader's first ledger entry has the next number.
	LastSkipped uint64 `json:"began"`
}

// Terms has one Gap for each recent change of leader, oldest first.
type Terms struct {
	Gaps []Gap `json:"gaps"`
}

// TermLog is the table that stores the single Terms record.
type TermLog struct{ Table[Terms] }

const (
	termsName = "newest"
	keptTerms = 64
)

func newTermLog() TermLog { return TermLog{newTable[Terms](extension + "terms")} }

func (t *TermLog) gaps() []Gap {
	if r := t.Get(termsName); r != nil {
		return r.Gaps
	}
	return nil
}

// LastSkipped returns the highest ledger entry number from before the current leader took over.
func (t *TermLog) LastSkipped() uint64 {
	gaps := t.gaps()
	if len(gaps) == 0 {
		return 0
	}
	return gaps[len(gaps)-1].LastSkipped
}

// Inherited reports whether the given fencing token was issued before the last failover. Such a token is unsafe for new
// work, because the store might have been restored from a backup.
func (t *TermLog) Inherited(token uint64) bool { return token <= t.LastSkipped() }

// GapOf returns the range of skipped ledger entry numbers that contains a number. found is false if the number was not
// skipped.
func (t *TermLog) GapOf(number uint64) (gap Gap, found bool) {
	for _, g := range slices.Backward(t.gaps()) {
		if number > g.LastStored {
			return g, number <= g.LastSkipped
		}
	}
	return Gap{}, false
}

// NewestEntry returns the number of the newest ledger entry that is really stored. Right after a failover, State.Number
// may already be higher.
func (s *State) NewestEntry() uint64 {
	if gap, within := s.Terms.GapOf(s.Number); within {
		return gap.LastStored
	}
	return s.Number
}

// BeginTerm adds a new leader's Gap to the state, in memory only.
func (d *Draft) BeginTerm(g Gap) {
	earlier := d.Terms.gaps()
	kept := earlier[max(0, len(earlier)-keptTerms+1):]
	d.Terms.set(&d.State, termsName, &Terms{Gaps: append(slices.Clone(kept), g)})
}

// AddGap adds a Gap to a set of encoded records. It is used when a store is copied.
func AddGap(records map[string][]byte, g Gap) error {
	d := Draft{State: New()}
	stored := key(d.Terms.family, termsName)
	if value, exists := records[stored]; exists {
		if err := d.Load(map[string][]byte{stored: value}); err != nil {
			return err
		}
	}
	d.BeginTerm(g)
	records[stored] = d.codec.pack(d.Terms.Get(termsName))
	return nil
}

// RecordTerm adds the new leader's Gap to the ledger entry, so that it is stored.
func (d *Draft) RecordTerm() { put(d, &d.Terms.Table, termsName, d.Terms.Get(termsName)) }
