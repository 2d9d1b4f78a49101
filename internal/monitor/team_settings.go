package monitor

import (
	"reflect"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// teamSettings caches the settings that teams have made in their workloads, because every heartbeat reads them.
type teamSettings struct {
	mu      sync.RWMutex
	byGroup map[string]model.TeamSettings
}

func (t *teamSettings) get(group string) model.TeamSettings {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.byGroup[group]
}

func (t *teamSettings) set(group string, settings model.TeamSettings) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.byGroup, group)
	if settings != (model.TeamSettings{}) {
		t.byGroup[group] = settings
	}
}

func (t *teamSettings) load(v *state.State) {
	t.mu.Lock()
	clear(t.byGroup)
	t.mu.Unlock()
	for group, w := range v.Workloads.All() {
		t.set(group, w.TeamSettings)
	}
}

// applyWorkloadSettings adjusts the timeouts of a group's peers after its workload has changed.
func (m *Monitor) applyWorkloadSettings(v *state.State, group string) {
	settings := v.Workloads.Of(group).TeamSettings
	if reflect.DeepEqual(settings, m.teams.get(group)) {
		return
	}
	m.teams.set(group, settings)
	for _, warning := range m.rules.Overridden(group, settings) {
		m.opts.Logger.Warn("a workload's setting is overridden", "group", group, "reason", warning)
	}
	for name, p := range v.Peers.All(group) {
		m.track(name, p)
		m.Progress.Remove(name) // the next heartbeat starts it anew
	}
}

// TimeoutOf returns the heartbeat timeout of a peer, which may have no record yet.
func (m *Monitor) TimeoutOf(name string) time.Duration {
	if p := m.Peer(name); p != nil {
		return m.rules.Peers().TimeoutOf(p)
	}
	return m.rules.Timeout(state.GroupOf(name))
}
