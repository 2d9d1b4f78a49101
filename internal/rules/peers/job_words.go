package peers

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// DescribeJob says how a job is doing, as a phrase that follows its name.
func DescribeJob(job *state.Job, now time.Time) string {
	success := "has never succeeded"
	if !job.SucceededAt.IsZero() {
		success = "last succeeded " + spelling.Age(now.Sub(job.SucceededAt)) + " ago"
	}
	failures := job.OpenFailures()
	switch {
	case job.Trouble == state.JobOverran:
		return "has been running on " + job.Runner + " for " + spelling.Age(now.Sub(job.StartedAt)) + ", and " + success
	case len(failures) > 0:
		last := &failures[len(failures)-1]
		return describeBadRun(last, now) + ", and " + success + model.DescribeLastLine(last.Stderr, last.ExitCode)
	case job.Trouble != "":
		return "has missed a run that was due " + spelling.Age(now.Sub(job.NextRunBy())) + " ago, and " + success
	case job.IsRunning():
		return "is running on " + job.Runner + ", and " + success
	case len(job.Runs) == 0:
		success = "has not run yet"
	}
	return success + ", and its next run is due in " + spelling.Age(job.NextRunBy().Sub(now))
}

func describeBadRun(run *state.JobRun, now time.Time) string {
	runner := run.ID
	if run.Version != "" {
		runner += " (version " + run.Version + ")"
	}
	when := " " + spelling.Age(now.Sub(run.StoppedAt)) + " ago"
	switch {
	case run.Result == state.JobRunLost:
		return "has lost its run on " + runner + ", which stopped without reporting its end"
	case run.Result == state.JobRunInterrupted:
		return "was interrupted on " + runner + when
	case run.ExitCode != nil && *run.ExitCode != 0:
		when += fmt.Sprint(" with exit code ", *run.ExitCode)
	}
	return "failed on " + runner + when
}
