package query

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Job is a job's record, with the status of its subscription.
type Job struct {
	state.Job

	Status health.Status
}

// JobRun is an ended run with the address of its logs, which is "" if the workload has no template for it.
type JobRun struct {
	state.JobRun

	LogsURL string
}

// describeJob returns nil for nil.
func (rd *Reader) describeJob(v *state.State, job *state.Job) *Job {
	if job == nil {
		return nil
	}
	return &Job{*job, health.Of(v, rd.now(), model.SubscriptionKey{Group: job.Group, Subscription: job.Subscription})}
}

// Jobs returns one page of a group's jobs. Those with trouble come first.
func (rd *Reader) Jobs(group string, p model.Page) (model.List[Job], error) {
	v := rd.view()
	troubled, others := v.Jobs.WithTrouble(group, true), v.Jobs.WithTrouble(group, false)
	list := listing[*state.Job, Job]{
		kind: "j", of: state.Union(troubled.WithRank("0"), others.WithRank("1")),
		show: func(job *state.Job) Job { return *rd.describeJob(v, job) },
	}
	return list.page(p)
}

// JobRuns returns the ended runs of a job, the newest first.
func (rd *Reader) JobRuns(job *Job) (runs []JobRun) {
	for _, run := range slices.Backward(job.Runs) {
		logged := withLogs(rd.view(), rd.now(), &state.Run{
			Group: job.Group, Subscription: job.Subscription, Process: state.Process{ID: run.ID},
			RunState: state.RunState{Version: run.Version, GrantedAt: run.BeganAt}, EndedAt: run.EndedAt,
		})
		runs = append(runs, JobRun{run, logged.LogsURL})
	}
	return runs
}

func explainJob(d *state.Draft, job *state.Job) Explanation {
	e := Explanation{
		Summary: "The job " + peers.DescribeJob(job, d.Now) +
			". Its scheduler starts its runs, so coordsvc moves nothing.",
	}
	if due := peers.JobTroubleDue(&d.State, job); !due.IsZero() && !d.Outages.Get(job.Name()).LacksWorker() {
		e.Next = append(e.Next, Step{What: "An alarm is raised.", At: model.Later(due, d.QuietUntil)})
	}
	switch {
	case job.Trouble != "":
		e.Next = append(e.Next, Step{What: "Its trouble ends with a good run, or with `coordsvc orphans dismiss`."})
	case job.IsRunning():
		e.Next = append(e.Next, Step{What: "Its run on " + job.Runner + " has taken too long.", At: job.EndBy()})
	default:
		e.Next = append(e.Next,
			Step{What: "Its next run is overdue, unless `coordsvc workload remove` retires it.", At: job.NextRunBy()})
	}
	return e
}
