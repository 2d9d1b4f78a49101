package teams

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// This file works out when a subscription's work was really not done. A heartbeat shows that only to one interval, so
// there are two readings, and a figure must lie between theirs.

// reading says how the edges of the work are read.
type reading struct {
	// isLongest moves each end of a stop outwards by margin. Otherwise it moves inwards.
	isLongest bool
	margin    time.Duration
	// doubtsDrains lets the work of a worker that was told to stop end at any time in its drain.
	doubtsDrains bool
}

// slack allows for the store's delay, and for totals that count whole seconds.
const slack = 2 * time.Second

// readings returns the one with the shortest stops, and the one with the longest.
func (t *team) readings(doubtsDrains bool) (shortest, longest reading) {
	margin := t.Timeout/3 + slack
	return reading{false, margin, doubtsDrains}, reading{true, margin, doubtsDrains}
}

// of returns a period of work as the reading sees it. It may be empty.
func (r reading) of(works period) period {
	if r.isLongest {
		return period{works.from.Add(r.margin), works.to.Add(-r.margin)}
	}
	return period{works.from.Add(-r.margin), works.to.Add(r.margin)}
}

// endOf returns when a worker's work has ended.
func (r reading) endOf(w *worker) time.Time {
	switch {
	case !r.doubtsDrains || w.toldAt.IsZero():
		return w.workedUntil
	case r.isLongest:
		return model.Earlier(w.workedUntil, w.toldAt)
	}
	return model.Later(w.workedUntil, model.Later(w.alive.to, w.deadline))
}

func (p period) length() time.Duration { return p.to.Sub(p.from) }

// without cuts some periods out of others.
func without(all []period, cuts ...period) []period {
	for _, cut := range cuts {
		if cut.length() <= 0 {
			continue
		}
		var rest []period
		for _, p := range all {
			rest = append(rest,
				period{p.from, model.Earlier(p.to, cut.from)}, period{model.Later(p.from, cut.to), p.to})
		}
		all = slices.DeleteFunc(rest, func(p period) bool { return p.length() <= 0 })
	}
	return all
}

// stopsOf returns the times in which a subscription was wanted, and its work was not done, the oldest first.
func (d *day) stopsOf(name string, r reading) []period {
	works, first := d.worksOn(name, r)
	stops := []period{{r.of(period{to: first}).to, never}}
	for _, p := range works {
		stops = without(stops, r.of(p))
	}
	return without(stops, d.figures.unwanted[name]...)
}

// worksOn returns the times in which some worker has done a subscription's work, or any work for state.AnyWork, and
// when the first worker has tried to.
func (d *day) worksOn(name string, r reading) (works []period, first time.Time) {
	if stops, isJob := d.stopsOfJob(name); isJob {
		return without([]period{{d.began, never}}, stops...), d.began
	}
	first = never
	for _, w := range slices.Concat(d.workers, d.replacements) {
		if !w.has(name) && name != state.AnyWork {
			continue
		}
		own := without([]period{{w.worksFrom, r.endOf(w)}}, period{never, never.Add(time.Hour)})
		if len(own) > 0 {
			first = model.Earlier(first, w.worksFrom)
		}
		for _, s := range d.results.of(w) {
			if spoiled := d.spoiledBy(s, w, name); r.isLongest || d.isNoticed(s, spoiled, name) {
				own = without(own, spoiled)
			}
		}
		works = append(works, own...)
	}
	return works, first
}

func (d *day) stopsOfJob(name string) (stops []period, isJob bool) {
	if name == sideJob {
		return d.job.stopsOfSideJob(), true
	}
	for _, o := range d.job.outages {
		stops = append(stops, o.period)
	}
	return stops, d.Period > 0
}

// spoiledBy returns the part of a spell in which a worker has not done a subscription's work. It may be empty.
func (d *day) spoiledBy(s spell, w *worker, name string) period {
	spoiled := period{model.Later(s.from, w.worksFrom), model.Earlier(s.to, w.workedUntil)}
	if s.ailment == fallsBehind {
		spoiled.from = model.Later(spoiled.from, s.from.Add(d.Results.MaxBehind))
	}
	isOfLag := s.ailment == fallsBehind || s.ailment == standsStill
	if isOfLag && name != w.names[0] {
		return period{}
	}
	return spoiled
}

// isNoticed reports whether spoiled work has to count. Bad work must have raised an alarm of its own for that, and a
// silence that enough workers share is taken for a cut.
func (d *day) isNoticed(s spell, spoiled period, name string) bool {
	switch s.ailment { //nolint:exhaustive // the others raise their alarms
	case hasDropped:
		return true
	case isFrozen:
		isFrozenToo := func(w *worker) bool {
			return slices.ContainsFunc(d.results.of(w), func(o spell) bool {
				return o.ailment == isFrozen && o.overlaps(s.period)
			})
		}
		return len(slices.DeleteFunc(d.workersIn(s.period), func(w *worker) bool { return !isFrozenToo(w) })) < sharedBy
	}
	return slices.ContainsFunc(d.figures.alarms, func(a *heldAlarm) bool {
		return a.name == name && !a.kind.IsOfOutage() && spoiled.contains(a.from)
	})
}

// countedStop is a stop with the first alarm that makes it count.
type countedStop struct {
	period

	alarm *heldAlarm
}

// countedStops returns the stops that have met an alarm, and those just before them. It leaves out all others.
func (d *day) countedStops(r reading) (counted []countedStop) {
	uncounted := map[string][]period{}
	for _, a := range d.figures.alarms {
		if _, isKnown := uncounted[a.name]; !isKnown {
			uncounted[a.name] = d.stopsOf(a.name, r)
		}
		taken := d.stopsUnder(a, uncounted[a.name], r)
		for i, stop := range taken {
			counted = append(counted, countedStop{stop, a})
			if r.isLongest && stop.to.Equal(a.to) { // the next stop may date from a heartbeat before this alarm's end
				taken[i].to = model.Later(stop.from, stop.to.Add(-r.margin))
			}
		}
		uncounted[a.name] = without(uncounted[a.name], taken...)
	}
	return counted
}

func (d *day) stopsUnder(a *heldAlarm, stops []period, r reading) (taken []period) {
	_, isJob := d.stopsOfJob(a.name)
	began := a.from
	for _, stop := range slices.Backward(stops) {
		if !stop.from.Before(a.to) {
			continue
		}
		isRest := slices.ContainsFunc(d.unwanted, stop.overlaps) || stop.length() >= 10*time.Minute ||
			d.ScalesToZero && d.DismissAfter > 0 && stop.length() >= d.DismissAfter
		if stop.to.Before(a.from) && (began.Sub(stop.to) >= state.SteadyAfter || !r.isLongest && (isRest || isJob)) {
			break
		}
		if next := d.figures.nextIncidentOf(a); next != nil { // that one has the rest
			stop.to = model.Earlier(stop.to, a.to)
		}
		taken = append(taken, stop)
		began = model.Earlier(began, stop.from)
	}
	return taken
}
