package state

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// SkippedRange is a range of ledger entry numbers that a new leader skipped, so this store has never used them. A
// worker can know such a number only if the store was restored from a backup, and has lost entries.
type SkippedRange struct {
	// LastStored is the number of the newest ledger entry that the new leader found in the store. The skipped numbers
	// start at LastStored + 1.
	LastStored uint64 `json:"after"`
	// LastSkipped is the highest skipped entry number. The new leader's first ledger entry has the number LastSkipped +
	// 1.
	LastSkipped uint64 `json:"began"`
	// Listened is Listening.Total at the beginning of the term, or nil if that leader did not record it.
	Listened *time.Duration `json:"listened_ns,omitempty"`
}

// Terms lists the entry numbers that each recent leader skipped when it took over, oldest leader first.
type Terms struct {
	Gaps []SkippedRange `json:"gaps"`
	// BeganAt is when the newest leader wrote its first entry, or zero.
	BeganAt time.Time `json:"began_at,omitzero"`
	// VoidTokens is the highest fencing token that a restore has invalidated, in all groups. `coordsvc store restore`
	// sets it to the last entry number that it skips.
	VoidTokens uint64    `json:"void_tokens,omitempty"`
	Listening  Listening `json:"listening,omitzero"`
}

// TermLog is the table that stores the single Terms record.
type TermLog struct{ Table[*Terms] }

const (
	termsName = "newest"
	keptTerms = 64
)

func newTermLog() TermLog { return TermLog{newTable[Terms](extensionPrefix+"terms", timesMove)} }

func (t *TermLog) record() Terms {
	if r := t.Get(termsName); r != nil {
		return *r
	}
	return Terms{}
}

func (t *TermLog) gaps() []SkippedRange { return t.record().Gaps }

// LastSkipped returns the highest entry number that the current leader skipped when it took over. All its own entries
// have higher numbers.
func (t *TermLog) LastSkipped() uint64 {
	gaps := t.gaps()
	if len(gaps) == 0 {
		return 0
	}
	return gaps[len(gaps)-1].LastSkipped
}

// HasEarlier reports whether the store has had a leader before the current one.
func (t *TermLog) HasEarlier() bool { return len(t.gaps()) > 1 }

// BeganAt returns when the current leader took over, or zero.
func (t *TermLog) BeganAt() time.Time { return t.record().BeganAt }

// FollowsRestore reports whether the current leader is the first since `coordsvc store restore`.
func (t *TermLog) FollowsRestore() bool {
	r := t.record()
	n := len(r.Gaps)
	return r.VoidTokens != 0 && n > 1 && r.Gaps[n-2].LastSkipped == r.VoidTokens
}

// IsFromEarlierTerm reports whether the given fencing token was issued before the last failover. Such a token is unsafe
// for new work, because the store might have been restored from a backup.
func (t *TermLog) IsFromEarlierTerm(token uint64) bool { return token <= t.LastSkipped() }

// GapOf returns the range of skipped ledger entry numbers that contains the given number. found is false if the number
// was not skipped.
func (t *TermLog) GapOf(number uint64) (gap SkippedRange, found bool) {
	for _, g := range slices.Backward(t.gaps()) {
		if number > g.LastStored {
			return g, number <= g.LastSkipped
		}
	}
	return SkippedRange{}, false
}

// NewestEntry returns the number of the newest ledger entry in the store. It differs from State.Number only after a
// failover, when the new leader has skipped some numbers but has not written an entry yet.
func (s *State) NewestEntry() uint64 {
	if gap, within := s.Terms.GapOf(s.Number); within {
		return gap.LastStored
	}
	return s.Number
}

// BeginTerm records which entry numbers a new leader skips. It changes only the state in memory, and RecordTerm stores
// it.
func (d *Draft) BeginTerm(g SkippedRange) {
	old := d.Terms.record()
	kept := old.Gaps[max(0, len(old.Gaps)-keptTerms+1):]
	terms := &Terms{Gaps: append(slices.Clone(kept), g), VoidTokens: old.VoidTokens, Listening: old.Listening}
	setRecord(&d.Terms.anyTable, &d.State, termsName, terms)
}

// AddGap records a range of skipped entry numbers in the encoded records of a store. Copying a store uses it, because
// the destination continues with higher numbers than the source. restored is true if the source is a backup.
func AddGap(records map[string][]byte, g SkippedRange, restored bool) error {
	d := Draft{State: New()}
	stored := d.Terms.StoredKey(termsName)
	if value, exists := records[stored]; exists {
		if err := d.Load(map[string][]byte{stored: value}); err != nil {
			return err
		}
	}
	d.BeginTerm(g)
	terms := d.Terms.record()
	if restored {
		terms.VoidTokens = g.LastSkipped
	}
	records[stored] = d.codec.Pack(table.WithUnknown(&d.Terms.Rows, termsName, &terms))
	return nil
}

// RecordTerm stores which entry numbers the new leader has skipped.
func (d *Draft) RecordTerm() {
	terms := d.Terms.record()
	terms.BeganAt = d.Now.UTC()
	put(d, &d.Terms.Table, termsName, &terms)
}
