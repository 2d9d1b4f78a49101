package health

import (
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// statusOfJob returns the status of a job's subscription, unless a run is going and no alarm is open.
func statusOfJob(s *state.State, now time.Time, k model.SubscriptionKey) (_ Status, found bool) {
	job := s.Jobs.Of(k.Group, k.Subscription)
	if job == nil || !job.IsIdle() && job.Trouble == "" || !job.StartedAt.IsZero() && job.AlarmID == "" {
		return Status{}, false
	}
	status := Status{Since: job.DownSince, Cause: "the job " + peers.DescribeJob(job, now), NeedsPerson: job.AlarmID != ""}
	switch job.Trouble {
	case "":
		status.State = Idle
		status.Since = job.IdleSince()
	case state.JobMissed:
		status.State = Waiting
	case state.JobOverran:
		status.State = Stalled
	case state.JobFailed, state.JobLost:
		status.State = Failing
	}
	return status, true
}

// describeJobs describes the jobs in the alarm subscription.orphaned.
func (t *Problem) describeJobs(s *state.State, now time.Time, group string) {
	const named = 3
	jobs := s.Jobs.Alarmed(group)
	if jobs.Len == 0 {
		return
	}
	var causes []string
	for _, job := range jobs.First(named) {
		causes = append(causes, "the job "+shortName(job.Subscription)+" "+peers.DescribeJob(job, now))
	}
	cause := strings.Join(causes, "; ")
	if jobs.Len < t.Count {
		t.Cause += "; " + cause
		return
	}
	job := jobs.First(1)[0]
	t.Kind = OfJobs
	t.Rollout = 0
	t.What = countWithVerb(t.Count, "job") + " in trouble"
	t.Cause = cause
	t.Advice = map[state.JobTrouble]string{
		state.JobFailed:  "Read the job's log.",
		state.JobLost:    "Find out what has killed that run.",
		state.JobMissed:  "Check the job's scheduler.",
		state.JobOverran: "Stop that run if it hangs, or else raise its next_run_within.",
	}[job.Trouble] + " The alarm ends when a run succeeds."
	if s.Workloads.Declares(group, job.Subscription) {
		t.Advice += " If the job is no longer needed, remove it from the workload's subscriptions, and then run "
	} else {
		t.Advice += " If the job is no longer needed, run "
	}
	t.Advice += shellCommand("workload remove", group, job.Subscription) + "."
}
