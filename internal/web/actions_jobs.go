package web

import (
	"cmp"
	"context"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// chooseJobs returns the job that a form names, or else those of its group that are in trouble.
func (f *form) chooseJobs() (*selection[query.Job], error) {
	c := &selection[query.Job]{
		noun: "job", nouns: "jobs",
		names: func(job *query.Job) (string, string, node) {
			return job.Group, job.Subscription, span("", name(job.Subscription))
		},
	}
	if f.has(paramAll) {
		list, err := f.Reader.Jobs(cmp.Or(f.values.Get(paramGroup), model.DefaultGroup), model.Page{Limit: listLimit})
		jobs := slices.DeleteFunc(list.Items, func(job query.Job) bool { return job.Trouble == "" })
		c.one = len(jobs) == 1
		return c, c.selectAll(listOf(jobs, listLimit), err)
	}
	group, sub, _ := pairOf(f.values.Get(paramSubscription))
	s, err := f.Reader.Subscription(model.SubscriptionKey{Group: group, Subscription: sub})
	if s.Job == nil {
		return nil, nameNotFound(cmp.Or(err, model.ErrNotFound), "job")
	}
	c.list, c.one = []query.Job{*s.Job}, true
	return c, nil
}

func keyOfJob(job *query.Job) model.SubscriptionKey {
	return model.SubscriptionKey{Group: job.Group, Subscription: job.Subscription}
}

func (f *form) askDismissJob() (*confirmation, error) {
	c, err := f.chooseJobs()
	if err != nil {
		return nil, err
	}
	q := c.newConfirmation("Dismiss", "Dismiss the trouble of {}?")
	q.Effects = nodes("The alarm ends, and the period starts again.",
		"The job is still watched, so its next failed or missed run raises a new alarm.")
	q.Fields = []views.Field{{Name: paramReason, Label: "Reason", Hint: "Optional; kept in the audit.", Max: "1024"}}
	if job := c.single(); job != nil {
		q.Facts = []views.Fact{fact("Cause", sentence(job.Status.Cause))}
		q.noChangeMessage = pick(job.Trouble == "", withShortName("%s is not in trouble", job.Subscription), "")
	}
	q.do = func(ctx context.Context) (outcome, error) {
		return c.applyToEach(resultMessages{done: "The trouble of %s is dismissed", many: "%s dismissed"},
			func(job *query.Job) (bool, error) {
				_, err := f.Service.DismissOutage(ctx, keyOfJob(job), f.values.Get(paramReason))
				return true, err
			})
	}
	return q, nil
}

func (f *form) askRetireJob() (*confirmation, error) {
	c, err := f.chooseJobs()
	if err != nil {
		return nil, err
	}
	q := c.newConfirmation("Retire", "Retire {}?")
	q.Danger = true
	q.Effects = nodes("coordsvc stops expecting its runs, ends its alarm, and forgets its history.",
		"This stops no scheduler. If the job runs again, it is watched again.",
		when(c.list[0].Declared, "It is deleted from the workload. Delete it from the workload's file too."))
	q.do = func(ctx context.Context) (outcome, error) {
		out, err := c.applyToEach(resultMessages{done: "%s is retired", many: "%s retired"},
			func(job *query.Job) (bool, error) { return true, f.Service.RemoveMember(ctx, keyOfJob(job)) })
		out.to = "/"
		return out, err
	}
	return q, nil
}
