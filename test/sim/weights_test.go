package sim

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (f *fleet) reportLoads(p *process, hb *model.Heartbeat) {
	if f.loadOf == nil {
		return
	}
	hb.Loads = map[string]float64{}
	for _, sub := range hb.Subscriptions {
		hb.Loads[sub] = f.loadOf(p, sub)
	}
}

// reportEvery is how often a market's loads change, and its workers send heartbeats.
const reportEvery = 15 * time.Second

// market is a fleet whose subscriptions differ in cost. With noise, a report scatters by a factor of 1.6, and wanders
// by 1.3 over two minutes. It is always fivefold for a minute after a start.
type market struct {
	*fleet

	names          []string
	cost           map[string]float64
	wander, factor map[string]float64
	noise          float64
	// writes counts the changes of stored weights.
	writes int
}

func newMarket(t *testing.T, seed uint64, workers, names int, shape func(*rand.Rand) float64) *market {
	t.Helper()
	m := &market{
		fleet: newFleet(t, seed, names, defaults), cost: map[string]float64{}, wander: map[string]float64{},
		factor: map[string]float64{}, noise: 1,
	}
	m.names = ranges.Expand(m.workload.Subscriptions)
	for _, sub := range m.names {
		m.cost[sub] = shape(m.rnd)
	}
	m.loadOf = func(p *process, sub string) float64 {
		load := m.cost[sub] * math.Exp(m.factor[sub])
		if time.Since(p.running[sub].began) <= time.Minute {
			load *= 5
		}
		return load
	}
	m.onPlacement = func(old, x *state.Placement) {
		if old != nil && old.StoredWeight != x.StoredWeight {
			m.writes++
		}
	}
	for i := range workers {
		m.spawn(fmt.Sprint("w", i), "old")
	}
	m.pass(6 * time.Second)
	m.moves()
	return m
}

// live lets time go by, and returns the mean and the last value of busiest.
func (m *market) live(length time.Duration) (mean, last float64) {
	keep := math.Exp(-reportEvery.Minutes() / 2)
	steps := int(length / reportEvery)
	for range steps {
		for _, sub := range m.names {
			m.wander[sub] = keep*m.wander[sub] + m.noise*m.rnd.NormFloat64()*0.26*math.Sqrt(1-keep*keep)
			m.factor[sub] = m.wander[sub] + m.noise*m.rnd.NormFloat64()*0.47
		}
		m.sleep(reportEvery)
		m.finishHandovers()
		last = m.busiest()
		mean += last / float64(steps)
	}
	return mean, last
}

func (m *market) meanCost() (mean float64) {
	for _, sub := range m.names {
		mean += m.cost[sub] / float64(len(m.living()))
	}
	return mean
}

// busiest returns the true cost on the busiest worker, relative to the larger of the mean and the costliest name.
func (m *market) busiest() (ratio float64) {
	bound := max(m.meanCost(), slices.Max(slices.Collect(maps.Values(m.cost))))
	for _, p := range m.living() {
		cost := 0.0
		for sub := range p.running {
			cost += m.cost[sub]
		}
		ratio = max(ratio, cost/bound)
	}
	return ratio
}

func (m *market) rollOut() {
	for i, old := range m.living() {
		m.spawn(fmt.Sprint("n", i), "new")
		m.pass(time.Second)
		m.announce(old, false)
		m.pass(3 * time.Second)
	}
}

func (m *market) weights() map[string]int {
	weights := map[string]int{}
	for _, x := range m.store.ever.Placements.All() {
		weights[x.Subscription] = x.StoredWeight
	}
	return weights
}

// measure plays a day's events, and returns each figure by its name.
func (m *market) measure() map[string]float64 {
	got := map[string]float64{}
	perName := func(n int) float64 { return float64(n) / float64(len(m.names)) }
	_, got["cold"] = m.live(10 * time.Minute)
	m.live(50 * time.Minute)
	m.moves()
	m.writes = 0
	got["steady"], _ = m.live(4 * time.Hour)
	got["moves"] = perName(m.moves()) / 4
	got["writes"] = perName(m.writes) / 4
	m.rollOut()
	m.live(10 * time.Minute)
	got["rollout"] = perName(m.moves())
	m.spawn("more", "new")
	m.live(10 * time.Minute)
	idlest := slices.MinFunc(m.names, func(a, b string) int { return int(1e6 * (m.cost[a] - m.cost[b])) })
	m.cost[idlest] += 0.8 * m.meanCost()
	_, got["hot"] = m.live(30 * time.Minute)
	m.noise = 0
	m.live(time.Hour)
	m.moves()
	m.live(time.Hour)
	got["calm"] = float64(m.moves())
	m.checkServed()
	return got
}

func oneTo100(r *rand.Rand) float64 { return math.Pow(100, r.Float64()) }

func fewAre100(r *rand.Rand) float64 {
	if r.IntN(20) == 0 {
		return 100
	}
	return 1
}

// The usual run has one seed of the small fleets. `make sim` has twenty of all, and -v prints the figures.
func TestWeightsSpreadTheLoadWithFewMoves(t *testing.T) {
	skipIfShort(t)
	seeds := max(1, fromEnv("SIM_SEEDS", usualSeeds)/500)
	for name, c := range map[string]struct {
		names, workers int
		shape          func(*rand.Rand) float64
		usual          bool
	}{
		"24 on 4, from 1 to 100":        {24, 4, oneTo100, true},
		"100 on 10, from 1 to 100":      {100, 10, oneTo100, false},
		"500 on 10, from 1 to 100":      {500, 10, oneTo100, false},
		"500 on 10, a twentieth is 100": {500, 10, fewAre100, false},
		"100 on 10, a twentieth is 100": {100, 10, fewAre100, true},
		"100 on 10, all equal":          {100, 10, func(*rand.Rand) float64 { return 1 }, false},
	} {
		if seeds == 1 && !c.usual {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := map[string][]float64{}
			for seed := range seeds {
				synctest.Test(t, func(t *testing.T) {
					m := newMarket(t, seed+1, c.workers, c.names, c.shape)
					for figure, value := range m.measure() {
						all[figure] = append(all[figure], value)
					}
					m.end()
				})
			}
			checkFigures(t, all)
		})
	}
}

