package monitor

import (
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// shortestGap is the shortest silence that is remembered. It is half of the shortest useful heartbeat timeout.
const shortestGap = 250 * time.Millisecond

// gap is a time in which a scope was not heard. to is zero while it lasts.
type gap struct{ from, to time.Time }

func (g gap) length() time.Duration { return g.to.Sub(g.from) }

// hearing is when one scope was heard.
type hearing struct {
	last time.Time
	// lastPeer is the name of the peer that was heard then, or "" for another request.
	lastPeer string
	// gaps has each silence that is longer than all later ones, the oldest first.
	gaps []gap
}

// hearings records when each scope of workers was heard, since this replica became the leader.
type hearings struct {
	mu      sync.Mutex
	began   time.Time
	byScope map[state.CutScope]*hearing
}

func (hs *hearings) reset(now time.Time) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	hs.began = now
	hs.byScope = map[state.CutScope]*hearing{}
}

func (hs *hearings) record(scope state.CutScope, peer string, now time.Time) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	h := hs.byScope[scope]
	if h == nil {
		h = &hearing{last: hs.began}
		hs.byScope[scope] = h
	}
	ended := gap{h.last, now}
	if ended.length() >= shortestGap {
		h.gaps = append(slices.DeleteFunc(h.gaps, func(g gap) bool { return g.length() <= ended.length() }), ended)
	}
	if ended.length() > 0 { // requests are not recorded in the order of their arrival
		h.last, h.lastPeer = now, peer
	}
}

func (hs *hearings) forget(scope state.CutScope) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	delete(hs.byScope, scope)
}

// last returns when a scope was last heard, or zero, and which peer that was.
func (hs *hearings) last(scope state.CutScope) (_ time.Time, peer string) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if h := hs.byScope[scope]; h != nil {
		return h.last, h.lastPeer
	}
	return time.Time{}, ""
}

// newestGap returns a scope's newest silence of at least a given length.
func (hs *hearings) newestGap(scope state.CutScope, least time.Duration, now time.Time) (_ gap, found bool) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	h := hs.byScope[scope]
	if h == nil {
		h = &hearing{last: hs.began}
	}
	if now.Sub(h.last) >= least {
		return gap{from: h.last}, true
	}
	for _, g := range slices.Backward(h.gaps) {
		if g.length() >= least {
			return g, true
		}
	}
	return gap{}, false
}
