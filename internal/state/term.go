package state

import "slices"

// Gap is the numbers that a leader skipped when it loaded the store: those above After, up to Began. No entry of this
// store has one. So a worker that knows one got it from an entry that a restore has removed.
type Gap struct {
	// After is the newest entry that the leader found.
	After uint64 `json:"after"`
	// Began is the number that the leader's first entry follows.
	Began uint64 `json:"began"`
}

// Terms has the gap before each of the newest leaders' terms, the present one last.
type Terms struct {
	Gaps []Gap `json:"gaps"`
}

// TermLog holds the one record of Terms.
type TermLog struct{ Table[Terms] }

const termsName, keptTerms = "newest", 64

func newTermLog() TermLog { return TermLog{newTable[Terms](extension + "terms")} }

func (t *TermLog) gaps() []Gap {
	if r := t.Get(termsName); r != nil {
		return r.Gaps
	}
	return nil
}

// Began is the number that the present leader's first entry follows.
func (t *TermLog) Began() uint64 {
	gaps := t.gaps()
	if len(gaps) == 0 {
		return 0
	}
	return gaps[len(gaps)-1].Began
}

// Inherited reports whether an earlier leader gave out a fencing token or an epoch. The store may have been restored
// since, and then a larger one may be in use.
func (t *TermLog) Inherited(token uint64) bool { return token <= t.Began() }

// GapOf returns the gap that a number lies in.
func (t *TermLog) GapOf(number uint64) (gap Gap, found bool) {
	for _, g := range slices.Backward(t.gaps()) {
		if number > g.After {
			return g, number <= g.Began
		}
	}
	return Gap{}, false
}

// NewestEntry is Number, except before a term's first entry: then Number lies in a gap, and no entry has it.
func (s *State) NewestEntry() uint64 {
	if gap, within := s.Terms.GapOf(s.Number); within {
		return gap.After
	}
	return s.Number
}

// BeginTerm notes the gap before a new term in memory. RecordTerm stores it.
func (d *Draft) BeginTerm(g Gap) {
	earlier := d.Terms.gaps()
	kept := earlier[max(0, len(earlier)-keptTerms+1):]
	d.Terms.set(&d.State, termsName, &Terms{Gaps: append(slices.Clone(kept), g)})
}

// AddGap adds a gap to stored records. A copy needs that: its own entries would hide the source's last gap.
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

// RecordTerm adds what BeginTerm has noted to the entry.
func (d *Draft) RecordTerm() { put(d, &d.Terms.Table, termsName, d.Terms.Get(termsName)) }
