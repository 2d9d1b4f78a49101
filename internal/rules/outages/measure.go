package outages

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A stop begins at the last sign that the work was done, and ends at the first sign that it is done again, or when it
// is no longer wanted.
//
//	a stop of                           begins                               and ends
//	----------------------------------  -----------------------------------  ----------------------------------
//	work without a worker               when its last run was last heard of  when the next run begins
//	a job                               when a run has failed, or was due    with the next success
//	stalled work                        when it advanced, or began to fail   when it advances or succeeds again
//	work whose workers are all stuck    at their last progress               when a worker makes progress
//
// A stop counts if it meets an alarm, or stuck workers. So do the stops just before that, back to a run of a minute, a
// rest, a cut or a gap of ten minutes. No time counts twice, and a cut from which the same process returns is no stop.

// stop is a time in which the work was not done. It has no end while it lasts.
type stop struct{ state.Period }

func stopOf(from, to time.Time) stop { return stop{state.Period{From: from.UTC(), To: to.UTC()}} }

func (s stop) lasts() bool { return s.To.IsZero() }

func (s stop) endsAfter(t time.Time) bool { return s.lasts() || s.To.After(t) }

// measure brings the record's Measurement up to date, and returns when the trouble of a new alarm began.
func (r *review) measure(hasAlarm bool) (began time.Time) {
	stuckSince := r.stuckSince()
	if !stuckSince.IsZero() && !r.Raised() {
		r.CountsFor = r.d.OpenAlarms.IncidentOf(r.Group, r.Subscription)
	}
	needsPerson := hasAlarm || !stuckSince.IsZero() || r.Raised()
	if !needsPerson && !r.IsDown {
		return began
	}
	stops := r.findStops(hasAlarm, stuckSince)
	if !r.Raised() && !r.IsDown {
		r.CountedTo = r.lookBack(stops)
	}
	r.IsDown = false
	for _, s := range stops {
		s.From = model.Later(s.From, r.CountedTo)
		if !s.endsAfter(s.From) {
			continue
		}
		if !needsPerson && s.From.After(r.CountedTo) { // the stop that has outlasted its alarm is over
			break
		}
		began = cmp.Or(began, s.From)
		if s.lasts() {
			r.CountedTo, r.IsDown = s.From, true
			break
		}
		r.CountedTo = s.To
		if !r.isCut(s) {
			r.ended = append(r.ended, s.Period)
		}
	}
	return cmp.Or(began, r.d.Now)
}

// findStops returns those that end after CountedTo, sorted by their beginning. They may overlap.
func (r *review) findStops(hasAlarm bool, stuckSince time.Time) []stop {
	var stops []stop
	if job := r.d.Jobs.Of(r.Group, r.Subscription); job == nil {
		stops = r.gaps(hasAlarm)
	} else if !job.DownSince.IsZero() {
		stops = append(stops, stopOf(job.StoppedSince(), time.Time{}))
	}
	if stall := r.d.Stalls.Oldest(r.Group, r.Subscription); stall != nil {
		stops = append(stops, stopOf(stall.Since, time.Time{}))
	}
	if !stuckSince.IsZero() {
		stops = append(stops, stopOf(stuckSince, time.Time{}))
	}
	isTheLastingOne := func(s stop) bool { return !s.From.After(r.CountedTo) && s.endsAfter(r.CountedTo) }
	if r.IsDown && !slices.ContainsFunc(stops, isTheLastingOne) { // its cause has gone without a trace
		stops = append(stops, stopOf(r.CountedTo, r.d.Now))
	}
	notBefore := model.Later(r.CountedTo, r.lastResume())
	for i := range stops {
		stops[i].From = model.Later(stops[i].From, notBefore)
	}
	stops = slices.DeleteFunc(stops, func(s stop) bool { return !s.endsAfter(s.From) })
	slices.SortStableFunc(stops, func(a, b stop) int { return a.From.Compare(b.From) })
	return stops
}

// lastResume returns when the subscription's last pause ended, or zero.
func (r *review) lastResume() time.Time {
	if x := r.d.Placements.LookUp(r.Group, r.Subscription); x != nil && len(x.PastPauses) > 0 {
		return x.PastPauses[len(x.PastPauses)-1].To
	}
	return time.Time{}
}

// lookBack returns when the trouble began that has just come to need a person.
func (r *review) lookBack(stops []stop) time.Time {
	began := r.d.Now.UTC()
	if i := slices.IndexFunc(stops, stop.lasts); i >= 0 {
		began = stops[i].From
	}
	for _, s := range slices.Backward(stops) {
		if !s.From.Before(began) {
			continue
		}
		length := s.To.Sub(s.From)
		if began.Sub(s.To) >= state.SteadyAfter || length >= longestStop || r.workload.IsRest(length) || r.isCut(s) {
			break
		}
		began = s.From
	}
	if r.Subscription == state.AnyWork { // an earlier incident may have had these stops, under their own names
		for _, o := range r.d.Outages.All(r.Group) {
			if !o.Raised() {
				began = model.Later(began, o.CountedTo)
			}
		}
	}
	return began
}

