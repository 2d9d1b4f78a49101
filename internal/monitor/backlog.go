package monitor

import (
	"maps"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/presence"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A proxy or a sidecar has few connections. While all of them are waiting for the writer, the heartbeats of healthy
// workers queue up in front of the service. A watched worker's timeout is extended by that time, but only if both of
// these hold:
//
//   - There is congestion: many heartbeats from new or late workers are waiting for the writer. Heartbeats that arrive
//     on time do not count, because they show that nothing is queued.
//   - The worker's group is part of that congestion, or no other worker of the group has been on time since the
//     worker's last heartbeat. A queue would have delayed the other workers too.
const (
	// congestionThreshold is how many waiting heartbeats can occupy all connections of a proxy or a sidecar.
	congestionThreshold = 16
	// maxPunctualityChecks is how many workers of a group are checked for whether their heartbeats arrive on time.
	maxPunctualityChecks = 20
)

type backlog struct {
	mu sync.Mutex
	// waiting counts the heartbeats of new or late workers that wait for the writer, by group. total is their sum.
	waiting map[string]int
	total   int
	// shares has the groups that were part of a congestion within their last heartbeat timeout.
	shares map[string]congestionShare
	// unbroken is how long the current congestion has lasted. Heartbeats in a proxy may have waited for all of that
	// time.
	unbroken time.Duration
	// sustained is the total length of the congestions that followed each other within calmAfter. The last of them was
	// seen at seenAt.
	sustained time.Duration
	seenAt    time.Time
}

// congestionShare records for how long a group's heartbeats have been part of a congestion, and when they last were.
type congestionShare struct {
	length time.Duration
	seenAt time.Time
}

func newBacklog() backlog {
	return backlog{waiting: map[string]int{}, shares: map[string]congestionShare{}}
}

// MayQueueOthers reports whether a heartbeat that must wait for the writer counts as a sign of congestion. previous is
// when its sender was last heard. A placed worker never counts, because it has connections of its own.
func (m *Monitor) MayQueueOthers(hb *model.Heartbeat, arrived, previous time.Time) bool {
	if hb.CanServe != nil || hb.OverBus {
		return false
	}
	p := m.Peer(state.Name(hb.Group, hb.InstanceID))
	isNew := p == nil || hb.Incarnation != "" && hb.Incarnation != p.Incarnation
	return isNew || arrived.Sub(previous) > m.lateAfter(hb.Group)
}

// lateAfter returns the time between two heartbeats from which a worker counts as late. It is 1.5 times the interval
// that the service asks for.
func (m *Monitor) lateAfter(group string) time.Duration {
	return m.rules.Timeout(m.opts.View(), group) / 2
}

// CountWaiting counts the heartbeats that are waiting for the writer. Call it with 1 before the wait, and with -1
// afterwards.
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

// updateCongestion accounts for the time since the last tick. It returns how long the current congestion has lasted.
func (m *Monitor) updateCongestion(now time.Time, elapsed time.Duration) time.Duration {
	b := &m.backlog
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.shares, func(group string, share congestionShare) bool {
		return now.Sub(share.seenAt) > m.rules.Timeout(m.opts.View(), group)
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

// isCongested reports whether a group's own heartbeats have been a substantial part of the congestion. It is false if
// only a few of its workers happen to join during another group's mass join.
func (m *Monitor) isCongested(group string) bool {
	m.backlog.mu.Lock()
	defer m.backlog.mu.Unlock()
	return m.backlog.shares[group].length >= m.rules.Timeout(m.opts.View(), group)/3
}

// timeoutExtender decides which of the heartbeat timeouts that expire in one ledger entry are extended because of
// congestion.
type timeoutExtender struct {
	*Monitor

	d *state.Draft
	// onPaceSince caches the results of lastOnTimeSince.
	onPaceSince map[string]time.Time
}

// extend extends an expired timeout by the time for which the worker's heartbeats may have been queued. It returns
// false if the worker times out after all.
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

// lastOnTimeSince returns the start of the latest interval in which any worker of a group has sent two heartbeats on
// time. It shows that the group's heartbeats were getting through.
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
