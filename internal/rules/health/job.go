package health

import (
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// statusOfJob returns the status of a job's subscription, unless a run has stalled.
func statusOfJob(s *state.State, now time.Time, k model.SubscriptionKey) (_ Status, found bool) {
	job := s.Jobs.Of(k.Group, k.Subscription)
	alarmed := s.Outages.Of(k.Group, k.Subscription).LacksWorker()
	if job == nil {
		return Status{}, false
	}
	if job.IsRunning() && (!alarmed || job.Trouble == "") {
		return Status{State: Served, Since: job.StartedAt}, !s.Stalls.Any(k.Group, k.Subscription)
	}
	status := Status{Since: job.StoppedSince(), Cause: "the job " + peers.DescribeJob(job, now), NeedsPerson: alarmed}
	status.JobTrouble = job.Trouble
	switch job.Trouble {
	case "":
		status.State = Idle
		status.Since = job.IdleSince()
	case state.JobMissed:
		status.State = Waiting
	case state.JobOverran:
		status.State = Stalled
	case state.JobFailed:
		status.State = Failing
	}
	return status, true
}

func (t *Problem) describeJobs(s *state.State, now time.Time, some []*state.Outage) {
	const named = 3
	group := some[0].Group
	t.What = spelling.CountIs(t.Count, "job") + " in trouble"
	var causes []string
	for _, o := range some[:min(len(some), named)] {
		if job := s.Jobs.Get(o.Name()); job != nil {
			causes = append(causes, "the job "+shortName(job.Subscription)+" "+peers.DescribeJob(job, now))
		}
	}
	t.Cause = strings.Join(causes, "; ")
	job := s.Jobs.Get(some[0].Name())
	if job == nil { // its outage ends in the next ledger entry
		return
	}
	t.Advice = map[state.JobTrouble]string{
		state.JobFailed:  "Read the job's log.",
		state.JobMissed:  "Check the job's scheduler.",
		state.JobOverran: "Stop that run if it hangs, or else give the job a longer period.",
	}[job.Trouble]
	open := job.OpenFailures()
	if job.Trouble == state.JobFailed && len(open) > 0 && open[len(open)-1].Result != state.JobRunFailed {
		t.Advice = "Find out what has stopped that run."
	}
	t.Advice += " The alarm ends when the job runs well again, or with `coordsvc orphans dismiss`."
	switch {
	case t.Count > 1:
		t.Advice += " Retire a job that is no longer needed on its page, or with `coordsvc workload remove`."
	case job.Declared:
		t.Advice += " If the job is no longer needed, delete it from the workload's jobs."
	case s.Workloads.Declares(group, job.Subscription):
		t.Advice += " If the job is no longer needed, remove it from the workload's subscriptions, and then run " +
			shellCommand("workload remove", group, job.Subscription) + "."
	default:
		t.Advice += " If the job is no longer needed, run " +
			shellCommand("workload remove", group, job.Subscription) + "."
	}
}
