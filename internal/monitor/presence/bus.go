package presence

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// busState tracks whether the bus delivers heartbeats. It has a clock that runs only while the bus is connected.
type busState struct {
	// down is true while the bus is unavailable. Peers that send their heartbeats over it do not time out then.
	down bool
	// connected is the total connected time at the latest disconnect or reconnect. upAt is the reading of the timers'
	// clock at the latest reconnect.
	connected, upAt time.Duration
	// connections has the reconnects within the last heartbeat timeout of connected time, and the one before them,
	// oldest first.
	connections []connection
	// backlogUntil is a time shortly after the bus has reconnected. A heartbeat that arrives before it may have waited
	// in the broker's queue.
	backlogUntil time.Time
}

// connection records a time at which this replica began to receive heartbeats from the bus.
type connection struct {
	at time.Time
	// reading is the total connected time at that moment.
	reading time.Duration
}

// grace is a grace period that is measured in connected time. Another outage pauses it, but does not restart it.
type grace struct {
	begun bool
	from  time.Duration
}

// connectedTime returns the total time for which the bus has been connected.
func (p *Presence) connectedTime() time.Duration {
	if p.bus.down {
		return p.bus.connected
	}
	return p.bus.connected + p.timeouts.RunningTime() - p.bus.upAt
}

// ExpectOverBus records that a peer is expected to send its heartbeats over the bus, unless one has arrived already.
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
	var spent, long []*peerState
	p.timeouts.RestartIf(func(name string) bool {
		s := p.peers[name]
		if s.overBus && !s.afterOutage.begun {
			s.afterOutage = grace{begun: true, from: now}
		}
		if s.overBus && now-s.afterOutage.from >= s.timer.Timeout() {
			spent = append(spent, s)
		} else if s.overBus && s.timer.Timeout() > model.LongTimeout {
			long = append(long, s)
		}
		return s.overBus
	})
	for _, s := range long {
		p.timeouts.Extend(&s.timer, max(s.timer.Timeout()-(now-s.afterOutage.from), model.GraceOf(s.timer.Timeout())))
	}
	for _, s := range spent {
		p.timeouts.Expire(&s.timer)
	}
}

func (b *busState) addConnection(c connection, longest time.Duration) {
	for len(b.connections) > 1 && c.reading-b.connections[1].reading >= longest {
		b.connections = b.connections[1:]
	}
	// Drop a connection that lasted no time at all, because the new one replaces it.
	b.connections = slices.DeleteFunc(b.connections, func(old connection) bool { return old.reading == c.reading })
	b.connections = append(b.connections, c)
}

// MayHaveMissedHeartbeat reports whether a peer may have sent a heartbeat after the given time, while this replica was
// not connected to the bus. It is false once a heartbeat has arrived, or has had enough time to.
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
