package presence

import "time"

// busState says whether the bus delivers heartbeats. Its clock runs only while it does.
type busState struct {
	// down is true while the bus is unavailable. Peers that send their heartbeats over it do not time out then.
	down bool
	// connected is the clock's reading at its latest stop or start, and upAt the timers' reading at the latest start.
	connected, upAt time.Duration
	// listening began when this replica started to hear the bus's peers, or heard them again.
	listening grace
	// backlogUntil is a time shortly after the bus has reconnected. A heartbeat that arrives before it may have waited
	// in the broker's queue.
	backlogUntil time.Time
}

// grace is a period on the bus's clock. An outage interrupts it, and does not start it again.
type grace struct {
	begun bool
	from  time.Duration
}

// connectedTime reads the bus's clock.
func (p *Presence) connectedTime() time.Duration {
	if p.bus.down {
		return p.bus.connected
	}
	return p.bus.connected + p.timeouts.Awake() - p.bus.upAt
}

// ExpectOverBus notes that a peer is heard over the bus, unless one of its heartbeats has arrived already.
func (p *Presence) ExpectOverBus(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.ensure(name); s.lastSeen.IsZero() {
		s.overBus = true
	}
}

// BusDown suspends the timeouts of the peers whose heartbeats arrive over the bus.
func (p *Presence) BusDown() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bus.connected = p.connectedTime()
	p.bus.down = true
}

// BusUp ends an outage. Each peer on the bus then has one timeout of connected time for its next heartbeat, however
// many outages follow. Otherwise a connection that keeps breaking would hide every crash.
//
// backlogUntil says until when the broker may still deliver old heartbeats. longest is the longest heartbeat timeout.
func (p *Presence) BusUp(backlogUntil time.Time, longest time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.connectedTime()
	p.bus.backlogUntil = backlogUntil
	if !p.bus.listening.begun || now-p.bus.listening.from >= longest {
		p.bus.listening = grace{begun: true, from: now}
	}
	if !p.bus.down {
		return
	}
	p.bus.down = false
	p.bus.upAt = p.timeouts.Awake()
	var spent []*sighting
	p.timeouts.RestartIf(func(name string) bool {
		s := p.peers[name]
		if s.overBus && !s.afterOutage.begun {
			s.afterOutage = grace{begun: true, from: now}
		}
		if s.overBus && now-s.afterOutage.from >= s.timer.Timeout() {
			spent = append(spent, s)
		}
		return s.overBus
	})
	for _, s := range spent {
		p.timeouts.Expire(&s.timer)
	}
}

// MayBeUnheard reports whether a peer may have sent a heartbeat since a time, before this replica listened to the bus.
// It is false once the peer is heard, or has had time to be.
func (p *Presence) MayBeUnheard(name string, timeout time.Duration, since time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil && !s.lastSeen.IsZero() && p.now().Sub(s.lastSeen) < timeout {
		return false
	}
	listened := p.connectedTime() - p.bus.listening.from
	return p.bus.listening.begun && listened < min(timeout*2/3, p.now().Sub(since))
}
