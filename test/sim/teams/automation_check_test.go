package teams

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// eventually reports whether a condition holds within a time.
func eventually(within time.Duration, holds func() bool) bool {
	for limit := time.Now().Add(within); !holds(); time.Sleep(time.Second) {
		if time.Now().After(limit) {
			return false
		}
	}
	return true
}

// awaitAutomation checks the end of an episode's trouble: the receiver learns the truth, and lost work is replaced.
func (d *day) awaitAutomation(e *episode) {
	a := d.automation
	var open, believed []string
	knowsTheTruth := func() bool {
		open = nil
		for _, o := range d.openOrphans() {
			open = append(open, o.Subscription)
		}
		a.update(func() { believed = slices.Sorted(maps.Keys(a.orphaned)) })
		return maps.Equal(setOf(open), setOf(believed))
	}
	if !eventually(2*catchUp, knowsTheTruth) {
		d.t.Errorf("at %s, the orphans are %v, but the receiver believes %v", d.clock(time.Now()), open, believed)
	}
	replaced := func() (excused bool) {
		a.update(func() { excused = a.gaveUpAt.After(e.from) })
		return excused || len(d.openOrphans()) == 0
	}
	if e.action.losesWorkers && d.DismissAfter == 0 && !eventually(15*time.Minute, replaced) {
		d.t.Errorf("at %s, the work of a lost node has not been replaced", d.clock(time.Now()))
	}
}

// checkAutomation compares the calls and the replacements with what really ran.
func (d *day) checkAutomation() {
	runs := d.replacementRuns()
	d.automation.mu.Lock()
	defer d.automation.mu.Unlock()
	d.checkCalls(d.automation.accepted, d.automation.rejected)
	for i := range runs {
		run := &runs[i]
		for _, earlier := range runs[:i] {
			if earlier.overlaps(run.period) && slices.ContainsFunc(earlier.names, run.has) {
				d.t.Errorf("twice: %s and %s both run %v at %s", earlier.id, run.id, run.names, d.clock(run.from))
			}
		}
		for _, w := range d.workers {
			if slices.ContainsFunc(run.names, w.has) {
				d.checkNoOverlap(run, w)
			}
		}
		d.checkNotDismissed(run)
		d.checkNotEarly(run, runs[:i])
		if j := slices.IndexFunc(d.episodes, func(e episode) bool { return run.contains(e.to) }); j >= 0 {
			d.t.Errorf("%s still runs at %s, after %s", run.id, d.clock(d.episodes[j].to), d.episodes[j].action.name)
		}
	}
}

func (run *replacementRun) has(name string) bool { return slices.Contains(run.names, name) }

// checkCalls demands that the calls about each subscription arrive in order, and that only rejected ones are missing.
func (d *day) checkCalls(accepted, rejected []model.Event) {
	newest, detected := map[string]string{}, map[string]bool{}
	for i := range rejected {
		maps.Copy(detected, setOf(rejected[i].Data.OrphanIDs))
	}
	for i := range accepted {
		e := &accepted[i]
		for j, name := range e.Data.Subscriptions {
			if position(e) < newest[name] {
				d.t.Errorf("%s of %s from %s arrives after a later event", e.Type, name, d.clock(e.Timestamp))
			}
			newest[name] = position(e)
			id := e.Data.OrphanIDs[j]
			detected[id] = detected[id] || e.Type == model.EventOrphanDetected
			if !detected[id] {
				d.t.Errorf("the receiver never got the orphan.detected before %s of %s from %s", e.Type, name,
					d.clock(e.Timestamp))
			}
		}
	}
}

// position sorts events by their ids, because the service's clock may step.
func position(e *model.Event) string {
	parts := strings.Split(e.ID, "_")
	return fmt.Sprintf("%20s%6s", parts[1], parts[2])
}

