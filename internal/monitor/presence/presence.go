package presence

import (
	"iter"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/timers"
)

// Presence tracks the heartbeats of all peers. It is safe for concurrent use, and records one in constant time.
type Presence struct {
	mu       sync.Mutex
	peers    map[string]*peerState
	timeouts *timers.Queue
	now      func() time.Time
	bus      busState
	// blocked is the sum of all AddBlockedTime calls. Its growth since a peer's last heartbeat extends that peer's
	// timeout.
	blocked time.Duration
}

// New returns a Presence without peers. now must be the clock whose readings Tick and Record receive.
func New(now func() time.Time) *Presence {
	p := &Presence{peers: map[string]*peerState{}, timeouts: timers.NewQueue(now), now: now}
	p.timeouts.Suspended = func(name string) bool { return p.bus.down && p.peers[name].overBus }
	return p
}

// Reset forgets all peers and their timeouts. Call it when this replica becomes the leader.
func (p *Presence) Reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.peers)
	p.bus.connections = nil
	p.timeouts.Reset()
}

// Tick advances the clock of the heartbeat timeouts. If this process was frozen since the last call, Tick returns the
// length of the freeze.
func (p *Presence) Tick(now time.Time) (pause time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.timeouts.Tick(now)
}

// RestartAfterPause gives peers their full heartbeat timeout again, after this process was frozen. After a freeze of up
// to half a timeout, that happens only once between two heartbeats of a peer, because repeated freezes would otherwise
// hide a crash. It returns true if every timeout was restarted.
func (p *Presence) RestartAfterPause(pause time.Duration) (all bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all = true
	p.timeouts.RestartIf(func(name string) bool {
		s := p.peers[name]
		restart := !s.restartedForPause && !s.continued || pause > s.timer.Timeout()/2
		s.restartedForPause = true
		s.answers.unconfirmedSince = time.Time{}
		all = all && restart
		return restart
	})
	return all
}

// RestartAll gives every peer its full heartbeat timeout again. since is when the service began to refuse
// callers without a break. A long timeout restarts for only one such period between two heartbeats, unless the period
// is half as long as the timeout. Otherwise it keeps what is left, but at least its grace period.
func (p *Presence) RestartAll(since time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var continued []*peerState
	p.timeouts.RestartIf(func(name string) bool {
		s := p.peers[name]
		s.answers.unconfirmedSince = time.Time{}
		if s.continued && !s.restartedFor.Equal(since) && p.now().Sub(since) < s.timer.Timeout()/2 {
			continued = append(continued, s)
			return false
		}
		s.continued = s.timer.Timeout() > model.LongTimeout
		s.restartedFor = since
		return true
	})
	for _, s := range continued {
		if grace := model.GraceOf(s.timer.Timeout()); p.timeouts.Remaining(&s.timer) < grace {
			p.timeouts.Extend(&s.timer, grace)
		}
	}
}

// Continue leaves a running long timeout only the time that earlier leaders have not waited yet.
func (p *Presence) Continue(name string, left time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	s.continued = true
	s.afterOutage = grace{begun: true, from: p.connectedTime() - (s.timer.Timeout() - left)}
	p.timeouts.Extend(&s.timer, left)
}

// ShiftClock moves what is known of the peers in wall time, after the service's clock has stepped.
func (p *Presence) ShiftClock(by time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()
	for _, s := range p.peers {
		for _, at := range []*time.Time{
			&s.lastSeen, &s.beat.ReceivedAt, &s.beat.ProgressAt, &s.work.idleSince, &s.work.busyAt,
		} {
			if !at.IsZero() {
				*at = now.Add(at.Sub(now)) // the age comes from the monotonic readings
			}
		}
		for i := range s.clock.offsets {
			s.clock.offsets[i] += by
		}
	}
}

// Expect starts a peer's heartbeat timeout. If it is already running with that length, Expect does nothing.
func (p *Presence) Expect(name string, timeout time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	timer := &p.getOrCreate(name).timer
	if timer.Timeout() != timeout {
		p.timeouts.Stop(timer)
	}
	p.timeouts.Start(timer, timeout)
}

func (p *Presence) getOrCreate(name string) *peerState {
	s := p.peers[name]
	if s == nil {
		s = &peerState{timer: timers.Timer{Name: name}, blockedBefore: p.blocked}
		p.peers[name] = s
	}
	return s
}

// Resume checks whether a heartbeat has arrived since a peer timed out. If so, it restarts the timeout and returns
// true.
func (p *Presence) Resume(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	return s != nil && p.timeouts.Resume(&s.timer)
}

