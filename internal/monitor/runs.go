package monitor

import (
	"cmp"
	"maps"
	"sync"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// BadRuns counts a group's failed runs and its crashed runs.
type BadRuns struct{ Failed, Crashed int }

type groupResults struct {
	badRuns BadRuns
	steps   model.StepCounts
}

// resultCounts counts each group's failed runs, crashed runs and steps, for the metrics.
type resultCounts struct {
	mu      sync.Mutex
	byGroup map[string]*groupResults
}

// add counts the results of a stored ledger entry.
func (c *resultCounts) add(d *state.Draft) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range d.EndedRuns() {
		if run := &d.EndedRuns()[i]; run.End == model.RunFailed {
			c.countsFor(d, run.Group).badRuns.Failed++
		} else if run.End.Bad() {
			c.countsFor(d, run.Group).badRuns.Crashed++
		}
	}
	for i := range d.EndedWatchedRuns() {
		if set := &d.EndedWatchedRuns()[i]; set.IsCrash() {
			c.countsFor(d, set.Group).badRuns.Crashed += len(set.Subscriptions)
		}
	}
	for _, news := range d.StepResults {
		c.countsFor(d, news.Group).steps.Add(news.StepCounts)
	}
}

func (c *resultCounts) countsFor(d *state.Draft, group string) *groupResults {
	if c.byGroup[group] == nil { // the map is about to grow, so drop the groups that are gone
		maps.DeleteFunc(c.byGroup, func(other string, _ *groupResults) bool { return !d.HasGroup(other) })
		c.byGroup[group] = &groupResults{}
	}
	return c.byGroup[group]
}

// Results returns the bad runs and the steps of a group that this replica has recorded.
func (m *Monitor) Results(group string) (BadRuns, model.StepCounts) {
	m.results.mu.Lock()
	defer m.results.mu.Unlock()
	all := cmp.Or(m.results.byGroup[group], &groupResults{})
	return all.badRuns, all.steps
}
