package state

import (
	"cmp"
	"regexp"
	"time"
)

// Repeats describes consecutive runs that have failed in the same way. The last of them stands for all, and takes the
// place of the first in the history, so that retries don't push the runs before them out.
type Repeats struct {
	// Count includes the last run.
	Count int `json:"count"`
	// Token, GrantedAt and Detail are those of the first run.
	Token     uint64    `json:"token"`
	GrantedAt time.Time `json:"granted_at"`
	Detail    string    `json:"detail,omitempty"`
	// RanFor adds up the time for which the earlier runs have done the work. The last of them ended at RanUntil.
	RanFor   time.Duration `json:"ran_for_ns,omitempty"`
	RanUntil time.Time     `json:"ran_until,omitzero"`
}

// Series returns the run's Repeats, or those of a single run.
func (r *Run) Series() Repeats {
	return *cmp.Or(r.Repeats, &Repeats{Count: 1, Token: r.Token, GrantedAt: r.GrantedAt, Detail: r.Detail})
}

// place returns the token under which the history has the run.
func (r *Run) place() uint64 {
	if r.Repeats != nil {
		return r.Repeats.Token
	}
	return r.Token
}

// varyingParts matches the numbers and ids in an error.
var varyingParts = regexp.MustCompile(`[-0-9a-f]*\d[-0-9a-f]*`)

// FailsLike reports whether two runs have ended badly in the same way.
func (r *Run) FailsLike(other *Run) bool {
	return r.End.Bad() && r.End == other.End && r.Ending == other.Ending && r.Version == other.Version &&
		r.Preparation == other.Preparation &&
		(r.Detail == other.Detail ||
			varyingParts.ReplaceAllString(r.Detail, "") == varyingParts.ReplaceAllString(other.Detail, ""))
}

// Absorb makes the run also stand for the one before it.
func (r *Run) Absorb(previous *Run) {
	series := previous.Series()
	series.Count += r.Series().Count
	series.RanFor += r.Series().RanFor
	if previous.hasRun() {
		series.RanFor += previous.EndedAt.Sub(previous.ReadyAt)
		series.RanUntil = previous.EndedAt
	}
	r.Repeats = &series
}
