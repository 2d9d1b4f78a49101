package monitor

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// applyWorkloadSettings adjusts the timeouts of a group's peers after its workload has changed them.
func (m *Monitor) applyWorkloadSettings(v *state.State, group string) {
	for _, warning := range m.rules.Overridden(v, group) {
		m.opts.Logger.Warn("a workload's setting is overridden", "group", group, "reason", warning)
	}
	for name, p := range v.Peers.All(group) {
		m.track(v, name, p)
		m.Progress.Remove(name) // the next heartbeat starts it anew
	}
}

// TimeoutOf returns the heartbeat timeout of a peer, which may have no record yet.
func (m *Monitor) TimeoutOf(v model.Workloads, name string) time.Duration {
	if p := m.Peer(name); p != nil {
		return m.rules.Peers().TimeoutOf(v, p)
	}
	return m.rules.Timeout(v, state.GroupOf(name))
}
