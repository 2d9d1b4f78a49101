package monitor

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// lastHeartbeatGrace is how long after the close of a lifeline the dead process's last heartbeat may still arrive.
const lastHeartbeatGrace = 500 * time.Millisecond

// TrustsLifelines reports whether a closed lifeline counts as a crash in a group.
func (m *Monitor) TrustsLifelines(s *state.State, group string) bool {
	return m.rules.Settings(s, group).LifelineTimeout > 0 && disconnectCanMeanCrash(s, group)
}

// LifelineClosed starts a peer's lifeline timeout, unless the lifeline was that of an earlier process.
func (m *Monitor) LifelineClosed(name, incarnation string) {
	p := m.Peer(name)
	if p == nil || p.Incarnation != incarnation {
		return
	}
	if within := m.rules.Settings(m.opts.View(), p.Group).LifelineTimeout; within > 0 {
		m.lifelines.Start(name, within)
		m.lifelines.Renew(name) // records the time of the close
	}
}

// expireClosedLifelines ends the heartbeat timeout of each peer that has shown no life since its lifeline closed. A
// balancer that keeps its caller's address and port may close an idle lifeline, while the heartbeats go on.
func (m *Monitor) expireClosedLifelines(d *state.Draft) {
	for name := range m.lifelines.PopExpired() {
		closedAt := m.lifelines.RenewedAt(name)
		p := d.Peers.Get(name)
		sameProcess := p != nil && !p.StartedAt.After(closedAt)
		// An open held heartbeat shows that the process lives.
		if sameProcess && m.TrustsLifelines(&d.State, p.Group) && !m.Held.has(name) &&
			m.Presence.Expire(name, closedAt.Add(lastHeartbeatGrace)) {
			m.cuts.exited[name] = true
		}
		m.lifelines.Remove(name)
	}
}
