package teams

import (
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// This file compares each figure with the truth: see truth_test.go. An excuse applies only to a figure that is off.

// What coordsvc cannot know, as the census prints it.
const (
	figuresChecked = "figures were checked"
	whileAway      = "what happened while it was restarting, cut off, refusing workers or not detecting crashes"
	inADrain       = "when work ended in a drain without heartbeats, or in a worker whose list is not what it does"
	frozenOrCutOff = "whether one or two silent workers were frozen or cut off"
	unseenRestart  = "that a process without an incarnation has restarted"
)

// bounds are the least and the most that a figure may be. Times count from the beginning of the day.
type bounds struct{ least, most time.Duration }

func (b bounds) allow(figure time.Duration) bool { return figure >= b.least && figure <= b.most }

// figure is something that coordsvc has reported about a period.
type figure struct {
	what     string
	about    period
	reported time.Duration
	truth    func(shortest, longest reading) bounds
}

func (d *day) checkFigures() {
	d.figures.mu.Lock()
	defer d.figures.mu.Unlock()
	d.replacements = d.asWorkers(d.replacementRuns())
	for _, r := range d.figures.incidents {
		_, longest := d.readings(false)
		stops, _ := d.stopsIn(&r, longest)
		about := period{model.Earlier(stops.from, model.Earlier(r.from, r.open.from)), r.open.to}
		name := "of the incident that opened at " + d.clock(r.open.from)
		d.compare(figure{"the beginning " + name, about, r.from.Sub(d.began), func(shortest, longest reading) bounds {
			beginning, _ := d.spanOf(&r, shortest, longest)
			return beginning
		}})
		d.compare(figure{"the duration " + name, about, r.length(), func(shortest, longest reading) bounds {
			beginning, end := d.spanOf(&r, shortest, longest)
			return bounds{end.least - beginning.most, end.most - beginning.least}
		}})
	}
	for _, c := range d.figures.chapters {
		hasAlarm := slices.ContainsFunc(d.figures.alarms, func(a *heldAlarm) bool { return c.contains(a.from) })
		if hasAlarm || c.down != 0 {
			name := "the downtime until " + d.clock(c.to)
			d.compare(figure{name, c.period, c.down, func(shortest, longest reading) bounds {
				return bounds{d.downtimeIn(c.period, shortest), d.downtimeIn(c.period, longest)}
			}})
		}
	}
	d.checkRollouts()
}

func (d *day) compare(f figure) {
	d.census.count(figuresChecked)
	truth := f.truth(d.readings(false))
	if truth.allow(f.reported) {
		return
	}
	complaint := fmt.Sprintf("wrong figure: %s is %.1f, but was really %.1f to %.1f",
		f.what, f.reported.Seconds(), truth.least.Seconds(), truth.most.Seconds())
	if unknown := d.findUnknown(&f); unknown != "" {
		d.census.count(unknown)
		d.logf("EXCUSED %s; coordsvc cannot know %s", complaint, unknown)
	} else {
		d.t.Error(complaint)
	}
}

// findUnknown returns what coordsvc cannot know about a figure that is off, or "".
func (d *day) findUnknown(f *figure) string {
	if f.truth(d.readings(true)).allow(f.reported) {
		return inADrain
	}
	about := period{f.about.from.Add(-d.Timeout), f.about.to}
	if d.Period > 0 { // a run that hangs has begun so long before it counts
		about.from = about.from.Add(-d.nextRunWithin())
	}
	for i := range d.episodes {
		e := &d.episodes[i]
		// After a disturbance, the workers first get a timeout to report.
		away := period{e.disturbed.from.Add(-d.Timeout), e.disturbed.to.Add(d.Timeout)}
		switch {
		case e.surrounding.well, e.surrounding.name == failingChat, !away.overlaps(about):
		case e.surrounding.name != cutOfThePath, d.anythingChangesIn(away):
			return whileAway
		case len(d.workersIn(away)) < sharedBy:
			return frozenOrCutOff
		}
	}
	about.to = about.to.Add(slack) // the restart may be what ends it
	if !d.NewIDs && !d.Incarnation && slices.ContainsFunc(d.workersIn(about), d.restartsUnseen) {
		return unseenRestart
	}
	return ""
}

func (d *day) anythingChangesIn(p period) bool {
	return d.Period > 0 || slices.ContainsFunc(slices.Concat(d.workers, d.replacements), func(w *worker) bool {
		return p.contains(w.worksFrom) || p.contains(w.workedUntil) ||
			slices.ContainsFunc(d.results.of(w), func(s spell) bool { return p.overlaps(s.period) })
	})
}

// restartsUnseen reports whether a worker has taken its id before the last process under it could time out, or
// after a silence of so many that it looks like a cut.
func (d *day) restartsUnseen(w *worker) bool {
	return slices.ContainsFunc(d.workers, func(old *worker) bool {
		others := slices.DeleteFunc(slices.Clone(d.workers),
			func(o *worker) bool { return !o.crashed || !o.alive.to.Equal(old.alive.to) })
		return old != w && old.id == w.id && old.alive.from.Before(w.alive.from) && (len(others) >= sharedBy ||
			(period{old.alive.to, old.missedAt().Add(d.Timeout)}).contains(w.alive.from))
	})
}

// spanOf returns when an incident's first stop began, and when its last one ended.
func (d *day) spanOf(r *reportedIncident, shortest, longest reading) (beginning, end bounds) {
	inner, hasStops := d.stopsIn(r, shortest)
	outer, _ := d.stopsIn(r, longest)
	if !hasStops { // it may count with its own times
		inner = period{r.open.from, model.Earlier(outer.from, r.open.from)}
		outer = period{model.Earlier(outer.from, r.open.from), model.Later(outer.to, r.open.to)}
	}
	for _, a := range d.figures.others {
		if a.incident == r.id {
			inner = period{model.Earlier(inner.from, a.since), model.Later(inner.to, a.to)}
			outer = period{model.Earlier(outer.from, a.since), model.Later(outer.to, a.to)}
		}
	}
	since := func(t time.Time) time.Duration { return model.Earlier(t, r.open.to).Sub(d.began) }
	return bounds{since(outer.from) - slack, since(inner.from) + slack},
		bounds{since(inner.to) - slack, since(outer.to) + slack}
}

func (d *day) stopsIn(r *reportedIncident, by reading) (span period, found bool) {
	span.from = never
	all := d.countedStops(by)
	for _, s := range all {
		// A stop that goes on under another incident's alarm has still begun earlier.
		goesOn := func(next countedStop) bool {
			return next.alarm.incident == r.id && next.alarm.name == s.alarm.name && next.alarm.from.Equal(s.alarm.to)
		}
		if s.alarm.incident == r.id || by.isLongest && slices.ContainsFunc(all, goesOn) {
			span, found = period{model.Earlier(span.from, s.from), model.Later(span.to, s.to)}, true
		}
	}
	return span, found
}

// downtimeIn adds up the stops whose alarms began in a period.
func (d *day) downtimeIn(p period, by reading) (sum time.Duration) {
	for _, s := range d.countedStops(by) {
		isOfName := s.alarm.name != state.AnyWork || by.isLongest && s.alarm.isOfEmptyGroup
		switch {
		case !isOfName || !p.contains(s.alarm.from):
		case by.isLongest:
			sum += s.length() + slack
		case s.alarm.kind == model.EventSubscriptionStuck && d.Shared && s.length() < stuckAfter:
			// The first worker's alarm has come, but the stop may have ended before the last worker's.
		default:
			sum += max(s.length()-slack, 0)
		}
	}
	return sum
}
