package web

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const jobsPerPage = 50

// jobs renders the last run of each of a group's jobs, and when the next is due.
func (p *screen) jobs(b *query.Board) node {
	if b.JobCount == 0 {
		return nil
	}
	list, err := p.Reader.Jobs(b.Group, p.page(jobsPerPage))
	p.failed(err)
	columns := []views.Column{
		{Name: "Job"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Last run", Width: views.WidthWhen},
		{Name: "Last success", Width: views.WidthWhen},
		{Name: "Run due by", Width: views.WidthWhen},
	}
	return table(p, "jobs", "Jobs", columns, list, func(job *query.Job) views.Row {
		last := job.Last()
		r := row(elementID("job", job.Subscription), p.subscriptionLink(job.Group, job.Subscription),
			p.state(&job.Status), cmp.Or(all(runResult(&last), subline(p.ago(last.StoppedAt))), dim("none")),
			cmp.Or(p.ago(job.SucceededAt), dim("never")), p.runDue(job))
		r.Key = stateStatus(&job.Status).Key
		return r
	})
}

func runResult(run *state.JobRun) node {
	tone := pick(run.Result == state.JobRunSucceeded, "", toneAttention)
	return when(run.Result != "", coloured(tone, string(run.Result)))
}

func (m renderTime) runDue(job *query.Job) node {
	return all(m.clock(job.NextRunBy()), when(job.NextRunBy().Before(m.now) && !job.IsRunning(), subline("overdue")))
}

// jobPage renders the page of a subscription that is a job's.
func (p *screen) jobPage(job *query.Job, incidents, events node) []node {
	pair := pairValue(job.Group, job.Subscription)
	var actions []views.Link
	if job.Trouble != "" {
		actions = p.actionLink("Dismiss", "dismiss-job", paramSubscription, pair)
	}
	detail := views.Detail("subscription", all(name(job.Subscription), subline(p.groupLink(job.Group))),
		block("state", views.Badge(stateStatus(&job.Status)), span("", textf("for {}", p.age(job.Status.Since))),
			span("", sentence(job.Status.Cause))),
		views.Buttons(append(actions, p.actionLink("Retire", "retire-job", paramSubscription, pair)...)),
		views.Facts(
			fact("Runs on", when(job.IsRunning(), name(job.Runner))),
			fact("Must end by", when(job.IsRunning(), p.clock(job.EndBy()))),
			fact("Last success", cmp.Or(p.clock(job.SucceededAt), dim("never"))),
			fact("Run due by", p.runDue(job)),
			fact("Period", all(durationText(job.Within),
				subline(pick(job.Declared, "from the workload", "from its runs")))),
		))
	return columns([]node{detail, p.jobRuns(job), incidents}, events)
}

func (p *screen) jobRuns(job *query.Job) node {
	runs := p.Reader.JobRuns(job)
	columns := []views.Column{
		{Name: "Ran on"},
		{Name: "Began", Width: views.WidthShare},
		{Name: "Took", Width: views.WidthAge},
		{Name: "Result", Width: views.WidthOwner, Wide: true},
		{Name: "Logs", Width: views.WidthLoad},
	}
	return tableExcerpt(p, "runs", "Runs", columns, listOf(runs, len(runs)), func(run *query.JobRun) views.Row {
		var exit node
		if run.ExitCode != nil {
			exit = dim(textf("exit code {}", *run.ExitCode))
		}
		return row(elementID("run", run.ID, run.Incarnation, run.BeganAt.String()),
			all(name(run.ID), subline(name(run.Version))), p.clock(run.BeganAt), tookText(run.Duration()),
			all(runResult(&run.JobRun), exit, subline(name(model.JoinLines(run.Stderr)))),
			logsLink(&query.Run{LogsURL: run.LogsURL}))
	}).ifEmpty("No run has ended yet.")
}

// tookText returns nil for a run without heartbeats, whose duration is unknown.
func tookText(d time.Duration) node {
	return when(d > 0, pick(d < time.Second, "under 1 s", durationText(d.Round(time.Second/10))))
}
