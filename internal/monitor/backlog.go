package monitor

import (
	"maps"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/presence"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A proxy or a sidecar has few connections. While all of them wait for the writer, the heartbeats of living workers
// queue up in front of the service. A watched worker gets that time back, but only on this evidence:
//
//   - A crowd of heartbeats waits for the writer, each from a worker that is new or late. Workers that keep their pace
//     show that nothing queues up, however many of them wait.
//   - The worker's group is part of that crowd, or no other worker of the group has kept its pace since the worker's
//     last heartbeat. In a queue, the heartbeats of such a witness would have been held up too.
const (
	// crowd is how many waiting heartbeats can occupy all connections of a proxy or a sidecar.
	congestionThreshold = 16
	// witnesses is how many workers of a group are checked for their pace.
	maxPunctualityChecks = 20
)

type backlog struct {
	mu sync.Mutex
	// waiting counts the heartbeats of new or late workers that wait for the writer, by group. total is their sum.
	waiting map[string]int
	total   int
	// shares has the groups that were in a crowd within their last heartbeat timeout.
	shares map[string]congestionShare
	// unbroken is how long the present crowd has been waiting. Heartbeats in a proxy may have waited for all of that.
	unbroken time.Duration
	// sustained adds up the crowds that follow each other within calmAfter. The last of them was seen at seenAt.
	sustained time.Duration
	seenAt    time.Time
}

// crowdShare is for how long a group has had a heartbeat in the crowd, and when last.
type congestionShare struct {
	length time.Duration
	seenAt time.Time
}

func newBacklog() backlog {
	return backlog{waiting: map[string]int{}, shares: map[string]congestionShare{}}
}

// MayQueueOthers reports whether a heartbeat that must wait for the writer counts towards a crowd. previous is when its
// sender was heard before. A placed worker has connections of its own.
func (m *Monitor) MayQueueOthers(hb *model.Heartbeat, arrived, previous time.Time) bool {
	if hb.CanServe != nil || hb.OverBus {
		return false
	}
	p := m.Peer(state.Name(hb.Group, hb.InstanceID))
	isNew := p == nil || hb.Incarnation != "" && hb.Incarnation != p.Incarnation
	return isNew || arrived.Sub(previous) > m.lateAfter(hb.Group)
}

// lateAfter is half as long again as the interval that the service asks a group's workers for.
func (m *Monitor) lateAfter(group string) time.Duration { return m.rules.Timeout(group) / 2 }

// CountWaiting is called with 1 before such a heartbeat waits for the writer, and with -1 afterwards.
func (m *Monitor) CountWaiting(group string, change int) {
	b := &m.backlog
	b.mu.Lock()
	defer b.mu.Unlock()
	b.total += change
	b.waiting[group] += change
	if b.waiting[group] == 0 {
		delete(b.waiting, group)
	}
}

// noteBacklog accounts for the time since the last tick. It returns how long the present crowd has been waiting.
func (m *Monitor) updateCongestion(now time.Time, elapsed time.Duration) time.Duration {
	b := &m.backlog
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.shares, func(group string, share congestionShare) bool {
		return now.Sub(share.seenAt) > m.rules.Timeout(group)
	})
	if b.total < congestionThreshold {
		b.unbroken = 0
		return 0
	}
	if now.Sub(b.seenAt) >= calmAfter {
		b.sustained = 0
	}
	b.seenAt = now
	b.unbroken += elapsed
	b.sustained += elapsed
	for group := range b.waiting {
		b.shares[group] = congestionShare{b.shares[group].length + elapsed, now}
	}
	m.Presence.AddBlockedTime(elapsed)
	if b.sustained > presence.MaxExtension { // this is too long for a mass join, so report that detection is suspended
		m.interrupt(endlessCongestion, now)
	}
	return b.unbroken
}

// isInCrowd is false for a group of which only a few workers happen to join during another group's mass join.
func (m *Monitor) isCongested(group string) bool {
	m.backlog.mu.Lock()
	defer m.backlog.mu.Unlock()
	return m.backlog.shares[group].length >= m.rules.Timeout(group)/3
}

// excuses extends the timeouts that expire in one ledger entry.
type timeoutExtender struct {
	*Monitor

	d *state.Draft
	// onPaceSince caches the results of witnessOf.
	onPaceSince map[string]time.Time
}

// extend gives an expired timeout the time for which its heartbeats may have queued up. It returns false if the timeout
// stands.
func (e *timeoutExtender) extend(name string) bool {
	if e.d.Peers.Get(name).Placed() || !e.Presence.MayBeBlocked(name) {
		return false
	}
	group := state.GroupOf(name)
	if !e.isCongested(group) && e.lastOnTimeSince(group).After(e.Presence.LastSeen(name)) {
		return false
	}
	return e.Presence.ExtendIfBlocked(name)
}

// witnessOf returns the latest time since which a worker of a group has been heard twice, and on time.
func (e *timeoutExtender) lastOnTimeSince(group string) time.Time {
	since, checked := e.onPaceSince[group]
	if checked {
		return since
	}
	healthy := func(p *state.Peer) bool { return p.Status == model.StatusHealthy }
	for _, p := range e.d.Peers.Select(group, "", "", healthy).First(maxPunctualityChecks) {
		if previous, last := e.Presence.LastTwo(p.Name()); !p.Placed() && last.Sub(previous) <= e.lateAfter(group) {
			since = model.Later(since, previous)
		}
	}
	if e.onPaceSince == nil {
		e.onPaceSince = map[string]time.Time{}
	}
	e.onPaceSince[group] = since
	return since
}
