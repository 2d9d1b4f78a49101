package sim

import (
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// This file compares the figures of placed work with what its handlers have really done.

// edge allows for each end of a stop: a handler's start or end reaches the service with the next heartbeat.
const edge = time.Second

// trueRun is the time in which a handler was seen to run.
type trueRun struct {
	state.Period

	handler *handler
}

// heldAlarm is the time in which a subscription was seen to have an alarm.
type heldAlarm struct {
	state.Period

	incident string
}

// witness has each subscription's runs and alarms, the oldest first.
type witness struct {
	runs   map[string][]*trueRun
	alarms map[string][]*heldAlarm
	// lookedAt is the time of the newest look, and diedAt when each process was first seen dead.
	lookedAt time.Time
	diedAt   map[*process]time.Time
}

func newWitness() witness {
	return witness{runs: map[string][]*trueRun{}, alarms: map[string][]*heldAlarm{}, diedAt: map[*process]time.Time{}}
}

func (w *witness) look(f *fleet) {
	now := time.Now()
	for _, p := range f.processes {
		if p.dead && w.diedAt[p].IsZero() {
			w.diedAt[p] = now
		}
		for sub, h := range p.running {
			isIts := func(r *trueRun) bool { return r.handler == h }
			if i := slices.IndexFunc(w.runs[sub], isIts); i >= 0 {
				w.runs[sub][i].To = now
			} else if h.started {
				w.runs[sub] = append(w.runs[sub], &trueRun{state.Period{From: h.began, To: now}, h})
			}
		}
	}
	for _, o := range f.leaderView().Outages.All("g") {
		past := w.alarms[o.Subscription]
		switch n := len(past) - 1; {
		case !o.Raised():
		case n >= 0 && past[n].To.Equal(w.lookedAt):
			past[n].To = now
		default:
			w.alarms[o.Subscription] = append(past, &heldAlarm{state.Period{From: now, To: now}, o.Incident})
		}
	}
	w.lookedAt = now
}

// hasWorked reports whether a run counts as work. Nobody can tell yet for a retry that still runs. doubt is edge for
// the reading with the longest stops, and otherwise its negative.
func (w *witness) hasWorked(sub string, r *trueRun, doubt time.Duration) bool {
	isUnderAlarm := slices.ContainsFunc(w.alarms[sub], func(a *heldAlarm) bool { return a.To.Equal(r.To) })
	return !r.To.Equal(w.lookedAt) || doubt < 0 || !isUnderAlarm
}

// stopsOf returns the times between a subscription's runs, and after the last.
func (w *witness) stopsOf(sub string, doubt time.Duration) (stops []state.Period) {
	var workedUntil time.Time
	if runs := w.runs[sub]; len(runs) > 0 {
		workedUntil = runs[0].From
	}
	end := &trueRun{Period: state.Period{From: w.lookedAt}}
	for _, r := range append(slices.Clip(w.runs[sub]), end) {
		if r != end && !w.hasWorked(sub, r, doubt) {
			continue
		}
		if stop := (state.Period{From: workedUntil.Add(-doubt), To: r.From.Add(doubt)}); stop.To.After(stop.From) {
			stops = append(stops, stop)
		}
		workedUntil = model.Later(workedUntil, r.To)
	}
	return stops
}

// countedStops returns, for each incident, the stops that have met one of its alarms, and those just before them.
func (w *witness) countedStops(doubt time.Duration) map[string][]state.Period {
	counted := map[string][]state.Period{}
	for sub, alarms := range w.alarms {
		stops := w.stopsOf(sub, doubt)
		for _, a := range alarms {
			after := slices.IndexFunc(append(slices.Clip(stops), a.Period), func(s state.Period) bool {
				return !s.From.Before(a.To) || s == a.Period
			})
			began := a.From
			for _, s := range slices.Backward(stops[:after]) {
				if began.Sub(s.To) >= state.SteadyAfter {
					break
				}
				counted[a.incident], began = append(counted[a.incident], s), model.Earlier(began, s.From)
			}
			stops = stops[after:]
		}
	}
	return counted
}

func spanOf(stops []state.Period) (span state.Period, sum time.Duration) {
	for i, s := range stops {
		if i == 0 {
			span = s
		}
		span.From, span.To = model.Earlier(span.From, s.From), model.Later(span.To, s.To)
		sum += s.To.Sub(s.From)
	}
	return span, sum
}

func (w *watch) checkFigures() {
	w.seen.look(w.fleet)
	shortest, longest := w.seen.countedStops(-edge), w.seen.countedStops(edge)
	var least, most time.Duration
	for id := range longest {
		inner, innerSum := spanOf(shortest[id])
		outer, outerSum := spanOf(longest[id])
		rounding := time.Duration(len(longest[id])) * time.Second // the totals count whole seconds
		least, most = least+innerSum-rounding, most+outerSum+rounding
		if r := w.leaderView().Incidents.Get(id); len(shortest[id]) > 0 {
			assert.WithinRange(w.t, r.StoppedAt, outer.From, inner.From, "the beginning of an incident")
			if !r.IsOpen() {
				assert.WithinRange(w.t, r.StoppedAt.Add(r.Duration(time.Now())), inner.To, outer.To, "its end")
			}
		}
	}
	down := time.Duration(w.leader().Reader().Reliability("g", 30).Total.Down) * time.Second
	assert.True(w.t, least <= down && down <= most, "the downtime is %s, but was really %s to %s", down, least, most)
	w.checkRollouts()
}

// checkRollouts compares those that are complete.
func (w *watch) checkRollouts() {
	records, err := w.leader().Reader().Rollouts("g")
	require.NoError(w.t, err)
	for i := range records {
		r := &records[i]
		if r.End != state.RolloutComplete || r.BeganAt.Before(w.began) {
			continue
		}
		var changes []state.Period
		crashes := 0
		for _, p := range w.processes {
			diedAt := w.seen.diedAt[p]
			if p.version == r.Version && p.born.After(r.BeganAt.Add(-edge)) && p.born.Before(r.EndedAt) {
				changes = append(changes, state.Period{From: p.born, To: p.born})
			}
			if p.version == r.Version && !p.leaving && diedAt.After(r.BeganAt) && diedAt.Before(r.EndedAt) {
				crashes++
			}
		}
		span, _ := spanOf(changes)
		assert.WithinRange(w.t, r.BeganAt, span.From, span.From.Add(edge), "the beginning of %s", r.Version)
		assert.WithinDuration(w.t, w.lastChangeBefore(r.EndedAt.Add(failures.MinHealthyRun/2)), r.EndedAt, 2*edge,
			"the end of %s", r.Version)
		assert.Equal(w.t, crashes, r.Log.CrashCount, "the crashes of %s", r.Version)
	}
}

// lastChangeBefore returns when the last run before a time began, or the last worker left in order.
func (w *watch) lastChangeBefore(limit time.Time) (last time.Time) {
	note := func(at time.Time) {
		if at.Before(limit) {
			last = model.Later(last, at)
		}
	}
	for _, runs := range w.seen.runs {
		for _, r := range runs {
			note(r.From)
		}
	}
	for p, diedAt := range w.seen.diedAt {
		if p.leaving {
			note(diedAt)
		}
	}
	return last
}