// wasWell reports whether coordsvc and the chat were well throughout a period.
func (d *day) wasWell(p period) bool {
	return !slices.ContainsFunc(d.episodes, func(e episode) bool {
		return !e.surrounding.well && p.overlaps(period{e.disturbed.from, e.disturbed.to.Add(d.Timeout)})
	})
}

func (d *day) checkNoOverlap(run *replacementRun, w *worker) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if slices.Contains(w.lostTo, run.id) {
		d.t.Errorf("%s was told that it has lost its work to %s", w.id, run.id)
	}
	both := period{model.Later(run.from, w.startedAt()), model.Earlier(run.to, w.workedUntil)}
	var allowedUntil time.Time
	switch {
	case !both.from.Before(both.to):
		return
	case run.from.Sub(w.heardAt) >= d.Timeout: // it worked on without a word, like a worker that is cut off
		return
	case d.wasCutShortlyBefore(run.from): // checkCuts knows whether enough workers have shared that
		return
	case d.Automation.UnderAgent && !w.startedUnheard:
	case w.reportedAt.IsZero():
		return
	case run.from.After(w.reportedAt):
	case !d.wasWell(both):
		return
	default:
		allowedUntil = w.reportedAt.Add(time.Second + run.stopsIn)
	}
	if both.to.After(allowedUntil) {
		d.t.Errorf("twice: %s and %s both run %v from %s to %s", w.id, run.id, run.names, d.clock(both.from),
			d.clock(both.to))
	}
}

func (d *day) checkNotDismissed(run *replacementRun) {
	for _, x := range d.automation.dismissals {
		startedAgain := func(w *worker) bool {
			return w.has(x.name) && w.worksFrom.Before(run.from) && w.workedUntil.After(x.at) &&
				(w.toldAt.IsZero() || w.toldAt.After(x.at))
		}
		if run.has(x.name) && run.from.After(x.at) && !slices.ContainsFunc(d.workers, startedAgain) {
			d.t.Errorf("%s starts %s, which was dismissed at %s", run.id, x.name, d.clock(x.at))
		}
	}
}

// checkNotEarly demands that work which was left in order, or by a failed replacement, waits for its alarm.
func (d *day) checkNotEarly(run *replacementRun, earlier []replacementRun) {
	var last *worker
	workers := slices.DeleteFunc(slices.Concat(d.workers, d.asWorkers(earlier)), func(w *worker) bool {
		return !w.has(run.names[0]) || !w.worksFrom.Before(model.Earlier(run.from, w.workedUntil))
	})
	for _, w := range workers {
		if last == nil || w.workedUntil.After(last.workedUntil) {
			last = w
		}
	}
	if last.workedUntil.After(run.from) { // it was working unheard, which checkNoOverlap judges
		return
	}
	failed := slices.ContainsFunc(earlier,
		func(r replacementRun) bool { return r.id == last.id && r.intent == model.IntentHealthFailure })
	orderly := d.Announces && last.noticeArrived && !last.crashed
	// The crash of a worker on the same queue may be noticed later than the last worker's end.
	lateCrash := slices.ContainsFunc(workers, func(w *worker) bool {
		return w != last && (w.crashed || w.isReplacement) && w.workedUntil.After(last.workedUntil.Add(-2*d.Timeout))
	})
	waited := period{last.workedUntil.Add(-d.Timeout), run.from.Add(onTime)}
	if !failed && !orderly || lateCrash || !d.wasWell(waited) {
		return
	}
	left := last.workedUntil
	if orderly {
		left = last.toldAt
	}
	switch {
	case orderly && d.DismissAfter > 0:
		d.t.Errorf("%s undoes the orderly end of %s in a group with dismiss_after", run.id, last.id)
	case run.from.Sub(left) < d.AlertAfter:
		d.t.Errorf("%s starts only %v after %s has left", run.id, run.from.Sub(left), last.id)
	case !d.receivers.knewWorkIsDown(period{left, run.from.Add(onTime)}):
		d.t.Errorf("silent: %s follows %s at %s without an alarm", run.id, last.id, d.clock(run.from))
	}
}
