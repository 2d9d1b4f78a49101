package teams

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// In these actions, no single outage lasts for alert_after, but together they must raise an alarm.

// failing returns the workers that keep failing. A queue suffers only if all of its consumers do.
func (d *day) failing() []*worker {
	if d.Naming == oneQueue {
		return d.inSlots()
	}
	return d.victims()
}

// expectAlarm demands an open alarm from due until now.
func (d *day) expectAlarm(what string, workers []*worker, from, due time.Time) {
	d.repeated = append(d.repeated, outage{
		period: period{from, time.Now()}, what: what, left: workers, due: due, repeats: due.Sub(from),
		ofGroup: len(workers) == d.Size,
	})
}

// crashAfterLongRuns restarts its workers at once after each crash, and gives up after the sixth.
func (d *day) crashAfterLongRuns() {
	crashing := d.failing()
	lives := oneOf(d.dice, d.dice.seconds(35, 90), d.dice.seconds(35, 180), d.dice.seconds(35, 520))
	var from, due time.Time
	for crash := range 5 {
		together(crashing, (*worker).crash)
		switch crash {
		case 0: // it may have run for too long to count
			from = time.Now()
		case 3:
			due = time.Now().Add(d.RestartDelay + d.Boot + d.Timeout*4/3)
		}
		time.Sleep(d.RestartDelay)
		for i, w := range crashing {
			crashing[i] = d.launch(w.slot, d.Boot)
		}
		time.Sleep(lives + lives*time.Duration(d.dice.IntN(10))/100)
	}
	d.expectAlarm(fmt.Sprint("work that crashes every ", lives), crashing, from, due)
	together(crashing, (*worker).crash)
}

// keepFreezing pauses processes for a little longer than their timeout, again and again.
func (d *day) keepFreezing() {
	frozen := d.failing()
	stale := d.dice.seconds(10, 18)
	needed := d.AlertAfter
	if d.Naming == oneQueue { // only the last consumer to time out leaves an orphan, and that may be any of them
		needed *= time.Duration(d.Size)
	}
	from := time.Now()
	freeze := func(times int) {
		for range times {
			d.logf("%d workers freeze", len(frozen))
			together(frozen, func(w *worker) { w.freezeFor(d.Timeout + stale) })
			time.Sleep(d.Timeout + stale + d.dice.seconds(3, 12))
		}
	}
	freeze(max(model.FlappingSwings, int(needed/stale)+1))
	due := time.Now()
	freeze(3)
	d.expectAlarm("work that keeps freezing", frozen, from, due)
	d.repeated[len(d.repeated)-1].freezes = true
	d.repeated[len(d.repeated)-1].isSilence = true
}

// keepStopping draws how long work runs and rests independently of whether its workers exit in order or drop it.
func (d *day) keepStopping() {
	stopping, drops := d.failing(), d.dice.chance(50)
	run := d.Boot + d.Timeout/3 + d.dice.seconds(1, 15)
	rest := d.dice.seconds(5, int((d.AlertAfter + d.Timeout).Seconds()))
	// coordsvc sees a shorter stop and a longer run, unless a final notification tells it of the stop.
	unseen := d.Timeout * 4 / 3
	switch {
	case drops:
	case d.Finishes:
		unseen = 5 * time.Second
	case d.Announces:
		unseen += d.DrainTimeout
	}
	down := rest - unseen
	cycle := func(times int) {
		for range times {
			d.logf("%d workers stop for %v, and run for %v; they drop the work: %t", len(stopping), rest, run, drops)
			if drops {
				together(stopping, func(w *worker) { w.dropFor(rest) })
			} else {
				together(stopping, (*worker).terminate)
				time.Sleep(rest)
				for i, w := range stopping {
					stopping[i] = d.launch(w.slot, d.Boot)
				}
			}
			time.Sleep(run)
		}
	}
	addsUp := down >= 5*time.Second && d.Naming != namesOfPods &&
		(drops || d.DismissAfter == 0 && down > run+unseen && run+unseen < 50*time.Second)
	if !addsUp {
		cycle(4)
		return
	}
	from := time.Now()
	cycle(max(model.FlappingSwings, int(d.AlertAfter/down)+1))
	due := time.Now()
	cycle(3)
	d.expectAlarm("work that keeps stopping", stopping, from, due)
	d.repeated[len(d.repeated)-1].freezes = true
}

// dropFor lets a worker send heartbeats without its work for a while.
func (w *worker) dropFor(rest time.Duration) {
	set := func(drops bool) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.standsBy = drops
	}
	defer w.results.begin(hasDropped, w.is)()
	set(true)
	time.Sleep(rest)
	set(false)
}

func (w *worker) is(other *worker) bool { return w == other }

func (w *worker) freezeFor(length time.Duration) {
	time.AfterFunc(length, w.results.begin(isFrozen, w.is))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.frozenUntil = time.Now().Add(length)
}
