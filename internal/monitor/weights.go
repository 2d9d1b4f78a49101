package monitor

import (
	"math"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Handlers report their loads in any unit. The leader averages the reports in memory. Once a minute it divides each
// average by that of the group, and has the rules store the weights that have changed enough. Placement uses only the
// stored weights, so a heartbeat writes nothing, and a group that gets busier as a whole moves nothing.
const (
	// warmUp is how long after a start a subscription's reports are ignored, because it is catching up.
	warmUp = time.Minute
	// loadWindow is the time constant of the moving average. A subscription that runs for so long without a report
	// loses its weight.
	loadWindow = 10 * time.Minute
	// minCovered is how much time the reports must cover before they change a weight.
	minCovered = 2 * time.Minute
	weighEvery = time.Minute
	// minWeight keeps all idle subscriptions from going to one worker.
	minWeight = state.AverageWeight / 20
	// weightBand is the factor by which a measured weight must differ from the stored one before it replaces it.
	weightBand = 1.25
	// earlyBand applies until the reports cover loadWindow. The first weights are rough, and each minute improves them.
	earlyBand = 1.1
)

// loadAverage is the mean of one subscription's reported loads: an arithmetic mean at first, and later a moving
// average.
type loadAverage struct {
	mean    float64
	covered time.Duration
	// reportedAt is when the newest report arrived.
	reportedAt time.Time
	// weighed is true once the average has been used to compute weights.
	weighed bool
}

// add counts a load for the time since the previous report, or since the given time if that is later.
func (a *loadAverage) add(now, since time.Time, load float64) {
	if a.reportedAt.After(since) {
		since = a.reportedAt
	}
	if span := min(now.Sub(since), loadWindow); span > 0 {
		a.covered = min(a.covered+span, loadWindow)
		a.mean += (load - a.mean) * float64(span) / float64(a.covered)
		a.reportedAt = now
	}
}

// groupLoads has the averages of one group, by subscription.
type groupLoads struct {
	since time.Time
	// version is the version of the workers whose reports are in the averages.
	version  string
	averages map[string]*loadAverage
}

// weightEstimator turns reported loads into weights.
type weightEstimator struct {
	mu     sync.Mutex
	groups map[string]*groupLoads
	// due is when the weights are next computed.
	due time.Time
}

func (s *weightEstimator) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.groups = nil
}

func (s *weightEstimator) loadsOf(group string, now time.Time) *groupLoads {
	if s.groups == nil {
		s.groups = map[string]*groupLoads{}
	}
	if s.groups[group] == nil {
		s.groups[group] = &groupLoads{since: now, averages: map[string]*loadAverage{}}
	}
	return s.groups[group]
}

// record adds the loads that a heartbeat reports for the subscriptions that its sender serves.
func (s *weightEstimator) record(v *state.State, now time.Time, hb *model.Heartbeat) {
	s.mu.Lock()
	defer s.mu.Unlock()
	version := hb.Labels[model.VersionLabel]
	sender := state.Process{ID: hb.InstanceID, Incarnation: hb.Incarnation}
	for sub, load := range hb.Loads {
		x := v.Placements.Get(state.Name(hb.Group, sub))
		// A handler that catches up after its start reports more than its usual load.
		if x.ServingOn() == "" || x.Owner != sender || now.Before(x.Since.Add(warmUp)) {
			continue
		}
		g := s.loadsOf(hb.Group, now)
		// Another version may have another unit. While two versions report, the averages never get old enough to count.
		if g.version != version {
			*g = groupLoads{since: now, version: version, averages: map[string]*loadAverage{}}
		}
		if g.averages[sub] == nil {
			g.averages[sub] = &loadAverage{reportedAt: now}
		}
		g.averages[sub].add(now, x.Since.Add(warmUp), load)
	}
}

// updateWeights computes the weights if that is due, and queues those that have changed.
func (s *weightEstimator) updateWeights(d *state.Draft) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d.Now.Before(s.due) {
		return
	}
	s.due = d.Now.Add(weighEvery)
	kept := map[string]*groupLoads{}
	for group := range d.Fleets.All() {
		if s.groups[group] == nil && !d.Placements.HasWeights(group) {
			continue
		}
		g := s.loadsOf(group, d.Now)
		if d.Now.Sub(g.since) >= minCovered {
			queueWeights(d, g.collectReadings(d, group))
		}
		if len(g.averages) > 0 || d.Placements.HasWeights(group) {
			kept[group] = g
		}
	}
	s.groups = kept
}

// loadReading is a subscription's placement together with its average load.
type loadReading struct {
	*loadAverage

	placement *state.Placement
}

// collectReadings returns the subscriptions that have a recent average, and are not paused. It forgets those that were
// deleted, or run without reports, and queues the removal of their weights.
func (g *groupLoads) collectReadings(d *state.Draft, group string) (readings []loadReading) {
	kept := make(map[string]*loadAverage, len(g.averages))
	cutoff := d.Now.Add(-loadWindow)
	for name, x := range d.Placements.All(group) {
		a := g.averages[x.Subscription]
		expected := x.Phase == model.PhaseServing && x.Since.Before(cutoff) && g.since.Before(cutoff)
		switch silent := expected && (a == nil || a.reportedAt.Before(cutoff)); {
		case silent && x.StoredWeight != 0:
			d.QueueWeight(name, 0)
		case !silent && a != nil:
			kept[x.Subscription] = a
			if a.covered > 0 && x.Pause == nil && a.reportedAt.After(cutoff) {
				readings = append(readings, loadReading{a, x})
			}
		}
	}
	g.averages = kept
	return readings
}

func queueWeights(d *state.Draft, readings []loadReading) {
	// A new leader has no averages yet, and must not lose the stored weights.
	seedFromStoredWeights(readings)
	total := 0.0
	for _, r := range readings {
		total += r.mean
	}
	if total <= 0 {
		return
	}
	for _, r := range readings {
		weight := r.placement.Weight()
		// An idle subscription still costs something, and may get busy.
		measured := max(r.mean/total*float64(len(readings))*state.AverageWeight, minWeight)
		// Weights from a short average are rough, so a smaller difference is enough to correct them.
		band := weightBand
		if r.covered < loadWindow {
			band = earlyBand
		}
		if measured >= float64(weight)*band || measured*band <= float64(weight) {
			weight = int(math.Round(measured))
		}
		if r.covered >= minCovered && weight != r.placement.StoredWeight {
			d.QueueWeight(r.placement.Name(), weight)
		}
	}
}

// seedFromStoredWeights initialises new averages from the stored weights, as after a failover or a rollout. A few
// minutes of reports are noisier than those weights, so the reports determine only the scale.
func seedFromStoredWeights(readings []loadReading) {
	loads := 0.0
	weights := 0.0
	for _, r := range readings {
		if r.placement.StoredWeight != 0 {
			loads += r.mean
			weights += float64(r.placement.StoredWeight)
		}
	}
	for _, r := range readings {
		if !r.weighed && r.placement.StoredWeight != 0 {
			r.mean = float64(r.placement.StoredWeight) * loads / weights
			r.covered = loadWindow
		}
		r.weighed = true
	}
}
