package sim

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// troublesEnd is when all troubles of drawTrouble have ended.
const troublesEnd = 120

// drawTrouble mixes an outage, a bad machine, poison, exits, a lost zone and joins. Each is there in half of the seeds.
func (f *fleet) drawTrouble() trouble {
	period := func() func(now float64) bool {
		a, b := f.rnd.Float64()*troublesEnd, f.rnd.Float64()*troublesEnd
		drawn := f.chance(50)
		return func(now float64) bool { return drawn && min(a, b) <= now && now < max(a, b) }
	}
	down, broken, poisoned, exiting := period(), period(), period(), period()
	zone := f.chance(50)
	lost := lostAt(f.rnd.Float64()*troublesEnd, func(machine int) bool { return zone && machine%3 == 0 })
	tr := trouble{
		newIDs: f.chance(50),
		fate: either(
			where(fails(1), func(a attempt) bool { return down(a.now) || broken(a.now) && a.machine == 1 }),
			where(crashes(1), func(a attempt) bool { return poisoned(a.now) && a.n == 1 }),
		),
		dies: func(p *process, now float64) bool { return exiting(now) && age(p) >= 5 || lost(p, now) },
	}
	if f.chance(50) {
		tr.scripts = scripts{joins("last", f.rnd.Float64()*troublesEnd, f.rnd.Float64()*troublesEnd)}
	}
	return tr
}

// checkNoScar: soon after the troubles have ended, the group is as if nothing had happened.
func (w *watch) checkNoScar() {
	w.await(90*time.Second, func() string {
		for _, x := range w.leaderView().Placements.All("g") {
			if x.Phase != model.PhaseServing && !x.Resting {
				return fmt.Sprintf("%+v does not run", x)
			}
		}
		return ""
	})
	w.await(time.Minute+w.longestWait(), w.scar)
}

// await plays until a fault has been absent for longer than the heartbeat timeout. It must not occur after the limit.
// One good instant proves nothing. The records look healthy until a killed worker has timed out, and balancing may
// still improve a spread that imbalance accepts.
func (w *watch) await(limit time.Duration, fault func() string) {
	end := time.Now().Add(limit)
	for seen := time.Now(); ; w.play(time.Second) {
		found := fault()
		switch {
		case found != "" && time.Now().After(end):
			w.failf("%.0f s after the troubles: %s", w.now()-troublesEnd, found)
		case found != "":
			seen = time.Now()
		case time.Since(seen) > timeout:
			return
		}
	}
}

// longestWait returns what is left of the longest rest, proof or setback.
func (w *watch) longestWait() (longest time.Duration) {
	s := w.leaderView()
	for _, x := range s.Placements.All("g") {
		if x.Failing() {
			longest = max(longest, max(0, time.Until(x.NotBefore))+x.TimeToProveHealthy())
		}
	}
	c := choice.InGroup(s, time.Now(), "g")
	for p := range s.LeastLoaded("g") {
		longest = max(longest, time.Until(c.SettledAt(p)))
	}
	return longest
}

func (w *watch) scar() string {
	s := w.leaderView()
	for _, x := range s.Placements.All("g") {
		if x.Condition() != state.Served || x.Phase != model.PhaseServing || x.Preparation != nil {
			return fmt.Sprintf("%+v is not served", x)
		}
	}
	if slices.ContainsFunc(w.living(), func(p *process) bool { return p.unready }) {
		return "a worker is unready"
	}
	return w.imbalance()
}

// checkAtRest: nothing waits for a wake-up that will never come.
func (f *fleet) checkAtRest() {
	newest := f.store.newest
	f.operate(func(ctx context.Context, r *replica) error {
		return r.Change(ctx, func(d *state.Draft) error { d.EnqueueAll(); return nil })
	})
	for range 5 {
		f.exchange()
	}
	if f.store.newest != newest {
		f.failf("a fleet at rest wrote %v", slices.Sorted(maps.Keys(f.store.last.Writes)))
	}
}

func (f *fleet) checkCordonEmpties() {
	busiest := slices.MaxFunc(f.living(), func(a, b *process) int { return len(a.running) - len(b.running) })
	f.cordon(busiest)
	f.pass(5 * time.Second)
	if len(busiest.running) > 0 {
		f.failf("the cordoned %v still runs %d", busiest.Process, len(busiest.running))
	}
}
