package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// preparation is a handler that has no token yet.
type preparation struct {
	loadedAt       time.Time
	loaded, failed bool
}

func (p *process) reportPreparations(hb *model.Heartbeat) {
	if p.loading == nil {
		return
	}
	hb.Prepared = []string{}
	for _, sub := range slices.Sorted(maps.Keys(p.loading)) {
		switch {
		case p.loading[sub].failed:
			hb.Cannot = maps.Collect(maps.All(hb.Cannot))
			hb.Cannot[sub] = "it failed to load"
		case p.loading[sub].loaded:
			hb.Prepared = append(hb.Prepared, sub)
		}
	}
}

func (f *fleet) followPreparations(p *process, list []model.Grant) {
	before := maps.Clone(p.loading)
	clear(p.loading)
	for _, g := range list {
		if p.loading == nil || p.listed[g.Subscription] != 0 {
			f.failf("%v must not be told to prepare %s", p.Process, g.Subscription)
			return
		}
		p.loading[g.Subscription] = cmp.Or(before[g.Subscription], &preparation{loadedAt: time.Now().Add(f.loadTime)})
	}
}

// load lets each preparation finish with a chance in percent. Under faults, some fail.
func (f *fleet) load(p *process, chance int) {
	for _, sub := range slices.Sorted(maps.Keys(p.loading)) {
		if l := p.loading[sub]; !l.loaded && !l.failed && f.chance(chance) {
			l.loaded = !time.Now().Before(l.loadedAt)
			l.failed = f.faults.Load() && f.chance(10)
		}
	}
}

// darkness is how long each of 24 subscriptions has not run, and the most that did not at once.
type darkness struct {
	of     map[string]time.Duration
	atOnce int
}

func (d *darkness) watch(f *fleet, length time.Duration) {
	for end := time.Now().Add(length); time.Now().Before(end); {
		began := time.Now()
		f.pass(time.Millisecond)
		dark := 0
		for i := range 24 {
			sub := fmt.Sprint("s", i+1)
			runs := func(p *process) bool { return p.running[sub] != nil && p.running[sub].started }
			if !slices.ContainsFunc(f.living(), runs) {
				d.of[sub] += time.Since(began)
				dark++
			}
		}
		d.atOnce = max(d.atOnce, dark)
	}
}

// withSlowShards is a scenario with 24 subscriptions that take 10 s to load, and whose later workers prepare.
func withSlowShards(t *testing.T, workers int, play func(*fleet, *darkness)) (d darkness, moves int) {
	t.Helper()
	d.of = map[string]time.Duration{}
	scenario(t, workers, 24, defaults, func(_ *testing.T, f *fleet) {
		f.staged = 100
		f.loadTime = 10 * time.Second
		f.drainTime = 30 * time.Second
		play(f, &d)
		f.checkServed()
		moves = f.moves()
	})
	for sub, dark := range d.of {
		assert.LessOrEqual(t, dark, time.Second, sub)
	}
	return d, moves
}

func TestScenarioAStagedRolloutLeavesNoShardDarkForItsLoadTime(t *testing.T) {
	_, moves := withSlowShards(t, 4, func(f *fleet, d *darkness) {
		for i, old := range f.living() {
			f.spawn(fmt.Sprint("n", i), "new")
			d.watch(f, time.Second)
			f.announce(old, false)
			d.watch(f, 14*time.Second)
		}
	})
	assert.Equal(t, 24, moves)
}

func TestScenarioAStagedScaleOutPreparesATenthAtATime(t *testing.T) {
	d, moves := withSlowShards(t, 2, func(f *fleet, d *darkness) {
		f.spawn("a", "old")
		f.spawn("b", "old")
		d.watch(f, 2*time.Minute)
	})
	assert.Equal(t, 12, moves)
	assert.LessOrEqual(t, d.atOnce, 2)
}

func TestScenarioACrashAtAnyStepOfAStagedMoveLeavesOneOwner(t *testing.T) {
	steps := map[string]func(x *state.Placement, successor *process) bool{
		"chosen": func(x *state.Placement, _ *process) bool { return x.Preparer() == "new" },
		"loaded": func(x *state.Placement, p *process) bool {
			return p.loading[x.Subscription] != nil && p.loading[x.Subscription].loaded
		},
		"revoked": func(x *state.Placement, _ *process) bool { return x.Phase == model.PhaseStopping },
		"granted": func(x *state.Placement, _ *process) bool { return x.Owner.ID == "new" },
	}
	for step, reached := range steps {
		for _, victim := range []string{"owner", "successor", "leader"} {
			t.Run(step+"/"+victim, func(t *testing.T) {
				t.Parallel()
				scenario(t, 1, 1, defaults, func(t *testing.T, f *fleet) {
					f.staged = 100
					f.loadTime = time.Second
					owner, successor := f.living()[0], f.spawn("new", "old")
					f.pass(time.Millisecond)
					f.announce(owner, false)
					f.turn()
					name := state.Name("g", "s1")
					for rounds := 0; !reached(f.leaderView().Placements.Get(name), successor); rounds++ {
						require.Less(t, rounds, 20)
						f.pass(time.Millisecond)
					}
					switch victim {
					case "owner":
						f.kill(owner)
					case "successor":
						f.kill(successor)
					default:
						f.elect()
					}
					f.spawn("spare", "old")
					f.recover()
					f.pass(45 * time.Second)
					f.checkServed()
				})
			})
		}
	}
}
