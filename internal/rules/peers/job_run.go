package peers

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// isUnheardRun reports whether a notification ends another run of a job than the one in the peer's record. A job may
// use one id for all its runs, and send no heartbeats.
func isUnheardRun(p *state.Peer, n *model.Shutdown) bool {
	if n.NextRunWithin == 0 || !p.IsWatched() || p.Drain == nil || p.JobEnd() == nil && !p.WorkFinished {
		return false
	}
	if n.Incarnation != "" {
		return n.Incarnation != p.Drain.Incarnation
	}
	return p.JobEnd() != nil && (n.InitiatedAt.IsZero() || !n.InitiatedAt.Equal(p.Drain.InitiatedAt))
}

// beginUnheardRun makes a peer healthy, as the first heartbeat of its new run would have. It returns the new record.
func (r Rules) beginUnheardRun(d *state.Draft, old *state.Peer, n *model.Shutdown) *state.Peer {
	p := *old
	if n.Incarnation != "" {
		supersede(&p, n.Incarnation, n.InitiatedAt)
		p.StartedAt = d.Now.UTC()
	}
	p.Reported = old.Serves
	if len(n.Subscriptions) > 0 {
		p.Reported = n.Subscriptions
	}
	p.UndoneDrain = p.Drain
	p.Drain = nil
	r.makeHealthy(d, &p, model.EventPeerRejoined)
	return &p
}

// recordJobEnd stores in p's new drain how a notification has ended a run of a job, and queues that job.
func recordJobEnd(d *state.Draft, old, p *state.Peer, n *model.Shutdown, outcome model.Outcome) {
	if outcome == model.OutcomeMerged {
		p.Drain.Job = old.Drain.Job
	}
	if n.NextRunWithin == 0 || !p.IsWatched() || p.IsReplacement() {
		return
	}
	p.Drain.Job = &state.JobEnd{At: d.Now.UTC(), Within: n.NextRunWithin, Failed: n.Intent == model.IntentHealthFailure}
	// A run may stop reporting its work before it ends.
	dropped := forgetDrops(p, func(state.Drop) bool { return true })
	p.Serves = slices.Concat(p.Serves, state.Without(dropped, p.Serves))
	d.EnqueueJobs(p, p.Serves)
}

// DescribeJob says how a job is doing, as a phrase that follows its name.
func DescribeJob(job *state.Job, now time.Time) string {
	ago := func(t time.Time) string { return spelling.Age(now.Sub(t)) + " ago" }
	success := "has never succeeded"
	if !job.SucceededAt.IsZero() {
		success = "last succeeded " + ago(job.SucceededAt)
	}
	lastRunner := job.Last.ID
	if job.Last.Version != "" {
		lastRunner += " (version " + job.Last.Version + ")"
	}
	var trouble string
	switch job.Trouble {
	case "":
		return success + ", and its next run is due in " + spelling.Age(job.NextRunBy().Sub(now))
	case state.JobMissed:
		trouble = "has missed a run"
	case state.JobOverran:
		trouble = "has been running on " + job.Runner + " for " + spelling.Age(now.Sub(cmp.Or(job.StartedAt, now)))
	case state.JobLost:
		trouble = "has lost its run on " + lastRunner + ", which stopped without reporting its end"
	case state.JobFailed:
		trouble = "failed on " + lastRunner + " " + ago(job.Last.EndedAt)
		if job.Last.ExitCode != 0 {
			trouble += fmt.Sprint(" with exit code ", job.Last.ExitCode)
		}
	}
	return trouble + ", and " + success
}

func badRun(p *state.Peer, endedAt time.Time) state.JobRun {
	code, _ := exitCodeOf(p)
	return state.JobRun{ID: p.ID, EndedAt: endedAt, ExitCode: code, Version: p.Version()}
}
