package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// RunSpan is a time in which a run is known to have done its work. That of a run which is going has no end.
type RunSpan struct{ From, To time.Time }

// RunSpans returns those of a subscription's recent runs, whether watched or placed, sorted by their beginning. For
// AnyWork, it returns those of all the group's watched work.
func (d *Draft) RunSpans(group, sub string) []RunSpan {
	var spans []RunSpan
	if sub == AnyWork {
		spans = d.spansOfGroup(group)
	} else {
		spans = append(d.watchedSpans(group, sub), d.placedSpans(group, sub)...)
	}
	// Only the leader that has seen the clock step back can correct the history from before.
	spans = slices.DeleteFunc(spans, func(s RunSpan) bool { return s.To.Sub(d.Now) > SteadyAfter })
	slices.SortFunc(spans, func(a, b RunSpan) int { return a.From.Compare(b.From) })
	return spans
}

// spanFrom returns the span of those of the set's runs that began at a time.
func (s *RunSet) spanFrom(began time.Time) RunSpan {
	if s.End == "" {
		return RunSpan{From: began}
	}
	return RunSpan{began, model.Later(began, model.Earlier(s.EndedAt, cmp.Or(s.HeardAt, s.EndedAt)))}
}

// corrected moves a span from a record of the history, if the clock has stepped since.
func (d *Draft) corrected(record string, s RunSpan) RunSpan {
	if record >= SortableUint(d.ClockStep.Entry) {
		return s
	}
	return RunSpan{s.From.Add(d.ClockStep.By), s.To.Add(d.ClockStep.By)}
}

func (d *Draft) watchedSpans(group, sub string) (spans []RunSpan) {
	current := SortableUint(d.Number)
	add := func(record string, sets ...RunSet) {
		for i := range sets {
			if set := &sets[i]; set.Group == group && !set.Waits && !set.Began(sub).IsZero() {
				spans = append(spans, d.corrected(record, set.spanFrom(set.Began(sub))))
			}
		}
	}
	read := 0
	for record := range d.WatchedRuns.recordsOf(group, sub) {
		add(record, d.WatchedRuns.Get(record).Sets...)
		read++
		if read == RunsKept {
			break
		}
	}
	add(current, d.endedSets...)
	for _, p := range d.Peers.mayRunWatched(group, sub) {
		add(current, p.OpenRuns())
	}
	return spans
}

func (d *Draft) spansOfGroup(group string) (spans []RunSpan) {
	add := func(record string, set *RunSet) {
		if set.Group == group && !set.Waits {
			spans = append(spans, d.corrected(record, set.spanFrom(set.Starts.First)))
		}
	}
	for record, set := range d.WatchedRuns.Newest(group) {
		add(record, set)
		if len(spans) == RunsKept {
			break
		}
	}
	for i := range d.endedSets {
		add(SortableUint(d.Number), &d.endedSets[i])
	}
	for _, version := range d.Peers.VersionsIn(group) {
		for _, p := range d.Peers.OldestWatched(group, version, true, time.Time{}, 1) {
			spans = append(spans, RunSpan{From: p.WorksSince()})
		}
	}
	return spans
}

// spans spreads the earlier runs of a series evenly over its time, because the history has only their sum.
func (r Repeats) spans() (spans []RunSpan) {
	const most = 100
	if r.RanFor == 0 {
		return nil
	}
	n := min(r.Count-1, most)
	length := r.RanFor / time.Duration(n)
	gap := (r.RanUntil.Sub(r.GrantedAt) - r.RanFor) / time.Duration(max(n-1, 1))
	for to := r.RanUntil; len(spans) < n; to = to.Add(-length - gap) {
		spans = append(spans, RunSpan{to.Add(-length), to})
	}
	return spans
}

func (d *Draft) placedSpans(group, sub string) (spans []RunSpan) {
	x := d.Placements.LookUp(group, sub)
	if x == nil || x.Token == 0 {
		return nil
	}
	add := func(record string, run *Run) {
		if run.hasRun() {
			spans = append(spans, d.corrected(record, RunSpan{run.ReadyAt, run.EndedAt}))
		}
		for _, earlier := range run.Series().spans() {
			spans = append(spans, d.corrected(record, earlier))
		}
	}
	for run := range d.Runs.Newest(group, sub) {
		record, _ := d.Runs.recordOf(group, sub, run.place())
		add(record, &run)
	}
	for i := range d.endedRuns {
		if run := &d.endedRuns[i]; run.Subscription == sub && run.Group == group {
			add(SortableUint(d.Number), run)
		}
	}
	// A retry of failing work counts only once it has shown that it works, but then from its beginning.
	isRetry := !x.DownSince.IsZero() && !x.DownSince.After(x.Run.ReadyAt)
	if !x.Run.ReadyAt.IsZero() && !x.Run.End.Bad() && !isRetry {
		spans = append(spans, RunSpan{x.Run.ReadyAt, x.DownSince})
	}
	return spans
}
