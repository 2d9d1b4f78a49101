package api

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func jobBody(job *query.Job) *apigen.Job {
	if job == nil {
		return nil
	}
	return &apigen.Job{
		NextRunWithinSeconds: job.Within.Seconds(), DueAt: responseTime(job.NextRunBy()),
		SucceededAt: timeOrNull(job.SucceededAt), Trouble: orNull(string(job.Trouble)),
	}
}

// placementWithRuns is the response of a call that reads one subscription.
func (h *handlers) placementWithRuns(p *query.Placement, runs []query.Run) apigen.Placement {
	out := placement(*p)
	out.Runs = new(mapSlice(runs, runBody))
	if p.Job != nil {
		out.Job.Runs = new(mapSlice(h.reader.JobRuns(p.Job), jobRunBody))
	}
	return out
}

func jobRunBody(run query.JobRun) apigen.JobRun {
	return apigen.JobRun{
		InstanceID: run.ID, Version: orNull(run.Version), Result: string(run.Result),
		BeganAt: responseTime(run.BeganAt), DurationSeconds: run.Duration().Seconds(), ExitCode: run.ExitCode,
		Stderr: orNull(model.JoinLines(run.Stderr)),
	}
}

func readPeriods(seconds map[string]float64) map[string]time.Duration {
	periods := make(map[string]time.Duration, len(seconds))
	for name, n := range seconds {
		periods[name] = wire.Duration(n)
	}
	return periods
}

func periodsBody(periods map[string]time.Duration) *map[string]float64 {
	if len(periods) == 0 {
		return nil
	}
	seconds := make(map[string]float64, len(periods))
	for name, period := range periods {
		seconds[name] = period.Seconds()
	}
	return &seconds
}
