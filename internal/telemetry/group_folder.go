package telemetry

import (
	"slices"
	"sync"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// groupFolder keeps the label group bounded. A group that got its own series keeps it while it exists, so
// that series do not flip when the order of groups changes.
type groupFolder struct {
	mu       sync.Mutex
	admitted map[string]bool
}

func (f *groupFolder) fold(groups []query.GroupSummary) []query.GroupSummary {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.admit(groups)
	folded := make([]query.GroupSummary, 0, min(len(groups), MaxGroups+1))
	rest := query.GroupSummary{Group: otherGroups, Peers: map[model.Status]int{}}
	overflow := false
	for _, g := range groups {
		if f.admitted[g.Group] {
			folded = append(folded, g)
			continue
		}
		overflow = true
		rest.Health.Level = max(rest.Health.Level, g.Health.Level)
		rest.Health.Tally = rest.Health.Tally.Plus(g.Health.Tally)
		rest.Health.Problems = append(rest.Health.Problems, g.Health.Problems...)
		rest.AddPeers(&g)
		rest.Stalled += g.Stalled
		rest.InCrashLoops += g.InCrashLoops
		rest.PlacesUsed += g.PlacesUsed
		rest.PlacesOffered += g.PlacesOffered
		rest.Steps.Add(g.Steps)
		rest.Health.Late.Count += g.Health.Late.Count
		rest.Health.Late.Longest = max(rest.Health.Late.Longest, g.Health.Late.Longest)
		rest.BadRuns.Failed += g.BadRuns.Failed
		rest.BadRuns.Crashed += g.BadRuns.Crashed
		rest.Subscriptions.Declared += g.Subscriptions.Declared
		rest.Subscriptions.Paused += g.Subscriptions.Paused
	}
	if overflow {
		folded = append(folded, rest)
	}
	return folded
}

// admit forgets the groups that are gone, and gives the free series to new groups in alphabetical order.
func (f *groupFolder) admit(groups []query.GroupSummary) {
	still := make(map[string]bool, MaxGroups)
	var waiting []string
	for _, g := range groups {
		switch {
		case f.admitted[g.Group]:
			still[g.Group] = true
		case g.Group != otherGroups: // a group that is named "other" shares that series
			waiting = append(waiting, g.Group)
		}
	}
	slices.Sort(waiting)
	for _, name := range waiting {
		if len(still) == MaxGroups {
			break
		}
		still[name] = true
	}
	f.admitted = still
}
