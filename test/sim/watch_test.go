package sim

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// fate says how and when a run ends by itself. The zero fate is a healthy run.
type fate struct {
	end   model.RunEnd
	after time.Duration
}

// attempt is a run, with the seconds since the trouble began. n is the number in its subscription's name.
type attempt struct {
	*process

	n          int
	now, began float64
}

// trouble is something that goes wrong with a fleet, for as long as it is watched.
type trouble struct {
	workers, names, capacity int
	// newIDs is true if a worker gets another id at each start.
	newIDs bool
	// fate applies to each run, and dies to each process.
	fate func(attempt) fate
	dies func(p *process, now float64) bool
	// scripts act after each step, as a scheduler does.
	scripts []func(*watch)
	// sick is how many of the first subscriptions can run nowhere.
	sick int
}

// watch plays a trouble in a fleet, under a supervisor that restarts each dead process. Its times are seconds since
// the trouble began.
type watch struct {
	*fleet
	trouble

	began time.Time
	// before is the time of the previous step.
	before float64
	// diedAt is when each machine's process died. down adds up the time in which each subscription did no work.
	diedAt map[int]time.Time
	down   map[string]float64
	alarms map[string]int
	// workedAt is when each subscription last did work.
	workedAt map[string]float64
	// lastDown and lastUneven are the newest times with a healthy subscription down, and with an uneven spread.
	lastDown, lastUneven float64
	// failingAt is when the verdict was first "failing", or 0.
	failingAt float64
	// readySince is since when all workers of the new version have been ready.
	readySince float64
	seen       witness
}

const restartAfter = 2 * time.Second

// longestHandover is the longest gap that an orderly move causes.
const longestHandover = 1.5

func (f *fleet) watch(tr trouble) *watch {
	w := f.watchNew(tr)
	f.pass(time.Minute) // no process is new any more
	w.began = time.Now()
	return w
}

// watchNew begins the trouble at once, however young the workers are.
func (f *fleet) watchNew(tr trouble) *watch {
	w := &watch{
		fleet: f, trouble: tr, diedAt: map[int]time.Time{}, down: map[string]float64{}, alarms: map[string]int{},
		workedAt: map[string]float64{}, before: -1, seen: newWitness(),
	}
	for _, p := range f.processes {
		p.machine = -1
	}
	for machine, p := range f.living() {
		p.machine = machine
		p.born = time.Now().Add(-time.Hour)
	}
	if tr.capacity > 0 {
		f.capacity = tr.capacity
	}
	w.began = time.Now()
	f.onPlacement = w.countAlarm
	return w
}

func (w *watch) now() float64 { return time.Since(w.began).Seconds() }

// reaches is true in the one step that passes a time.
func (w *watch) reaches(at float64) bool { return w.before < at && at <= w.now() }

// join starts a worker on a new machine.
func (w *watch) join(version string) *process {
	p := w.spawn(fmt.Sprint("w", len(w.processes)), version)
	p.machine = 100 + len(w.processes)
	return p
}

// on returns the workers of a version that do not drain.
func (w *watch) on(version string) []*process {
	return slices.DeleteFunc(w.living(), func(p *process) bool { return p.version != version || p.leaving })
}

func numberOf(sub string) int {
	n, _ := strconv.Atoi(sub[1:]) // a name without a number has no fate of its own
	return n
}

func (w *watch) fateOf(sub string, p *process, h *handler) fate {
	if w.fate == nil {
		return fate{}
	}
	return w.fate(attempt{p, numberOf(sub), w.now(), h.began.Sub(w.began).Seconds()})
}

func (w *watch) countAlarm(old, x *state.Placement) {
	if old != nil && !old.IsUnserved() && x.IsUnserved() {
		w.alarms[x.Subscription]++
	}
}

func (w *watch) play(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		for _, script := range w.scripts {
			script(w)
		}
		w.before = w.now()
		w.pass(time.Millisecond)
		w.seen.look(w.fleet)
		for _, p := range w.living() {
			w.afflict(p)
		}
		w.measure()
		w.supervise()
	}
}

func (w *watch) measure() {
	works := map[string]bool{}
	for _, p := range w.living() {
		for _, sub := range slices.Sorted(maps.Keys(p.running)) { // a fate may depend on the order
			h := p.running[sub]
			works[sub] = works[sub] || h.started && w.fateOf(sub, p, h).end == ""
		}
	}
	for _, sub := range ranges.Expand(w.workload.Subscriptions) {
		if works[sub] || numberOf(sub) <= w.sick {
			w.workedAt[sub] = w.now()
			continue
		}
		w.down[sub] += w.now() - w.before
		if w.now()-w.workedAt[sub] > longestHandover {
			w.lastDown = w.now()
		}
	}
	if loads := w.loads(); len(loads) == 0 || loads[len(loads)-1]-loads[0] > 1+w.sick {
		w.lastUneven = w.now()
	}
	if s := w.leaderView(); w.failingAt == 0 &&
		s.Placements.AnyVersionFailures(s.Rollouts.Current("g"), failures.Failing) {
		w.failingAt = w.now()
	}
}

func (w *watch) worstDown() float64 {
	return slices.Max(append(slices.Collect(maps.Values(w.down)), 0))
}

func (w *watch) afflict(p *process) {
	crashes := w.dies != nil && w.dies(p, w.now())
	for _, sub := range slices.Sorted(maps.Keys(p.running)) { // a fate may depend on the order
		h := p.running[sub]
		f := w.fateOf(sub, p, h)
		if f.end == "" || h.stopping || min(time.Since(h.began), time.Since(w.began)) < f.after {
			continue
		}
		crashes = crashes || f.end == model.RunCrashed
		p.cannot[sub] = h.token
		delete(p.running, sub)
	}
	if crashes {
		w.kill(p)
	}
	if crashes && !p.leaving {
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
