package query

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Job is a job's record, with the status of its subscription.
type Job struct {
	state.Job

	Status health.Status
}

// jobsOf returns the first of a group's jobs, sorted by name.
func jobsOf(v *state.State, group string, now time.Time) model.List[Job] {
	const shown = 50
	all := v.Jobs.In(group)
	list := model.List[Job]{Total: all.Len}
	for _, job := range all.First(shown) {
		k := model.SubscriptionKey{Group: group, Subscription: job.Subscription}
		list.Items = append(list.Items, Job{*job, health.Of(v, now, k)})
	}
	return list
}