// Arrival is what Record found out about a heartbeat.
type Arrival struct {
	model.Seen

	// TimeoutRunning is true if the peer's heartbeat timeout was still running when this heartbeat arrived.
	TimeoutRunning bool
	// TooOld is true if the heartbeat was ignored because it waited in a queue for longer than the heartbeat timeout.
	TooOld bool
}

// Record stores a heartbeat, and restarts its peer's timeout.
func (p *Presence) Record(
	now time.Time, name string, hb *model.Heartbeat, timeout time.Duration, overBus bool,
) Arrival {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.getOrCreate(name)
	a := Arrival{
		Seen: model.Seen{
			Worked: s.work.everWorked, IdleSince: s.work.idleSince, BusyAt: s.work.busyAt, Connected: s.connected,
			Previous: s.lastSeen,
		},
		TimeoutRunning: s.timer.Running(),
		TooOld:         now.Before(p.bus.backlogUntil) && s.clock.isLate(now, hb.Timestamp, timeout),
	}
	if a.TooOld {
		return a
	}
	if offset, known := s.clock.smallest(); known && !hb.Timestamp.IsZero() {
		a.SentAt = hb.Timestamp.Add(offset)
	}
	if a.Previous.IsZero() && a.TimeoutRunning {
		a.Previous = now.Add(-p.timeouts.Elapsed(&s.timer))
	}
	p.timeouts.Restart(&s.timer, now)
	s.recordArrival(now, overBus)
	s.blockedBefore = p.blocked
	a.Newest = s.isNewest(now, hb.Timestamp, timeout)
	if a.Newest {
		a.Progressed = s.storeBeat(now, hb)
	}
	return a
}

// Expire makes a peer time out now, unless a heartbeat has arrived after silentSince. It reports whether it did.
func (p *Presence) Expire(name string, silentSince time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil || !s.timer.Running() || s.lastSeen.After(silentSince) {
		return false
	}
	p.timeouts.Expire(&s.timer)
	return true
}

// SetConnected records whether a peer has an open connection for long polls.
func (p *Presence) SetConnected(name string, connected bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil {
		s.connected = connected
	}
}

// ForgetWork clears the record of when a peer was last busy and idle. Call it when the peer terminates. Activity from
// before the termination must not make the peer look as if it had restarted.
func (p *Presence) ForgetWork(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil {
		s.work.idleSince = time.Time{}
		s.work.busyAt = time.Time{}
	}
}

// Remove stops a peer's timeout, and drops its heartbeat.
func (p *Presence) Remove(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil {
		p.timeouts.Stop(&s.timer)
		delete(p.peers, name)
	}
}

// PopExpired yields the names of the peers that have timed out, oldest first. It yields each timeout only once.
func (p *Presence) PopExpired() iter.Seq[string] {
	return timers.PopAll(func() (string, bool) {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.timeouts.PopExpired()
	})
}

// UntilExpiry returns the time until the next peer times out, or limit if that is shorter.
func (p *Presence) UntilExpiry(limit time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.timeouts.UntilExpiry(limit)
}

// LastSeen returns when a peer's last heartbeat arrived. It returns zero if none has arrived since this replica became
// the leader.
func (p *Presence) LastSeen(name string) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil {
		return s.lastSeen
	}
	return time.Time{}
}

// OverBus reports whether a peer's last heartbeat came over the bus.
func (p *Presence) OverBus(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	return s != nil && s.overBus
}

// Newest returns the content of a peer's newest heartbeat. It returns the zero Beat if none has arrived since this
// replica became the leader.
func (p *Presence) Newest(name string) Beat {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil {
		return s.beat
	}
	return Beat{}
}

// SenderClock returns the estimated offset of a peer's clock. It also reports whether the peer has sent a heartbeat
// within the timeout.
func (p *Presence) SenderClock(name string, timeout time.Duration) (alive bool, c model.Clock) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil {
		return false, c
	}
	return s.timer.Running() && p.timeouts.Elapsed(&s.timer) <= timeout, s.senderClock()
}

// PeerInfo is a copy of everything that Presence knows about a peer.
type PeerInfo struct {
	Beat
	model.Clock

	// Intervals are the times between the peer's latest heartbeats, oldest first.
	Intervals []time.Duration
	// Connected is true while the peer has an open connection for long polls.
	Connected bool
}

// Info returns what is known from a peer's heartbeats. It returns the zero value if none has arrived since this
// replica became the leader.
func (p *Presence) Info(name string) PeerInfo {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil {
		return PeerInfo{}
	}
	return PeerInfo{Beat: s.beat, Clock: s.senderClock(), Intervals: s.intervals.list(), Connected: s.connected}
}
