package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// fate says how and when a run ends by itself. The zero fate is a healthy run.
type fate struct {
	end   model.RunEnd
	after time.Duration
}

// trouble is something that goes wrong with a fleet, for as long as it is watched.
type trouble struct {
	workers, names int
	// newVersions is how many machines are replaced by the version "new" when the trouble begins.
	newVersions int
	// newIDs is true if a worker gets another id at each start.
	newIDs bool
	// fate applies to each run, and dies to each process. elapsed is the time since the trouble began.
	fate func(sub string, p *process, elapsed time.Duration) fate
	dies func(p *process, elapsed time.Duration) bool
	// poisoned is true if the subscription "s1" can run nowhere.
	poisoned bool
	// mostDown is the longest total time for which any other subscription may be down.
	mostDown time.Duration
}

func poison(workers, names int, after, mostDown time.Duration) trouble {
	return trouble{
		workers: workers, names: names, poisoned: true, mostDown: mostDown,
		fate: func(sub string, _ *process, _ time.Duration) fate {
			return when(sub == "s1", fate{model.RunCrashed, after})
		},
	}
}

func when(applies bool, f fate) fate {
	if applies {
		return f
	}
	return fate{}
}

func troubles() map[string]trouble {
	const s = time.Second
	fails := fate{model.RunFailed, s}
	badMachine := func(life time.Duration) func(*process, time.Duration) bool {
		return func(p *process, _ time.Duration) bool { return p.machine == 0 && time.Since(p.born) >= life }
	}
	allCrash := func(p *process, elapsed time.Duration) bool { return elapsed < 300*s && time.Since(p.born) >= 5*s }
	return map[string]trouble{
		"some names fail on the new version": {
			workers: 5, names: 20, newVersions: 2, mostDown: 20 * s,
			fate: func(sub string, p *process, _ time.Duration) fate {
				return when(len(sub) == 2 && p.version == "new", fails)
			},
		},
		"every name fails on two machines": {
			workers: 5, names: 20, mostDown: 20 * s,
			fate: func(_ string, p *process, _ time.Duration) fate { return when(p.machine < 2, fails) },
		},
		"a machine keeps crashing":   {workers: 3, names: 12, dies: badMachine(2 * s), mostDown: 14 * s},
		"the same, under new ids":    {workers: 3, names: 12, dies: badMachine(2 * s), newIDs: true, mostDown: 16 * s},
		"the same, every 40 seconds": {workers: 3, names: 12, dies: badMachine(40 * s), newIDs: true, mostDown: 16 * s},

		"poison on a lone worker":             poison(1, 4, s, 66*s),
		"poison on a lone worker, many names": poison(1, 64, s, 162*s),
		"poison on three workers":             poison(3, 24, s, 30*s),
		"poison on ten workers":               poison(10, 100, s, 22*s),
		"poison after 20 s on a lone worker":  poison(1, 8, 20*s, 150*s),
		"poison after 31 s on a lone worker":  poison(1, 8, 31*s, 446*s),
		"poison after 100 s on a lone worker": poison(1, 8, 100*s, 150*s),
		"poison after 100 s on three workers": poison(3, 24, 100*s, 44*s),

		"a lone worker is killed six times": {
			workers: 1, names: 8, mostDown: 34 * s,
			dies: func(p *process, elapsed time.Duration) bool { return elapsed < 220*s && time.Since(p.born) >= 38*s },
		},
		"a lone worker crashes for five minutes": {workers: 1, names: 64, dies: allCrash, mostDown: 612 * s},
		"three workers crash for five minutes":   {workers: 3, names: 24, dies: allCrash, mostDown: 1032 * s},
		"a dependency fails for five minutes": {
			workers: 3, names: 24, mostDown: 1050 * s,
			fate: func(_ string, _ *process, elapsed time.Duration) fate { return when(elapsed < 300*s, fails) },
		},
	}
}

// watch plays a trouble in a fleet, under a supervisor that restarts each dead process.
type watch struct {
	*fleet
	trouble

	began time.Time
	// diedAt is when each machine's process died. down adds up the time in which each subscription did no work.
	diedAt map[int]time.Time
	down   map[string]time.Duration
	alarms map[string]int
}

const restartAfter = 2 * time.Second

