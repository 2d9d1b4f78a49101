package presence

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// answers tracks whether a process that sends held heartbeats receives their answers. Each answer has an etag, which
// the next heartbeat quotes. A process that never quotes one must follow the answer's list instead.
type answers struct {
	incarnation string
	// quotes is true once the process has quoted an etag.
	quotes bool
	// unconfirmedSince is when the oldest answer was sent that the process has not confirmed, or zero. revision is that
	// of its list.
	unconfirmedSince time.Time
	revision         uint64
}

// Confirm notes a held heartbeat, which may quote an etag. It returns since when the sender's answers are unconfirmed,
// or zero, and whether the sender has ever quoted an etag.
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

// ExpectConfirmation notes the answer to a held heartbeat that quoted no etag. Pass the zero time for an answer that
// this service gave late, because the sender is not to blame for missing it.
func (p *Presence) ExpectConfirmation(name, incarnation string, sent time.Time, revision uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil {
		return
	}
	if s.answers.incarnation != incarnation {
		s.answers = answers{incarnation: incarnation}
	}
	if s.answers.unconfirmedSince.IsZero() || sent.IsZero() {
		s.answers.unconfirmedSince = sent
		s.answers.revision = revision
	}
}
