package state

import "slices"

// Gap is a range of ledger entry numbers that a new leader skipped: above After, up to Began. No entry in this store
// has such a number. If a worker reports one, the store was restored from a backup that lacks that entry.
type Gap struct {
	// After is the number of the newest ledger entry that the leader found in the store.
	After uint64 `json:"after"`
	// Began is the highest skipped number. The leader's first ledger entry has the next one.
	Began uint64 `json:"began"`
}

// Terms lists the ledger entry numbers that each recent leader skipped when it took over, oldest first.
type Terms struct {
	Gaps []Gap `json:"gaps"`
}

// TermLog is a table with a single record: the ledger entry numbers that recent leaders skipped.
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

// Began returns the number that precedes the current leader's first ledger entry.
func (t *TermLog) Began() uint64 {
	gaps := t.gaps()
	if len(gaps) == 0 {
		return 0
	}
	return gaps[len(gaps)-1].Began
}

// Inherited reports whether an earlier leader issued a fencing token or an epoch. If so, the store may have been
// restored since, and a higher token may be in use.
func (t *TermLog) Inherited(token uint64) bool { return token <= t.Began() }

// GapOf returns the range of skipped ledger entry numbers that contains a number. found is false if the number was not
// skipped.
func (t *TermLog) GapOf(number uint64) (gap Gap, found bool) {
	for _, g := range slices.Backward(t.gaps()) {
		if number > g.After {
			return g, number <= g.Began
		}
	}
	return Gap{}, false
}

// NewestEntry returns the number of the newest stored ledger entry. That is Number, except before a new leader's first
// entry, when Number is one that was skipped.
func (s *State) NewestEntry() uint64 {
	if gap, within := s.Terms.GapOf(s.Number); within {
		return gap.After
	}
	return s.Number
}

// BeginTerm notes in memory which ledger entry numbers a new leader skips. RecordTerm stores that later.
func (d *Draft) BeginTerm(g Gap) {
	earlier := d.Terms.gaps()
	kept := earlier[max(0, len(earlier)-keptTerms+1):]
	d.Terms.set(&d.State, termsName, &Terms{Gaps: append(slices.Clone(kept), g)})
}

// AddGap adds a range of skipped ledger entry numbers to the records of a store that is being copied. Without it, the
// copy would forget that the source never used those numbers.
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

// RecordTerm stores the skipped ledger entry numbers that BeginTerm has noted.
func (d *Draft) RecordTerm() { put(d, &d.Terms.Table, termsName, d.Terms.Get(termsName)) }
