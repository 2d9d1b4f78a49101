package sim

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// This file has the parts of which troubles are made. All times are seconds since the trouble began.

type (
	cause   = func(attempt) fate
	scripts = []func(*watch)
)

var forEver = math.Inf(1)

func fails(after int) fate   { return fate{model.RunFailed, time.Duration(after) * time.Second} }
func crashes(after int) fate { return fate{model.RunCrashed, time.Duration(after) * time.Second} }

// where gives a fate to the runs that match.
func where(f fate, matches func(attempt) bool) cause {
	return func(a attempt) fate {
		if matches(a) {
			return f
		}
		return fate{}
	}
}

func either(causes ...cause) cause {
	return func(a attempt) (f fate) {
		for _, c := range causes {
			f = cmp.Or(f, c(a))
		}
		return f
	}
}

func outage(from, to float64) cause {
	return where(fails(1), func(a attempt) bool { return from <= a.now && a.now < to })
}

// timeouts is an outage that the first handlers notice only after 30 s.
func timeouts(from, to float64, first int) cause {
	return where(fails(0), func(a attempt) bool {
		return a.n <= first && a.now < to && a.now-max(a.began, from) >= 30
	})
}

func badVersion(f fate) cause { return where(f, func(a attempt) bool { return a.version == "new" }) }

func badMachines(n int, until float64) cause {
	return where(fails(1), func(a attempt) bool { return a.machine < n && a.now < until })
}

func poison(after int) cause {
	return where(crashes(after), func(a attempt) bool { return a.n == 1 })
}

func brokenTenants(n int, from float64) cause {
	return where(fails(1), func(a attempt) bool { return a.n <= n && a.now >= from })
}

// hiccups makes each handler fail once in a period.
func hiccups(period float64) cause {
	return where(fails(0), func(a attempt) bool {
		intoPeriod := math.Mod(a.now+float64(a.n*7919), period)
		return intoPeriod < 1 && a.now-intoPeriod > a.began
	})
}

// flakyStarts makes half of all starts fail.
func flakyStarts(from, to float64) cause {
	return where(fails(1), func(a attempt) bool {
		return from <= a.began && a.began < to && rand.NewPCG(uint64(a.n), uint64(a.began)).Uint64()%2 == 0
	})
}

// gateway drops all connections, and then admits two logins in each second.
func gateway() cause {
	admitted := map[int][]int{}
	return where(fails(1), func(a attempt) bool {
		second := int(a.began)
		if a.began >= 0 && len(admitted[second]) < 2 && !slices.Contains(admitted[second], a.n) {
			admitted[second] = append(admitted[second], a.n)
		}
		return a.began < 0 || !slices.Contains(admitted[second], a.n)
	})
}

func age(p *process) float64 { return time.Since(p.born).Seconds() }

func allExit(p *process, now float64) bool { return now < 300 && age(p) >= 5 }

func crashingMachine(life float64) func(*process, float64) bool {
	return func(p *process, _ float64) bool { return p.machine == 0 && age(p) >= life }
}

// lostAt kills the processes that ran on some machines at a time.
func lostAt(at float64, lost func(machine int) bool) func(*process, float64) bool {
	return func(p *process, now float64) bool { return lost(p.machine) && now >= at && now-age(p) < at }
}

func at(t float64, act func(*watch)) func(*watch) {
	return func(w *watch) {
		if w.reaches(t) {
			act(w)
		}
	}
}

func joins(version string, times ...float64) func(*watch) {
	return func(w *watch) {
		for _, t := range times {
			at(t, func(w *watch) { w.join(version) })(w)
		}
	}
}

// deployment replaces one worker at a time, when all new ones have been ready for a while.
type deployment struct {
	from, until, minReady float64
	// kills is true if the old workers get no SIGTERM.
	kills bool
}

func (d deployment) script(w *watch) {
	if w.reaches(d.from) {
		w.join("new")
		w.readySince = w.now()
	}
	old := w.on("old")
	if w.now() < d.from || w.now() >= cmp.Or(d.until, forEver) || len(old) == 0 {
		return
	}
	if len(w.diedAt) > 0 || slices.ContainsFunc(w.on("new"), func(p *process) bool { return p.unready }) {
		w.readySince = w.now()
	}
	if w.now()-w.readySince < cmp.Or(d.minReady, 30) {
		return
	}
	if d.kills {
		w.kill(old[0])
	} else {
		w.announce(old[0], false)
	}
	w.readySince = w.now()
	if len(old) > 1 {
		w.join("new")
	}
}

// replace starts so many new workers, and drains as many old ones at once.
func replace(n int) func(*watch) {
	return at(0, func(w *watch) {
		for _, old := range w.on("old")[:n] {
			w.join("new")
			w.announce(old, false)
		}
	})
}

// undo replaces one new worker by an old one every 30 s.
func undo(from float64) func(*watch) {
	return func(w *watch) {
		step := from + 30*math.Floor((w.now()-from)/30)
		switch fresh := w.on("new"); {
		case step < from || len(fresh) == 0:
		case w.reaches(step):
			w.join("old")
		case w.reaches(step + 5):
			w.announce(fresh[0], false)
		}
	}
}

// stopThenStart replaces a lone worker under its id.
func stopThenStart(w *watch) {
	at(0, func(w *watch) { w.announce(w.processes[0], false) })(w)
	at(5, func(w *watch) { w.spawn("w0", "new") })(w)
}

// addsName lets the new version offer one more subscription.
func addsName(w *watch) {
	for _, p := range w.on("new") {
		p.canServe = append(slices.Clone(w.workload.Subscriptions), "s999")
	}
}
