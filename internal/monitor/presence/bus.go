package presence

import (
	"slices"
	"time"
)

// busState says whether the bus delivers heartbeats. Its clock runs only while it does.
type busState struct {
	// down is true while the bus is unavailable. Peers that send their heartbeats over it do not time out then.
	down bool
	// connected is the clock's reading at its latest stop or start, and upAt the timers' reading at the latest start.
	connected, upAt time.Duration
	// connections are those of the last heartbeat timeout of connected time, and one before them. The oldest is first.
	connections []connection
	// backlogUntil is a time shortly after the bus has reconnected. A heartbeat that arrives before it may have waited
	// in the broker's queue.
	backlogUntil time.Time
}

// connection is a moment from which this replica heard the bus's peers, or heard them again.
type connection struct {
	at time.Time
	// reading is that of the bus's clock.
	reading time.Duration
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
	return p.bus.connected + p.timeouts.RunningTime() - p.bus.upAt
}

// ExpectOverBus notes that a peer is heard over the bus, unless one of its heartbeats has arrived already.
func (p *Presence) ExpectOverBus(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.getOrCreate(name); s.lastSeen.IsZero() {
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
	p.bus.addConnection(connection{p.now(), now}, longest)
	if !p.bus.down {
		return
	}
	p.bus.down = false
	p.bus.upAt = p.timeouts.RunningTime()
	var spent []*peerState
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

func (b *busState) addConnection(c connection, longest time.Duration) {
	for len(b.connections) > 1 && c.reading-b.connections[1].reading >= longest {
		b.connections = b.connections[1:]
	}
	// A connection that lasted no time says nothing more than its successor.
	b.connections = slices.DeleteFunc(b.connections, func(old connection) bool { return old.reading == c.reading })
	b.connections = append(b.connections, c)
}

// MayBeUnheard reports whether a peer may have sent a heartbeat since a time, while this replica did not listen to the
// bus. It is false once the peer is heard, or has had time to be.
func (p *Presence) MayHaveMissedHeartbeat(name string, timeout time.Duration, since time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.bus.connections, func(c connection) bool { return c.at.After(since) })
	if i < 0 {
		return false
	}
	next := p.bus.connections[i]
	if s := p.peers[name]; s != nil && !s.lastSeen.Before(next.at) && p.now().Sub(s.lastSeen) < timeout {
		return false
	}
	return p.connectedTime()-next.reading < timeout*2/3
}
