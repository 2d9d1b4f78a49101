package web

import (
	"cmp"

	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// jobs renders the last run of each of a group's jobs, and when the next is due.
func (p *screen) jobs(b *query.Board) node {
	if b.Jobs.Total == 0 {
		return nil
	}
	columns := []views.Column{
		{Name: "Job"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Last run", Width: views.WidthWhen},
		{Name: "Last success", Width: views.WidthWhen},
		{Name: "Next run due by", Width: views.WidthWhen},
	}
	return tableExcerpt(p, "jobs", "Jobs", columns, b.Jobs, func(job *query.Job) views.Row {
		r := row(elementID("job", job.Subscription), p.subscriptionLink(job.Group, job.Subscription),
			p.state(&job.Status), p.ago(job.Last.EndedAt), cmp.Or(p.ago(job.SucceededAt), dim("never")),
			when(job.IsIdle(), p.clock(job.NextRunBy())))
		r.Key = stateStatus(&job.Status).Key
		return r
	})
}
