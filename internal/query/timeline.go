package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Timeline shows who ran a few subscriptions, and when none did.
type Timeline struct {
	From, To time.Time
	// Tracks are sorted by their downtime, the longest first.
	Tracks []Track
}

// Period is a stretch of time that a reader has chosen. Either end may be zero.
type Period struct{ From, To time.Time }

// Track is the history of one subscription.
type Track struct {
	Subscription string
	// Spans are sorted by time, and lie within the timeline.
	Spans []Span
}

// SpanKind says what a subscription did during a Span.
type SpanKind string

// The kinds of spans.
const (
	SpanRun     SpanKind = "run"
	SpanGap     SpanKind = "gap"
	SpanPause   SpanKind = "pause"
	SpanStalled SpanKind = "stalled"
)

// Span is one period of a Track. Run is the run during that period, or else the one before it.
type Span struct {
	Kind     SpanKind
	From, To time.Time
	Run      state.Run
}

const (
	// lookBack is the longest time that a timeline covers, unless the reader has chosen a start.
	lookBack = 24 * time.Hour
	// tracksShown is how many subscriptions a group's timeline has.
	tracksShown = 8
	// rankedRuns is how many of a group's newest runs are read to choose the subscriptions of its timeline.
	rankedRuns = 20_000
	// axisSteps is the number of steps on a timeline's axis. Its end advances only by whole steps, so that the page
	// changes less often.
	axisSteps = 300
)

// Timeline returns the timeline of one subscription.
func (rd *Reader) Timeline(k model.SubscriptionKey, period Period) Timeline {
	v := rd.view()
	x := v.Placements.Get(state.Name(k.Group, k.Subscription))
	if x == nil {
		return Timeline{}
	}
	return drawTimeline(v, []*state.Placement{x}, period, rd.now())
}

// withDefaults fills in a missing start or end of the period.
func (p Period) withDefaults(now time.Time) Period {
	end := model.Earlier(cmp.Or(p.To, now), now)
	return Period{cmp.Or(p.From, end.Add(-lookBack)), end}
}

// overlap returns how much of the time between two instants lies in the period.
func (p Period) overlap(from, to time.Time) time.Duration {
	return max(model.Earlier(to, p.To).Sub(model.Later(from, p.From)), 0)
}

// downtime estimates for how long a subscription was down. It reads the runs from the newest to the oldest.
type downtime struct {
	placement *state.Placement
	// name is a copy of the subscription's name. It avoids reading the placement, which would usually miss the CPU
	// cache.
	name  string
	total time.Duration
	// resumed is the start of the run that was read last.
	resumed time.Time
}

func (d *downtime) add(run *state.Run, in Period) {
	// It never started, or it is a corrected copy of a run that was already counted.
	if run.ReadyAt.IsZero() || !run.ReadyAt.Before(d.resumed) {
		return
	}
	if run.LeavesGap() {
		d.total += in.overlap(run.EndedAt, d.resumed)
	}
	d.resumed = run.ReadyAt
}

// downtimeOf returns the downtime that can be seen from a subscription's placement alone, without its history.
func downtimeOf(v *state.State, x *state.Placement, in Period, now time.Time) downtime {
	d := downtime{placement: x, name: x.Subscription, resumed: now}
	switch {
	case x.Owned() && !x.Run.ReadyAt.IsZero():
		d.resumed = x.Run.ReadyAt
	case x.Pause != nil:
		d.resumed = x.Pause.Since
	case x.Last == "" && !x.DownSince.IsZero():
		d.total = in.overlap(x.DownSince, now)
	}
	if s := v.Stalls.OnPeer(x.Group, x.Owner.ID, x.Subscription); s != nil {
		d.total += in.overlap(s.Since, now)
	}
	return d
}

// longestDown returns the subscriptions with the most downtime, for a group's timeline. It reads the newest history in
// one pass, which is much faster than a lookup for each subscription.
func longestDown(v *state.State, group string, all []downtime, in Period) (chosen []*state.Placement) {
	addHistory(v, group, all, in)
	longer := func(a, b *downtime) int {
		if order := cmp.Compare(b.total.Truncate(time.Second), a.total.Truncate(time.Second)); order != 0 {
			return order
		}
		return ranges.Compare(a.name, b.name)
	}
	var top []*downtime
	for i := range all {
		if len(top) < tracksShown || longer(&all[i], top[len(top)-1]) < 0 {
			at, _ := slices.BinarySearchFunc(top, &all[i], longer)
			top = slices.Insert(top, at, &all[i])
			top = top[:min(len(top), tracksShown)]
		}
	}
	for _, d := range top {
		chosen = append(chosen, d.placement)
	}
	return chosen
}

func addHistory(v *state.State, group string, all []downtime, in Period) {
	byName := make(map[string]*downtime, len(all))
	for i := range all {
		byName[all[i].name] = &all[i]
	}
	read := 0
	for _, entry := range v.Runs.Backward() {
		for i := range entry.Runs {
			run := &entry.Runs[i]
			if run.Group != group {
				continue
			}
			read++
			if d := byName[run.Subscription]; d != nil {
				d.add(run, in)
			}
		}
		if read >= rankedRuns {
			return
		}
	}
}

