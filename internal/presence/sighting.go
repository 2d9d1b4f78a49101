package presence

import (
	"math"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// LastSeen returns the arrival of a peer's last heartbeat in this term, or zero.
func (p *Presence) LastSeen(name string) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil {
		return s.lastSeen
	}
	return time.Time{}
}

// OverBus reports whether a peer's newest heartbeat came over the bus.
func (p *Presence) OverBus(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	return s != nil && s.overBus
}

// Sighting is all that the heartbeats of a peer say in this term.
type Sighting struct {
	Beat
	model.Clock

	// Intervals are the newest ones, the oldest first.
	Intervals []time.Duration
}

// Sighting is what is remembered of a peer; its Heard is zero for one that was not heard in this term.
func (p *Presence) Sighting(name string) (seen Sighting) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil {
		return seen
	}
	seen.Beat, seen.Clock = s.beat, s.clockOf()
	seen.Intervals = s.intervals.list()
	return seen
}

// Remaining returns the rest of a running timer, or 0.
func (p *Presence) Remaining(name string) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil && s.expected != nil {
		return min(max(s.timeout-(p.at(p.now())-s.at), 0), s.timeout)
	}
	return 0
}

// Newest is what the newest heartbeat of a peer said.
func (p *Presence) Newest(name string) Beat {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil {
		return s.beat
	}
	return Beat{}
}

const keptIntervals = 32

// intervals is a ring of hundredths of a second.
type intervals struct {
	ring  [keptIntervals]uint16
	added uint64
}

func (i *intervals) add(d time.Duration) {
	i.ring[i.added%keptIntervals] = uint16(min(max(d.Milliseconds()/10, 0), math.MaxUint16))
	i.added++
}

// list has the oldest first.
func (i *intervals) list() (all []time.Duration) {
	for n := i.added - min(i.added, keptIntervals); n < i.added; n++ {
		all = append(all, time.Duration(i.ring[n%keptIntervals])*10*time.Millisecond)
	}
	return all
}
