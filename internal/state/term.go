package state

import "slices"

// Gap is a range of entry numbers that a new leader skipped: above After, up to Began. No entry in this store has such
// a number. If a worker reports one, the store was restored from a backup that lacks that entry.
type Gap struct {
	// After is the number of the newest entry that the leader found in the store.
	After uint64 `json:"after"`
	// Began is the highest skipped number. The leader's first entry has the next one.
	Began uint64 `json:"began"`
}

// Terms lists the gaps of the most recent leaders, the current leader's last.
type Terms struct {
	Gaps []Gap `json:"gaps"`
}

// TermLog is the table that holds the single Terms record.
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

// Began returns the number that precedes the current leader's first entry.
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

// GapOf returns the gap that contains an entry number. found is false if no gap does.
func (t *TermLog) GapOf(number uint64) (gap Gap, found bool) {
	for _, g := range slices.Backward(t.gaps()) {
		if number > g.After {
			return g, number <= g.Began
		}
	}
	return Gap{}, false
}

// NewestEntry returns the number of the newest entry that exists. It differs from Number only before a term's first
// entry, when Number lies in a gap.
func (s *State) NewestEntry() uint64 {
	if gap, within := s.Terms.GapOf(s.Number); within {
		return gap.After
	}
	return s.Number
}

// BeginTerm adds a new leader's gap to the state in memory. RecordTerm stores it.
func (d *Draft) BeginTerm(g Gap) {
	earlier := d.Terms.gaps()
	kept := earlier[max(0, len(earlier)-keptTerms+1):]
	d.Terms.set(&d.State, termsName, &Terms{Gaps: append(slices.Clone(kept), g)})
}

// AddGap adds a gap to the encoded records of a store that is being copied. Otherwise the copy's own entries would hide
// the source's last gap.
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

// RecordTerm adds the gap from BeginTerm to the entry's writes.
func (d *Draft) RecordTerm() { put(d, &d.Terms.Table, termsName, d.Terms.Get(termsName)) }
