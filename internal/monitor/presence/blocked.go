package presence

import "time"

// AddBlockedTime adds a time in which heartbeats may have queued up behind others, such as in a proxy.
func (p *Presence) AddBlockedTime(length time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.blocked += length
}

// MaxExtension limits how far a heartbeat timeout can be extended, so that a permanently overloaded service still
// detects crashes.
const MaxExtension = 3 * time.Minute

// MayBeBlocked reports whether a peer's heartbeats may have been queued, so that its timeout can be extended.
func (p *Presence) MayBeBlocked(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.extensionFor(p.peers[name]) > 0
}

// ExtendIfBlocked extends a peer's expired timeout by the time for which its heartbeats may have been queued. It
// returns false if the timeout is not extended.
func (p *Presence) ExtendIfBlocked(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	owed := p.extensionFor(s)
	if owed <= 0 {
		return false
	}
	s.blockedBefore = p.blocked
	s.excused += owed
	p.timeouts.Extend(&s.timer, owed)
	return true
}

func (p *Presence) extensionFor(s *peerState) time.Duration {
	if s == nil || s.overBus || s.timer.Running() {
		return 0
	}
	// The timer queue has a list for each distinct duration, so round extensions to whole seconds.
	owed := (p.blocked - s.blockedBefore).Round(time.Second)
	return min(owed, s.timer.Timeout(), (MaxExtension - s.excused).Truncate(time.Second))
}

// LastTwo returns when a peer's last two heartbeats arrived. Both times are zero unless there were two, over HTTP.
func (p *Presence) LastTwo(name string) (previous, last time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil || s.overBus || s.intervals.added == 0 {
		return previous, last
	}
	intervals := s.intervals.list()
	return s.lastSeen.Add(-intervals[len(intervals)-1]), s.lastSeen
}
