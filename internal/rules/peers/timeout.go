package peers

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A workload can change its group's heartbeat timeout while the workers run. A longer timeout applies at once. A
// shorter one applies to a worker only once that worker has been told, because the worker paces its heartbeats by the
// timeout that it knows. With when_cut_off: stop, it also keeps working for that long, so a placed worker must confirm
// the reply.

// TimeoutOf returns the heartbeat timeout that applies to a peer.
func (r Rules) TimeoutOf(s model.Workloads, p *state.Peer) time.Duration {
	return max(r.Timeout(s, p.Group), r.knownTimeout(p))
}

func (r Rules) knownTimeout(p *state.Peer) time.Duration {
	return cmp.Or(p.KnownTimeout, r.Configured(p.Group).HeartbeatTimeout)
}

// TimeoutNeedsUpdate reports whether a heartbeat would change the record of which timeout the worker has been told,
// or of the term in which it was heard.
func (r Rules) TimeoutNeedsUpdate(s *state.State, p *state.Peer, hb *model.Heartbeat) bool {
	timeout, known := r.Timeout(s, p.Group), r.knownTimeout(p)
	if lacksTerm(s, p, max(timeout, known)) {
		return true
	}
	if next := p.NextTimeout; next != nil {
		return next.Timeout != timeout || uint64(hb.Follows) >= next.Revision
	}
	return known != timeout
}

// lacksTerm reports whether a peer has a long timeout, and its record does not show that this leader has heard it.
func lacksTerm(s *state.State, p *state.Peer, timeout time.Duration) bool {
	return timeout > model.LongTimeout && p.HeardIn <= s.Terms.LastSkipped()
}

// recordToldTimeout records the timeout that the response to a heartbeat tells the worker. A shorter timeout applies to
// a placed worker only once it has acknowledged that response.
func (r Rules) recordToldTimeout(d *state.Draft, p *state.Peer, hb *model.Heartbeat, told time.Duration) {
	if lacksTerm(&d.State, p, r.TimeoutOf(d, p)) {
		p.HeardIn = d.Number
	}
	next := p.NextTimeout
	switch {
	case told == 0:
		return
	case told >= r.knownTimeout(p), hb.CanServe == nil, p.Status == "":
	case next == nil || next.Timeout != told:
		p.NextTimeout = &state.NextTimeout{Timeout: told, Revision: d.Number}
		return
	case uint64(hb.Follows) < next.Revision:
		return
	}
	p.NextTimeout = nil
	p.KnownTimeout = 0
	if told != r.knownTimeout(p) {
		p.KnownTimeout = told
	}
}
