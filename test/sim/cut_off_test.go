package sim

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

// runningTokens says for each subscription which processes run it, and with which token.
func (f *fleet) runningTokens() map[string]string {
	all := map[string]string{}
	for _, p := range f.living() {
		for sub, run := range p.running {
			all[sub] += fmt.Sprintf("%v has %d", p.Process, run.token)
		}
	}
	return all
}

func TestScenarioAFleetThatWasCutOffKeepsItsWork(t *testing.T) {
	for _, apart := range []time.Duration{time.Millisecond, timeout / 16} {
		scenario(t, 6, 18, defaults, func(t *testing.T, f *fleet) {
			before, cutAt := f.runningTokens(), time.Now()
			for _, p := range f.living() {
				p.cut = true
				f.pass(apart) // they time out one after the other
			}
			f.pass(2 * timeout)
			for _, p := range f.living() {
				p.cut = false
				f.pass(2 * apart)
			}
			f.pass(time.Minute)
			f.checkServed()
			assert.Equal(t, before, f.runningTokens())
			for _, x := range f.leaderView().Placements.All("g") {
				assert.True(t, x.Since.Before(cutAt), "%s runs since before the cut", x.Subscription)
			}
		})
	}
}

func TestScenarioAWorkerThatDoesNotReturnFromACutLosesItsWorkAfterOneTimeout(t *testing.T) {
	scenario(t, 2, 4, defaults, func(t *testing.T, f *fleet) {
		back, lost := f.processes[0], f.processes[1]
		back.cut, lost.cut = true, true
		f.pass(2 * timeout)
		back.cut = false
		f.pass(timeout - time.Second)
		assert.Len(t, back.running, 2)
		f.pass(timeout/3 + 3*time.Second)
		assert.Len(t, back.running, 4)
	})
}

// The first two breaks look like a common cause, but the third stands alone, so its worker soon counts as crashed.
func TestScenarioWorkersWhoseConnectionsAreResetOneByOneKeepTheirWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 1, 6, func(w *model.Workload) { w.HeartbeatTimeout = new(15 * time.Second) })
		f.realShare = 100
		for i := range 3 {
			f.spawn(fmt.Sprint("w", i), "old")
		}
		f.pass(10 * time.Second)
		before := f.runningTokens()
		require.Len(t, before, 6)
		for i, pause := range []time.Duration{500 * time.Millisecond, 1500 * time.Millisecond, 40 * time.Second} {
			f.processes[i].real.link.setRefuses(true)
			f.passFinely(pause)
		}
		for _, p := range f.processes {
			p.real.link.setRefuses(false)
		}
		f.pass(time.Minute)
		f.checkServed()
		assert.Equal(t, before, f.runningTokens())
		f.end()
	})
}

func TestScenarioAWorkerThatWasRestartedDuringACutWaitsForTheOthers(t *testing.T) {
	scenario(t, 2, 4, defaults, func(t *testing.T, f *fleet) {
		restarted, late := f.processes[0], f.processes[1]
		restarted.cut, late.cut = true, true
		kept := f.runningTokens()
		maps.DeleteFunc(kept, func(sub, _ string) bool { return late.running[sub] == nil })
		f.pass(2 * timeout)
		f.kill(restarted)
		f.spawn(restarted.ID, "old")
		f.pass(timeout - time.Second)
		late.cut = false
		f.pass(time.Minute)
		f.checkServed()
		assert.Subset(t, f.runningTokens(), kept)
	})
}

// The workers are those of the package, and return at their own pace.
func TestACutOfThePathTakesNoWorkFromALivingWorker(t *testing.T) {
	eachSeed(t, 32, func(t *testing.T, seed uint64) uint64 {
		t.Helper()
		const usualTimeout = 15 * time.Second
		f := newFleet(t, seed, 9, func(w *model.Workload) { w.HeartbeatTimeout = new(usualTimeout) })
		f.realShare = 100
		for i := range 2 + f.rnd.IntN(3) {
			f.spawn(fmt.Sprint("w", i), "old")
			f.pass(time.Duration(f.rnd.IntN(1000)) * time.Millisecond)
		}
		f.pass(time.Minute + time.Duration(f.rnd.IntN(5000))*time.Millisecond)
		before, owners := f.runningTokens(), f.living()
		require.Len(t, before, 9)
		for _, p := range owners {
			p.real.link.setRefuses(true)
		}
		f.pass(5*time.Second + time.Duration(f.rnd.IntN(55_000))*time.Millisecond)
		for _, p := range owners {
			p.real.link.setRefuses(false)
			f.passFinely(time.Duration(f.rnd.IntN(2000)) * time.Millisecond)
		}
		f.pass(time.Minute)
		f.checkServed()
		assert.Equal(t, before, f.runningTokens())
		f.end()
		return unrepeatable
	})
}

func TestScenarioWorkersOfASilentGroupGetOneTimeoutWhoeverIsHeardFirst(t *testing.T) {
	for name, isHeardFirst := range map[string]func(*fleet){
		"a worker that is just in time": func(f *fleet) {
			f.pass(timeout * 6 / 10)
			f.processes[0].cut = false
		},
		"a new worker": func(f *fleet) {
			f.pass(2 * timeout)
			f.spawn("new", "old")
		},
	} {
		scenario(t, 2, 4, defaults, func(t *testing.T, f *fleet) {
			late := f.processes[1]
			kept := slices.Collect(maps.Keys(late.running))
			f.processes[0].cut, late.cut = true, true
			isHeardFirst(f)
			f.pass(timeout * 9 / 10)
			for _, sub := range kept {
				assert.False(t, f.leaderView().Placements.LookUp("g", sub).Owned(), name)
			}
			f.processes[0].cut, late.cut = false, false
			f.pass(time.Minute)
			f.checkServed()
		})
	}
}
