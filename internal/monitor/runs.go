package monitor

import (
	"maps"
	"sync"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// BadRuns counts a group's bad runs by their end.
type BadRuns struct{ Failed, Crashed int }

// badRunCounts has the BadRuns of each group, for the metrics.
type badRunCounts struct {
	mu      sync.Mutex
	byGroup map[string]BadRuns
}

// add counts the bad runs of a stored ledger entry.
func (c *badRunCounts) add(d *state.Draft) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range d.EndedRuns() {
		run := &d.EndedRuns()[i]
		if !run.End.Bad() {
			continue
		}
		counts, known := c.byGroup[run.Group]
		if !known { // the map is about to grow, so drop the groups that are gone
			maps.DeleteFunc(c.byGroup, func(group string, _ BadRuns) bool { return !d.HasGroup(group) })
		}
		if run.End == model.RunFailed {
			counts.Failed++
		} else {
			counts.Crashed++
		}
		c.byGroup[run.Group] = counts
	}
}

// BadRuns returns how many bad runs of a group this replica has recorded.
func (m *Monitor) BadRuns(group string) BadRuns {
	m.badRuns.mu.Lock()
	defer m.badRuns.mu.Unlock()
	return m.badRuns.byGroup[group]
}
