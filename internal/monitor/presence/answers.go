package presence

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// confirmations tracks whether a process receives the replies to its held heartbeats (long polls). Each reply has an
// etag, and the process confirms the reply by sending that etag in its next heartbeat. If a process has never sent an
// etag, it confirms a reply by acknowledging the revision of the reply's subscription list.
type confirmations struct {
	incarnation string
	// quotes is true once the process has sent an etag.
	quotes bool
	// unconfirmedSince is when the service sent the oldest reply that the process has not confirmed, or zero. revision
	// is the revision of that reply's subscription list.
	unconfirmedSince time.Time
	revision         uint64
}

// Confirm records whether a held heartbeat confirms the earlier replies. quoted is true if the heartbeat has an etag.
// Confirm returns when the oldest unconfirmed reply was sent, or zero if there is none. It also returns whether the
// process has ever sent an etag.
func (p *Presence) Confirm(name string, hb *model.Heartbeat, quoted bool) (unconfirmedSince time.Time, quotes bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil || s.answers.incarnation != hb.Incarnation {
		return time.Time{}, false
	}
	a := &s.answers
	a.quotes = a.quotes || quoted
	if quoted || !a.quotes && uint64(hb.Follows) >= a.revision {
		a.unconfirmedSince = time.Time{}
	}
	return a.unconfirmedSince, a.quotes
}

// ExpectConfirmation records that the service replied to a held heartbeat that had no etag. If the service replied
// late, pass the zero time as sent. The client may have timed out by then, so no confirmation is expected.
func (p *Presence) ExpectConfirmation(name, incarnation string, sent time.Time, revision uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil {
		return
	}
	if s.answers.incarnation != incarnation {
		s.answers = confirmations{incarnation: incarnation}
	}
	if s.answers.unconfirmedSince.IsZero() || sent.IsZero() {
		s.answers.unconfirmedSince = sent
		s.answers.revision = revision
	}
}
