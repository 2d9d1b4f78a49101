package peers

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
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
	} else {
		p.RejoinedAt = d.Now.UTC()
	}
	p.NextRunWithin = n.NextRunWithin
	p.Reported = old.Serves
	if len(n.Subscriptions) > 0 {
		p.Reported = n.Subscriptions
	}
	p.UndoneDrain = p.Drain
	p.Drain = nil
	r.makeHealthy(d, &p, model.EventPeerRejoined)
	return &p
}

// recordJobEnd stores in p's new drain how a notification has ended a run of a job.
func recordJobEnd(d *state.Draft, old, p *state.Peer, n *model.Shutdown, outcome model.Outcome) {
	if outcome == model.OutcomeMerged {
		p.Drain.Job = old.Drain.Job
	}
	if n.NextRunWithin == 0 || !p.IsWatched() || p.IsReplacement() {
		return
	}
	p.Drain.Job = &state.JobEnd{
		At: d.Now.UTC(), Within: n.NextRunWithin, Failed: n.Intent == model.IntentHealthFailure,
		BeganAt: d.Now.Add(-max(n.BeganAgo, n.StoppedAgo)).UTC(), StoppedAt: d.Now.Add(-n.StoppedAgo).UTC(),
	}
	// A run may stop reporting its work before it ends.
	dropped := forgetDrops(p, func(state.Drop) bool { return true })
	p.Serves = slices.Concat(p.Serves, state.Without(dropped, p.Serves))
}

// isJobWork reports whether a peer has a subscription as a run of a job, and so not as its owner.
func isJobWork(s *state.State, p *state.Peer, sub string) bool {
	return p.IsJobRun() || p.IsWatched() && s.Jobs.Of(p.Group, sub) != nil
}

// tellJobs queues what the change of a peer's record from old to p means to the jobs that it has reported. old may be
// nil.
func tellJobs(d *state.Draft, old, p *state.Peer) {
	tell := func(run *state.Peer, result *state.JobRun) {
		subs := slices.Concat(run.Serves, run.Dropped())
		// Only a run's first word of a name creates its job, so that a job can be retired while it runs.
		if !run.IsJobRun() {
			subs = d.JobsAmong(run.Group, subs...)
		} else if old.IsJobRun() && old.ProcessStart().Equal(run.ProcessStart()) {
			subs = slices.Concat(state.Without(subs, old.Serves, old.Dropped()), d.JobsAmong(run.Group, subs...))
		}
		d.EnqueueJobNews(state.JobNews{Group: run.Group, Subscriptions: subs, Run: run, Result: result})
	}
	if !p.IsJobRun() && (!p.IsWatched() || d.Jobs.CountIn(p.Group) == 0) {
		return
	}
	if isReplaced(old, p) && old.IsWatched() && old.JobResult() == nil {
		tell(old, old.LostRun(cmp.Or(d.PreviousHeartbeat, d.Now), d.Now))
	}
	if result := p.JobResult(); result == nil || old == nil || !reflect.DeepEqual(old.JobResult(), result) {
		tell(p, result)
	}
}

// keptJobRuns is how many ended runs a job remembers.
const keptJobRuns = 20

// repeatedWithin is for how long a client may repeat the report of a run.
const repeatedWithin = 2 * time.Minute

// hearOfRun records what a run has said, or how it has ended. A repeat changes nothing.
func hearOfRun(job *state.Job, news *state.JobNews) {
	p := news.Run
	if end := p.JobEnd(); end != nil {
		job.InHeartbeats, job.Within = p.NextRunWithin > 0 && news.Result.Duration() > 0, end.Within
	} else if p.IsJobRun() && news.Result == nil {
		job.InHeartbeats, job.Within = true, p.NextRunWithin
	}
	job.Runs = slices.Clone(job.Runs)
	i := slices.IndexFunc(job.Runs, func(known state.JobRun) bool { return isRunOf(&known, p, news.Result) })
	if i >= 0 && job.Runs[i].Result != state.JobRunLost &&
		(news.Result == nil || job.Runs[i].Result == news.Result.Result) {
		return
	}
	if news.Result == nil {
		if i >= 0 { // it was only cut off
			job.Runs = slices.Delete(job.Runs, i, i+1)
		}
		return
	}
	run := *news.Result
	run.Dismissed = run.Result != state.JobRunSucceeded && run.EndedAt.Before(job.WatchedSince)
	if i >= 0 {
		run.BeganAt = model.Earlier(run.BeganAt, job.Runs[i].BeganAt)
		run.Dismissed = job.Runs[i].Dismissed && run.Result != state.JobRunSucceeded
		job.Runs = slices.Delete(job.Runs, i, i+1)
	}
	addRun(job, &run)
}

// isRunOf reports whether an ended run is that of a peer, whose result may be nil. Without an incarnation, or with one
// that each run repeats, only the beginning tells runs apart.
func isRunOf(known *state.JobRun, p *state.Peer, result *state.JobRun) bool {
	if known.ID != p.InstanceID() || known.Incarnation != p.Incarnation {
		return false
	}
	if known.HeardAt.Equal(p.ProcessStart()) {
		return true
	}
	// The run's record had gone when its report came, or came again.
	return p.Incarnation != "" && p.LastSeen.IsZero() && result != nil &&
		(known.Result == state.JobRunLost || known.Duration() > 0 && result.EndedAt.Sub(known.EndedAt) < repeatedWithin)
}

func addRun(job *state.Job, run *state.JobRun) {
	if run.Result == state.JobRunSucceeded {
		job.SucceededAt = model.Later(job.SucceededAt, run.StoppedAt)
		job.SuccessBeganAt = model.Later(job.SuccessBeganAt, run.BeganAt)
	}
	job.Runs = append(job.Runs, *run)
	slices.SortStableFunc(job.Runs, func(a, b state.JobRun) int { return a.StoppedAt.Compare(b.StoppedAt) })
	if len(job.Runs) <= keptJobRuns {
		return
	}
	// The first open failure says since when the job is in trouble, and the last one that it still is.
	open := job.OpenFailures()
	i := slices.IndexFunc(job.Runs, func(old state.JobRun) bool {
		return len(open) == 0 || old != open[0] && old != open[len(open)-1]
	})
	job.Runs = slices.Delete(job.Runs, i, i+1)
}
