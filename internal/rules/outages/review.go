package outages

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/rules/outages/causes"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxReviews limits the reviews for one ledger entry, so that commands need not wait long. The entry's size is no such
// limit, because most reviews write nothing.
const maxReviews = 10_000

// Update reviews the subscriptions that have changed, or whose time has come.
func Update(d *state.Draft) {
	events := eventBatch{d: d}
	defer events.flush()
	reviewed := 0
	for name := range d.OutagesToReview() {
		update(d, name, &events)
		reviewed++
		if reviewed == maxReviews || d.Full() {
			return
		}
	}
}

func update(d *state.Draft, name string, events *eventBatch) {
	if d.IsPlacementQueued(name) { // its evaluation queues it again
		return
	}
	group, sub := state.SplitName(name)
	old := d.Outages.Get(name)
	blank := state.Outage{Group: group, Subscription: sub}
	r := review{Outage: *cmp.Or(old, &blank), d: d, workload: d.Workloads.Of(group)}
	r.dismissExpired()
	next := r.run()
	d.ReviewOutageAt(name, r.Worker, r.again)
	if !state.Differs(old, next) && len(r.ended) == 0 {
		return
	}
	switch {
	case !isNews(old, next):
	case isSameAlarm(old, next):
		r.InIncident = incidents.Repeat(d, next)
	default:
		r.InIncident = incidents.Join(d, next)
	}
	r.CountsFor = cmp.Or(r.Incident, r.CountsFor)
	incidents.CountStops(d, &r.Outage, r.ended...)
	d.PutOutage(name, next)
	events.add(old, next)
}

// review works out the record that a subscription should have now. It changes a copy of the stored one.
type review struct {
	state.Outage

	d        *state.Draft
	workload model.Workload
	// again is when the result may change even if nothing else does, or zero.
	again time.Time
	// ended has the stops that the totals lack.
	ended []state.Period
}

// run returns the review's own record, or nil if none is needed.
func (r *review) run() *state.Outage {
	cause := r.detect()
	if stall := r.d.Stalls.Oldest(r.Group, r.Subscription); cause == "" && stall != nil {
		cause, r.Worker = state.Stalled, stall.InstanceID
	}
	began := r.measure(cause != "")
	switch {
	case cause == "":
		r.OutageAlarm = state.OutageAlarm{}
	case slices.Contains(causes.Of(cause).Events, r.Event):
		r.Cause = cause
	default:
		r.OutageAlarm = newAlarm(r.d, &r.Outage, cause, began)
	}
	if r.Raised() || r.needsRecord() {
		return &r.Outage
	}
	r.Stops = state.Stops{}
	// The measurement outlasts the alarm, so that the next alarm does not count the same stops.
	if !r.IsDown && r.hasReached(r.CountedTo.Add(longestStop)) {
		return nil
	}
	return &r.Outage
}

// detect returns why the work needs a person for lack of a steady worker, or "".
func (r *review) detect() state.OutageCause {
	job, streak := r.d.Jobs.Of(r.Group, r.Subscription), r.d.Crashes.Of(r.Group, r.Subscription)
	switch {
	case job != nil:
		r.Stops = state.Stops{}
		r.Worker = job.Runner
		if job.Trouble != "" && (r.LacksWorker() || r.isDue(peers.JobTroubleDue(&r.d.State, job))) {
			return state.JobInTrouble
		}
		return ""
	case streak.IsLoop():
		if r.Subscription != state.AnyWork {
			r.Stops = state.Stops{} // a repair of the loop must end the alarm
		}
		r.Worker = cmp.Or(r.Worker, streak.Last.ID)
		if streak.Last.SharedID {
			return state.SharedID
		}
		return state.CrashLoop
	case r.Subscription == state.AnyWork:
		return r.detectLostGroup()
	}
	w := r.observe()
	r.addUp(&w)
	switch {
	case r.keepsStopping():
		return state.KeepsStopping
	case !w.downSince.IsZero() && (r.staysOpen(&w) || r.isDue(w.alarmAt)):
		return state.NoWorker
	}
	return ""
}

// staysOpen reports whether work that is down keeps the alarm that it has. A team can end the alarm about an orphan by
// raising alert_after, as when it finds that the work is a job's.
func (r *review) staysOpen(w *work) bool {
	isAllowed := r.Event == model.EventSubscriptionOrphaned && r.hasNewSettings() &&
		r.d.Now.Before(w.downSince.Add(r.workload.AlertAfter))
	return r.LacksWorker() && !isAllowed
}

// hasNewSettings reports whether the workload has changed during the alarm.
func (r *review) hasNewSettings() bool {
	w := r.d.Workloads.Get(r.Group)
	return w != nil && !w.UpdatedAt.Before(r.RaisedAt)
}

// isDue reports whether the time for an alarm has come, which it never does if it is zero. After an outage of the
// service, the workers first get time to report.
func (r *review) isDue(at time.Time) bool {
	return !at.IsZero() && r.hasReached(model.Later(at, r.d.QuietUntil))
}

// hasReached reports whether a time has come, and otherwise schedules a review for then.
func (r *review) hasReached(at time.Time) bool {
	if at.After(r.d.Now) && (r.again.IsZero() || at.Before(r.again)) {
		r.again = at
	}
	return !at.After(r.d.Now)
}