func (f *fleet) watch(tr trouble) *watch {
	w := &watch{
		fleet: f, trouble: tr, diedAt: map[int]time.Time{}, down: map[string]time.Duration{}, alarms: map[string]int{},
	}
	for machine, p := range f.living() {
		p.machine = machine
		p.born = time.Now().Add(-time.Hour)
	}
	f.pass(time.Minute) // no process is young any more
	w.began = time.Now()
	f.onPlacement = w.checkAlarm
	for _, old := range f.living()[:tr.newVersions] {
		f.spawn(old.ID+"-new", "new").machine = old.machine
		old.machine = -1
		f.announce(old, false)
	}
	return w
}

func (w *watch) fateOf(sub string, p *process) fate {
	if w.fate == nil {
		return fate{}
	}
	return w.fate(sub, p, time.Since(w.began))
}

// checkAlarm counts the alarms, and fails if one ends although the subscription's run is going to end badly.
func (w *watch) checkAlarm(old, x *state.Placement) {
	if old == nil || old.Unserved == x.Unserved {
		return
	}
	if x.Unserved {
		w.alarms[x.Subscription]++
		return
	}
	for _, p := range w.processes {
		if p.Process == x.Owner && w.fateOf(x.Subscription, p).end != "" {
			w.failf("the alarm of %s has ended, although it fails on %v", x.Subscription, p.Process)
		}
	}
}

func (w *watch) play(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		before := time.Now()
		w.pass(time.Millisecond)
		works := map[string]bool{}
		for _, p := range w.living() {
			w.afflict(p)
			for sub, h := range p.running {
				works[sub] = works[sub] || h.started && w.fateOf(sub, p).end == ""
			}
		}
		for _, sub := range ranges.Expand(w.workload.Subscriptions) {
			if !works[sub] {
				w.down[sub] += time.Since(before)
			}
		}
		w.supervise()
	}
}

func (w *watch) afflict(p *process) {
	crashes := w.dies != nil && w.dies(p, time.Since(w.began))
	for sub, h := range p.running {
		f := w.fateOf(sub, p)
		if f.end == "" || min(time.Since(h.began), time.Since(w.began)) < f.after {
			continue
		}
		crashes = crashes || f.end == model.RunCrashed
		p.cannot[sub] = h.token
		delete(p.running, sub)
	}
	if crashes {
		w.kill(p)
		w.diedAt[p.machine] = time.Now()
	}
}

func (w *watch) supervise() {
	for _, machine := range slices.Sorted(maps.Keys(w.diedAt)) {
		if time.Since(w.diedAt[machine]) < restartAfter {
			continue
		}
		delete(w.diedAt, machine)
		var last *process
		for _, p := range w.processes {
			if p.machine == machine {
				last = p
			}
		}
		id := last.ID
		if w.newIDs {
			id = fmt.Sprint("w", len(w.processes))
		}
		w.spawn(id, last.version).machine = machine
	}
}

// With -v, the test prints the figures of docs/performance.md.
func TestTroubleASubscriptionThatCouldRunSomewhereDoesRun(t *testing.T) {
	length := time.Duration(fromEnv("SIM_MINUTES", troubledMinutes)) * time.Minute
	for name, tr := range troubles() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			scenario(t, tr.workers, tr.names, defaults, func(t *testing.T, f *fleet) {
				w := f.watch(tr)
				w.play(min(length, 20*time.Second))
				f.elect() // the rules must not depend on a leader's memory
				w.play(length - 20*time.Second)
				if tr.poisoned {
					assert.Equal(t, 1, w.alarms["s1"], "alarms for the poison")
					delete(w.down, "s1")
				}
				worst := slices.MaxFunc(slices.Collect(maps.Values(w.down)), cmp.Compare)
				t.Logf("down for %.0f s, with %d restarts", worst.Seconds(), len(f.processes)-tr.workers)
				assert.LessOrEqual(t, worst, tr.mostDown)
			})
		})
	}
}

func TestTroubleEndsWithinSecondsOfTheUndoOfABadRollout(t *testing.T) {
	for _, end := range []model.RunEnd{model.RunFailed, model.RunCrashed} {
		scenario(t, 3, 12, defaults, func(t *testing.T, f *fleet) {
			w := f.watch(trouble{newVersions: 3, fate: func(_ string, p *process, _ time.Duration) fate {
				return when(p.version == "new", fate{end, time.Second})
			}})
			w.play(10 * time.Minute)
			for machine := range 3 {
				f.spawn(fmt.Sprint("undone", machine), "old").machine = 3 + machine
			}
			w.play(5 * time.Second)
			clear(w.down)
			w.play(time.Second)
			assert.Empty(t, w.down, end)
		})
	}
}