func drawTimeline(v *state.State, placements []*state.Placement, period Period, now time.Time) (t Timeline) {
	first := now
	for _, x := range placements {
		if spans := spansOf(v, x, now); len(spans) > 0 {
			t.Tracks = append(t.Tracks, Track{Subscription: x.Subscription, Spans: spans})
			first = model.Earlier(first, spans[0].From)
		}
	}
	end := period.withDefaults(now).To
	length := windowFor(end.Sub(first))
	if !period.From.IsZero() {
		length = max(end.Sub(period.From).Round(time.Second), time.Second)
	}
	t.To = end
	if end.Equal(now) {
		step := length / axisSteps
		t.To = now.Truncate(step).Add(step)
	}
	t.From = t.To.Add(-length)
	for i := range t.Tracks {
		t.Tracks[i].clip(t.From, now, t.To)
	}
	return t
}

// windowFor returns a round length that covers the history, up to lookBack.
func windowFor(history time.Duration) time.Duration {
	for _, minutes := range []int{1, 2, 4, 8, 20, 40, 60, 120, 240, 480, 720} {
		if length := time.Duration(minutes) * time.Minute; history < length-length/axisSteps {
			return length
		}
	}
	return lookBack
}

// clip drops what lies outside the timeline, and extends the open spans to the timeline's end.
func (t *Track) clip(from, now, to time.Time) {
	t.Spans = slices.DeleteFunc(t.Spans, func(s Span) bool { return !s.To.After(from) || !s.From.Before(to) })
	for i := range t.Spans {
		s := &t.Spans[i]
		s.From = model.Later(s.From, from)
		s.To = model.Earlier(s.To, to)
		if s.To.Equal(now) {
			s.To = to
		}
	}
}

// spansOf returns a subscription's runs, and what lay between them.
func spansOf(v *state.State, x *state.Placement, now time.Time) (spans []Span) {
	// idle is the span that follows the newest run, until the next one is ready.
	idle := Span{Kind: SpanGap, From: x.DownSince}
	endIdle := func(at time.Time) {
		idle.To = at
		if !idle.From.IsZero() && idle.From.Before(at) {
			spans = append(spans, splitAtPauses(idle, pausesOf(x, now))...)
		}
	}
	runs := runsOf(v, model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription})
	if len(runs) > 0 {
		idle.From = time.Time{}
	}
	for _, run := range slices.Backward(runs) {
		if run.ReadyAt.IsZero() || run.Repeats != nil {
			idle = afterUnreadyRun(idle, &run, endIdle)
			continue
		}
		endIdle(run.ReadyAt)
		spans = append(spans, Span{Kind: SpanRun, From: run.ReadyAt, To: cmp.Or(run.EndedAt, now), Run: run})
		idle = Span{Kind: spanKindAfter(&run), From: run.EndedAt, Run: run}
	}
	if x.Pause != nil && idle.From.IsZero() && !x.Owned() {
		idle.From = x.Pause.Since
	}
	if x.Pause != nil || !x.DownSince.IsZero() { // otherwise a watched worker may be running it
		endIdle(now)
	}
	if s := v.Stalls.OnPeer(x.Group, x.Owner.ID, x.Subscription); s != nil {
		spans = append(spans, Span{Kind: SpanStalled, From: s.Since, To: now, Run: x.CurrentRun()})
	}
	return spans
}

func pausesOf(x *state.Placement, now time.Time) []state.Period {
	if x.Pause == nil {
		return x.PastPauses
	}
	return append(slices.Clone(x.PastPauses), state.Period{From: x.Pause.Since, To: now})
}

// splitAtPauses divides the time between two runs into pauses and gaps. If no known pause falls into that time, it
// keeps its kind.
func splitAtPauses(idle Span, pauses []state.Period) (parts []Span) {
	rest := idle
	for _, p := range pauses {
		if !p.To.After(rest.From) || !p.From.Before(rest.To) {
			continue
		}
		if p.From.After(rest.From) {
			parts = append(parts, Span{Kind: SpanGap, From: rest.From, To: p.From, Run: idle.Run})
		}
		end := model.Earlier(p.To, rest.To)
		parts = append(parts, Span{Kind: SpanPause, From: model.Later(p.From, rest.From), To: end, Run: idle.Run})
		rest = Span{Kind: SpanGap, From: end, To: idle.To, Run: idle.Run}
	}
	if rest.From.Before(rest.To) {
		parts = append(parts, rest)
	}
	return parts
}

// afterUnreadyRun extends or begins a gap for a run that never finished starting, or stands for repeated failures.
func afterUnreadyRun(idle Span, run *state.Run, endIdle func(time.Time)) Span {
	if idle.Kind != SpanGap || idle.From.IsZero() {
		endIdle(run.Series().GrantedAt)
		idle = Span{Kind: SpanGap, From: run.Series().GrantedAt}
	}
	if run.End.Bad() {
		idle.Run = *run
	}
	return idle
}

func spanKindAfter(run *state.Run) SpanKind {
	switch {
	case run.LeavesGap():
		return SpanGap
	case run.End == model.RunPaused:
		return SpanPause
	}
	return SpanRun
}
