// Package causes has one row for each cause of an outage, which the alarms, the gate and the pages all read.
package causes

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Cause has what follows from one cause of an outage.
type Cause struct {
	Name state.OutageCause
	// Words say what it means for a subscription, as in "it is in a crash loop".
	Words string
	// Events has the types that can raise its alarm. Of two, the first is for declared work.
	Events []model.EventType
	// StopsWork is true if it always means that the work of a lasting worker is not done, so that a rollout must wait.
	// A crash loop may go on beside old workers, and a job's trouble may be that of another job.
	StopsWork bool
	// Detail returns the text for its event, or "".
	Detail func(*state.Draft, *state.Outage) string
}

// All returns all causes.
func All() []Cause {
	down := []model.EventType{model.EventSubscriptionUnserved, model.EventSubscriptionOrphaned}
	stalled := []model.EventType{model.EventSubscriptionStalled}
	const repeatedly = "stopping repeatedly"
	return []Cause{
		{Name: state.NoWorker, Words: model.WordWithoutWorker, Events: down, StopsWork: true, Detail: refusalDetail},
		{Name: state.CrashLoop, Words: model.WordCrashLoop, Events: down, Detail: crashDetail},
		{Name: state.SharedID, Words: repeatedly, Events: down, StopsWork: true, Detail: sharedIDDetail},
		{Name: state.KeepsStopping, Words: repeatedly, Events: down, StopsWork: true, Detail: stopsDetail},
		{Name: state.JobInTrouble, Words: "in trouble", Events: down, Detail: jobDetail},
		{Name: state.LastWorkerLost, Words: model.WordWithoutWorker, Events: down, Detail: refusalDetail},
		{Name: state.Stalled, Words: "stalled", Events: stalled, StopsWork: true, Detail: stallReason},
	}
}

// Of returns the row of a cause.
func Of(name state.OutageCause) Cause {
	all := All()
	return all[max(slices.IndexFunc(all, func(c Cause) bool { return c.Name == name }), 0)]
}

func refusalDetail(d *state.Draft, o *state.Outage) string {
	if r := d.Refusals.Of(model.PeerKey{Group: o.Group, InstanceID: o.Worker}, model.MessageHeartbeat); r != nil {
		return r.String()
	}
	return ""
}

func crashDetail(d *state.Draft, o *state.Outage) string {
	return "its workers " + d.Crashes.Get(o.Name()).String()
}

func sharedIDDetail(_ *state.Draft, o *state.Outage) string {
	return "two processes use the id " + o.Worker
}

func stopsDetail(d *state.Draft, o *state.Outage) string {
	return "the work " + DescribeStops(o, d.Now)
}

func jobDetail(d *state.Draft, o *state.Outage) string {
	return "the job " + peers.DescribeJob(d.Jobs.Get(o.Name()), d.Now)
}

func stallReason(d *state.Draft, o *state.Outage) string {
	switch s := d.Stalls.Oldest(o.Group, o.Subscription); {
	case s.Reason != "":
		return string(s.Reason)
	case s.Postponed:
		return "retry_postponed"
	case s.Reports != 0:
		return "not_reporting"
	}
	return "not_moving"
}

// DescribeStops says how much the stops of an outage have cost, as a phrase that follows the subscription's name.
func DescribeStops(o *state.Outage, now time.Time) string {
	count := o.Count
	if !o.StoppedAt.IsZero() {
		count++
	}
	length := spelling.Age(o.DownUntil(now))
	if !o.InOrder { // a crash or a drop counts only from when it was noticed
		length = "at least " + length
	}
	return "has stopped " + spelling.WithCommas(count) + " times in " + spelling.Age(now.Sub(o.FirstAt)) +
		", and was down for " + length + " of that"
}
