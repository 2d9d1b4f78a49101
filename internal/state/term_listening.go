package state

import (
	"slices"
	"time"
)

// A new leader cannot know how long a worker has been silent, because unchanged heartbeats are not stored. If every
// leader gave it a whole timeout, a nightly restart would hide the death of a worker with a timeout of a day. So such a
// worker's record says in which term it was last heard, and Terms counts the time for which leaders have listened.

// Listening is the total time for which leaders have listened for workers with long timeouts.
type Listening struct {
	Total time.Duration `json:"total_ns"`
	// At is when Total was recorded. It is renewed within RenewIn, so its leader may have listened that much more.
	At      time.Time     `json:"at"`
	RenewIn time.Duration `json:"renew_in_ns"`
}

// Listened returns the total at the end of the last term.
func (t *TermLog) Listened(now time.Time) time.Duration {
	l := t.record().Listening
	return l.Total + min(max(now.Sub(l.At), 0), l.RenewIn)
}

// ListenedSince returns for how long the leaders after the one that last heard a peer have listened for it. Call it
// before the new leader's first entry.
func (t *TermLog) ListenedSince(p *Peer, now time.Time) (listened time.Duration) {
	gaps := t.gaps()
	for i, g := range slices.Backward(gaps[:max(len(gaps)-1, 0)]) {
		if g.Listened == nil || g.LastStored < p.HeardIn { // nil: that leader recorded no heartbeats
			break
		}
		listened = t.Listened(now) - *g.Listened
		if i == 0 && len(gaps) == keptTerms { // it has been silent for more terms than are kept
			return t.Listened(now)
		}
	}
	return listened
}

// RecordListening stores the total. The first call of a term also notes the total at the term's beginning.
func (d *Draft) RecordListening(atBeginning, total, renewIn time.Duration) {
	terms := d.Terms.record()
	terms.Listening = Listening{Total: total, At: d.Now.UTC(), RenewIn: renewIn}
	if n := len(terms.Gaps); n > 0 {
		terms.Gaps = slices.Clone(terms.Gaps)
		terms.Gaps[n-1].Listened = &atBeginning
	}
	put(d, &d.Terms.Table, termsName, &terms)
}