// gaps returns the times between the subscription's runs, and the time since the last one if it has no worker now.
func (r *review) gaps(hasAlarm bool) (gaps []stop) {
	spans := r.d.RunSpans(r.Group, r.Subscription)
	missedAt, followsRun := r.missing(hasAlarm, spans)
	// The history may begin during a stop, if the work has never run before, or if failed runs have filled it since.
	ranUntil := missedAt
	if r.IsDown {
		ranUntil = r.CountedTo
	}
	if len(spans) == 0 || !spans[0].From.After(ranUntil) {
		ranUntil = time.Time{}
	}
	for _, run := range spans {
		if !ranUntil.IsZero() && run.From.After(ranUntil) {
			gaps = append(gaps, stopOf(ranUntil, run.From))
		}
		if run.To.IsZero() && missedAt.IsZero() {
			return gaps
		}
		ranUntil = model.Later(ranUntil, cmp.Or(run.To, missedAt))
	}
	switch {
	case missedAt.IsZero():
		return gaps
	case ranUntil.IsZero():
		return append(gaps, stopOf(missedAt, time.Time{}))
	case followsRun, !ranUntil.Before(missedAt):
		return append(gaps, stopOf(ranUntil, time.Time{}))
	}
	// The work may not have been wanted since its last run, so that time counts only if lookBack takes it.
	return append(gaps, stopOf(ranUntil, missedAt), stopOf(missedAt, time.Time{}))
}

// missing returns when the work was found to have no worker, or zero if it has one or needs none. followsRun is true if
// the work has been missed ever since its last run.
func (r *review) missing(hasAlarm bool, spans []state.RunSpan) (missedAt time.Time, followsRun bool) {
	if r.Subscription == state.AnyWork {
		if !hasAlarm || slices.ContainsFunc(spans, func(s state.RunSpan) bool { return s.To.IsZero() }) {
			return time.Time{}, false
		}
		if streak := r.d.Crashes.Of(r.Group, r.Subscription); streak.IsLoop() {
			return streak.Since, false
		}
		return r.lastHeardOfGroup(), false
	}
	if row := r.d.Row(r.Group, r.Subscription); row != state.RowWithoutWorker && row != state.RowUnserved {
		return time.Time{}, false
	}
	if left := lastOrphan(&r.d.State, r.Group, r.Subscription); left != nil {
		// The history lacks the orderly runs of short-lived workers.
		return model.Later(cmp.Or(left.SilentSince(), left.StoppedAt()), left.RanUntil), !left.Peer.Transient
	}
	if x := r.d.Placements.LookUp(r.Group, r.Subscription); x != nil {
		return x.DownSince, false
	}
	return r.d.Now, true // its worker has only just dropped it
}

// lastHeardOfGroup returns the last sign of the idle worker that a group has lost.
func (r *review) lastHeardOfGroup() time.Time {
	if p := r.d.Peers.LookUp(r.Group, r.Worker); p != nil && p.TimedOut() {
		return cmp.Or(p.LastSeen, r.StoppedAt)
	}
	return r.StoppedAt
}

// stuckSince returns since when all workers of the subscription are stuck, or zero if any is not.
func (r *review) stuckSince() (since time.Time) {
	d := r.d
	if d.OpenAlarms.Count(state.AlarmKey{Group: r.Group}, model.EventSubscriptionStuck) == 0 ||
		d.Row(r.Group, r.Subscription) == state.RowPaused {
		return time.Time{}
	}
	for _, p := range d.Peers.Runners(r.Group, r.Subscription, maxSampledOrphans) {
		if p.Stuck == nil {
			return time.Time{}
		}
		since = model.Later(since, p.Stuck.Since)
	}
	if since.IsZero() {
		return since
	}
	for _, run := range d.RunSpans(r.Group, r.Subscription) { // the last worker that was not stuck may have left since
		since = model.Later(since, run.To)
	}
	return since
}

// isCut reports whether a worker has only been cut off in a stop, and has gone on with the work.
func (r *review) isCut(s stop) bool {
	all := r.d.OrphansOfSubscription(r.Group, r.Subscription, func(state.OrphanRef) bool { return true })
	isOfCut := func(o state.OrphanRef) bool {
		return o.WasCutOff && !o.OpenedAt.Before(s.From) && !o.OpenedAt.After(s.To)
	}
	return !r.workload.StopWhenCutOff && slices.ContainsFunc(all.First(maxSampledOrphans), isOfCut)
}