func checkFigures(t *testing.T, all map[string][]float64) {
	t.Helper()
	for _, target := range []struct {
		figure, means string
		worst, median float64
	}{
		{"cold", "the busiest worker, ten minutes after a cold start", 1.45, 1.45},
		{"steady", "the busiest worker", 1.3, 1.12},
		{"moves", "moves a name and hour", 0.1, 0.1},
		{"writes", "stored weights a name and hour", 2, 2},
		{"rollout", "moves a name in a rollout", 1.1, 1.1},
		{"hot", "the busiest worker, half an hour after an idle name woke up", 2, 1.35},
		{"calm", "moves in an hour of steady reports", 0, 0},
	} {
		values := slices.Sorted(slices.Values(all[target.figure]))
		median := values[len(values)/2]
		t.Logf("%s: median %.2f, worst %.2f", target.means, median, slices.Max(values))
		assert.LessOrEqual(t, slices.Max(values), target.worst, target.means)
		if len(values) >= 10 {
			assert.LessOrEqual(t, median, target.median, target.means)
		}
	}
}

// withWeights is a scenario without noise, in which s1 costs 11 and the other eleven 1 each, on two workers.
func withWeights(t *testing.T, play func(*testing.T, *market)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		m := newMarket(t, 1, 2, 12, func(*rand.Rand) float64 { return 1 })
		m.cost["s1"] = 11
		m.noise = 0
		m.live(5 * time.Minute)
		assert.Equal(t, 600, m.weights()["s1"])
		assert.Equal(t, 55, m.weights()["s2"])
		assert.Equal(t, []int{2, 10}, m.loads())
		m.live(10 * time.Minute)
		m.moves()
		m.writes = 0
		play(t, m)
		m.end()
	})
}

func TestScenarioWeightsStayWhenAllAreBusier(t *testing.T) {
	withWeights(t, func(t *testing.T, m *market) {
		stored := func() map[string][]byte {
			records := maps.Clone(m.store.records)
			delete(records, "secret/suspension/current") // the leader takes this test's long sleeps for pauses
			return records
		}
		before := stored()
		for sub := range m.cost {
			m.cost[sub] *= 50
		}
		m.live(30 * time.Minute)
		for sub := range m.cost {
			m.cost[sub] = 0
		}
		m.live(30 * time.Minute)
		assert.Equal(t, before, stored())
	})
}

func TestScenarioANewLeaderContinuesFromTheStoredWeights(t *testing.T) {
	withWeights(t, func(t *testing.T, m *market) {
		m.elect()
		m.cost["s2"] = 2
		m.live(4 * time.Minute)
		assert.Zero(t, m.writes, "four odd minutes change nothing")
		m.live(30 * time.Minute)
		assert.InDelta(t, 100, m.weights()["s2"], 20)
	})
}

func TestScenarioAReleaseThatChangesTheUnitChangesNoWeight(t *testing.T) {
	withWeights(t, func(t *testing.T, m *market) {
		inSeconds := m.loadOf
		m.loadOf = func(p *process, sub string) float64 {
			return inSeconds(p, sub) * map[string]float64{"old": 1, "new": 1000}[p.version]
		}
		for i, old := range m.living() {
			m.spawn(fmt.Sprint("n", i), "new")
			m.pass(time.Second)
			m.announce(old, false)
			m.pass(3 * time.Second)
			m.live(8 * time.Minute)
		}
		m.live(20 * time.Minute)
		assert.Zero(t, m.writes)
	})
}

func TestScenarioCatchingUpAfterAStartChangesNoWeight(t *testing.T) {
	withWeights(t, func(t *testing.T, m *market) {
		m.remedy(model.RemedyRestart, "s2")
		m.live(5 * time.Minute)
		assert.Zero(t, m.writes)
	})
}

func TestScenarioIdleNamesKeepALeastWeight(t *testing.T) {
	withWeights(t, func(t *testing.T, m *market) {
		m.cost["s2"] = 0
		m.live(time.Hour)
		assert.InDelta(t, 5, m.weights()["s2"], 1)
	})
}

func TestScenarioWeightsEndWithTheReports(t *testing.T) {
	withWeights(t, func(t *testing.T, m *market) {
		m.loadOf = nil
		m.live(9 * time.Minute)
		assert.Zero(t, m.writes)
		m.live(3 * time.Minute)
		assert.False(t, m.stored().Placements.HasWeights("g"))
		assert.Equal(t, []int{6, 6}, m.loads())
	})
}

func TestScenarioAPausedGiantLeavesTheOtherWeightsTheirScale(t *testing.T) {
	withWeights(t, func(t *testing.T, m *market) {
		m.remedy(model.RemedyPause, "s1")
		m.live(2 * time.Minute)
		assert.Equal(t, 100, m.weights()["s2"])
	})
}

func TestScenarioAGiantDoesNotKeepTheOtherWorkersUneven(t *testing.T) {
	withWeights(t, func(t *testing.T, m *market) {
		m.cost["s1"] = 1000
		m.live(time.Hour)
		m.spawn("more", "old")
		m.live(5 * time.Minute)
		assert.Equal(t, []int{1, 5, 6}, m.loads())
	})
}
