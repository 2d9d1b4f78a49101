package peers

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A job is a watched subscription whose workers send next_run_within_seconds. Its alarm spans its runs, so that the
// start of a run, which resolves the orphan of the last, proves nothing.
//
//	from         to           when                                                   its trouble is due
//	-----------  -----------  -----------------------------------------------------  ------------------------------
//	(no record)  running      a heartbeat with the field reports the subscription
//	any          idle         a run ends in order, or by hand with exit code 0
//	any          failed       a run announces a failure                              after alert_after, between runs*
//	running      lost         the run leaves an orphan in any other way              after alert_after, between runs*
//	idle         missed       the time passes without a run, which opens an orphan   after alert_after, between runs
//	running      overran      the run has been going for that time                   at once
//	any          idle         its orphan is dismissed, but a workload declares it
//	any          (no record)  an operator retires it: see RetireJob and dismissJob
//	any          (no record)  it has got a lasting worker: see hasLastingWorker
//
//	* or during the retry, once the last success is older than that time

// UpdateJobs evaluates the jobs whose runs have changed, or whose time has come.
func (r Rules) UpdateJobs(d *state.Draft) {
	for name := range d.DismissedJobs() {
		r.dismissJob(d, name)
		if d.Full() {
			return
		}
	}
	for name := range d.DirtyJobs() {
		parts := state.Parts(name)
		r.updateJob(d, parts[0], parts[1], d.Peers.LookUp(parts[0], parts[2]))
		if d.Full() {
			return
		}
	}
	for job := range state.WhileRoom(d, d.Jobs.Due(d.Now)) {
		r.updateJob(d, job.Group, job.Subscription, nil)
	}
}

// dismissJob ends a job's trouble. A declared job is still needed, so it only waits for its next run.
func (r Rules) dismissJob(d *state.Draft, name string) {
	group, sub := state.SplitName(name)
	if d.Jobs.Get(name) == nil || !d.Declared(group, sub) {
		storeJob(d, name, nil)
		return
	}
	job := *d.Jobs.Get(name)
	job.DismissedAt = d.Now.UTC()
	clearTrouble(&job)
	storeJob(d, name, &job)
	r.updateJob(d, group, sub, nil)
}

// RetireJob forgets a job in any state, with its orphan, and reports whether there was one.
func RetireJob(d *state.Draft, k model.SubscriptionKey) bool {
	job := d.Jobs.Of(k.Group, k.Subscription)
	if job == nil {
		return false
	}
	if former := PeerWithOrphan(d, k); former != nil {
		resolveOrphanOf(d, former, k.Subscription, model.ResolvedRetired)
	}
	storeJob(d, job.Name(), nil)
	return true
}

// updateJob evaluates one job. run is a peer that may have news about it, or nil.
func (r Rules) updateJob(d *state.Draft, group, sub string, run *state.Peer) {
	job := *cmp.Or(d.Jobs.Of(group, sub), &state.Job{Group: group, Subscription: sub})
	job.Due = time.Time{}
	if run.IsJobRun() && !run.IsReplacement() && slices.Contains(run.Serves, sub) {
		applyJobReport(&job, run)
	}
	if job.Within == 0 || hasLastingWorker(d, &job) {
		storeJob(d, job.Name(), nil)
		return
	}
	if byHand := successByHand(d, &job); byHand != nil {
		endGoodRun(&job, state.JobRun{ID: byHand.ID, EndedAt: d.Now.UTC()})
	}
	resolveEarlierRuns(d, &job)
	switch {
	case isPaused(&d.State, group, sub):
		clearTrouble(&job)
	case d.Peers.HasWatchedRunner(group, sub):
		reviewRunningJob(d, &job)
	case !d.Peers.Dropped(group, sub):
		r.reviewStoppedJob(d, &job)
	}
	storeJob(d, job.Name(), &job)
}

// hasLastingWorker reports whether the job's subscription is placed now, or has a worker that has outlasted the job's
// time without calling itself a job.
func hasLastingWorker(d *state.Draft, job *state.Job) bool {
	return IsOffered(&d.State, job.Group, job.Subscription) || runsByHand(d, job) && !d.Now.Before(job.NextRunBy())
}

// runsByHand reports whether the job's current run lacks the field, although the earlier runs sent it from their start.
func runsByHand(d *state.Draft, job *state.Job) bool {
	return !job.StartedAt.IsZero() && job.InHeartbeats && d.Peers.HasWatchedRunner(job.Group, job.Subscription) &&
		!d.Peers.LookUp(job.Group, job.Runner).IsJobRun()
}

// applyJobReport records what a run's heartbeats or its last notification have said. A repeat changes nothing.
func applyJobReport(job *state.Job, run *state.Peer) {
	job.InHeartbeats = run.NextRunWithin > 0
	switch end := run.JobEnd(); {
	case end == nil && !run.Gone():
		job.Within = run.NextRunWithin
	case end != nil && end.At.After(job.Last.EndedAt):
		job.Within = end.Within
		if end.Failed {
			endBadRun(job, badRun(run, end.At), state.JobFailed)
			return
		}
		endGoodRun(job, state.JobRun{ID: run.ID, EndedAt: end.At})
	}
}

// exitCodeOf returns the exit code that the agent reports for a program that has ended by itself, or has failed.
func exitCodeOf(run *state.Peer) (code int, isKnown bool) {
	var metadata struct {
		ExitCode *int `json:"exit_code"`
	}
	if run.Drain == nil || json.Unmarshal(run.Drain.Metadata, &metadata) != nil || metadata.ExitCode == nil {
		return 0, false
	}
	return *metadata.ExitCode, true
}

func endRun(job *state.Job, last state.JobRun) {
	job.Last = last
	job.Runner = last.ID
	job.StartedAt = time.Time{}
}

func endGoodRun(job *state.Job, last state.JobRun) {
	endRun(job, last)
	job.SucceededAt = last.EndedAt
	clearTrouble(job)
}

func endBadRun(job *state.Job, last state.JobRun, trouble state.JobTrouble) {
	endRun(job, last)
	setTrouble(job, trouble, last.EndedAt)
}

func setTrouble(job *state.Job, trouble state.JobTrouble, since time.Time) {
	job.Trouble = trouble
	job.DownSince = cmp.Or(job.DownSince, since.UTC())
}

func clearTrouble(job *state.Job) {
	job.Trouble = ""
	job.DownSince = time.Time{}
}

// successByHand returns the worker that has just ended a run with exit code 0 but without the field, or nil. An orderly
// end is not enough, because a run that is interrupted ends in order too.
func successByHand(d *state.Draft, job *state.Job) *state.Peer {
	p := PeerWithOrphan(d, model.SubscriptionKey{Group: job.Group, Subscription: job.Subscription})
	if p == nil || p.IsJobRun() || p.Episode.Find(job.Subscription).Dropped { // as the orphan of a missed run is
		return nil
	}
	if code, isKnown := exitCodeOf(p); !isKnown || code != 0 || p.Drain.ReceivedAt.Before(job.Last.EndedAt) {
		return nil
	}
	return p
}

// resolveEarlierRuns resolves the orphans that the job's last run has made obsolete. That run may have sent no
// heartbeat, which would have done the same.
func resolveEarlierRuns(d *state.Draft, job *state.Job) {
	var earlier []*state.Peer
	for p := range d.Peers.WithOrphanOf(job.Group, job.Subscription) {
		o := p.Episode.Find(job.Subscription)
		if o.State == model.OrphanResolved {
			break
		}
		if !o.OpenedAt.After(job.Last.EndedAt) && (p.ID != job.Last.ID || job.Last.EndedAt.Equal(job.SucceededAt)) {
			earlier = append(earlier, p)
		}
	}
	for _, old := range earlier {
		how := model.ResolvedTakenOver
		if old.ID == job.Last.ID {
			how = model.ResolvedRecovered
		}
		resolveOrphanOf(d, old, job.Subscription, how)
	}
}

func resolveOrphanOf(d *state.Draft, old *state.Peer, sub string, how model.Resolution) {
	p := *old
	resolve(d, &p, how, "", func(o *state.Orphan) bool { return o.Subscription == sub })
	putPeer(d, &p)
}

func reviewRunningJob(d *state.Draft, job *state.Job) {
	// A later run may succeed while this one hangs, so the oldest counts.
	var oldest time.Time
	for _, p := range d.Peers.Serving(job.Group, job.Subscription).First(maxNamed) {
		runs := p.OpenRuns()
		if began := runs.Began(job.Subscription); oldest.IsZero() || began.Before(oldest) {
			oldest = began
			job.Runner = p.ID
		}
	}
	job.StartedAt = cmp.Or(job.StartedAt, oldest, d.Now).UTC()
	if !jobWaitsUntil(d, job, job.NextRunBy()) {
		setTrouble(job, state.JobOverran, job.NextRunBy())
	}
}

// JobTroubleDue returns when a job's trouble needs a person, or zero if that depends on the run that is going.
func JobTroubleDue(d *state.Draft, job *state.Job) time.Time {
	due := job.DownSince.Add(d.Workloads.Of(job.Group).AlertAfter)
	switch {
	case job.Trouble == "":
	case !d.Peers.HasWatchedRunner(job.Group, job.Subscription):
		return due
	case job.Trouble == state.JobOverran:
		return job.DownSince
	case job.Trouble != state.JobMissed && !job.SucceededAt.IsZero() && !runsByHand(d, job): // a retry
		return model.Later(due, job.DueAfterRest())
	}
	return time.Time{}
}

func (r Rules) reviewStoppedJob(d *state.Draft, job *state.Job) {
	former := PeerWithOrphan(d, model.SubscriptionKey{Group: job.Group, Subscription: job.Subscription})
	switch {
	case former != nil && (job.Trouble == "" || !job.StartedAt.IsZero()):
		trouble := state.JobLost
		if former.AnnouncedFailure() {
			trouble = state.JobFailed
		}
		stoppedAt := former.RefTo(former.Episode.Find(job.Subscription)).StoppedAt()
		endBadRun(job, badRun(former, stoppedAt.UTC()), trouble)
	case former != nil:
	case job.Trouble == "" && jobWaitsUntil(d, job, job.NextRunBy()):
		return
	default:
		job.StartedAt = time.Time{}
		setTrouble(job, cmp.Or(job.Trouble, state.JobMissed), d.Now)
		r.orphanJob(d, job)
	}
}

// jobWaitsUntil reports whether a time is still ahead, and then schedules the job's review. After an outage of the
// service, the runs first get time to report.
func jobWaitsUntil(d *state.Draft, job *state.Job, at time.Time) bool {
	at = model.Later(at, d.QuietUntil)
	if at.After(d.Now) && (job.Due.IsZero() || at.Before(job.Due)) {
		job.Due = at.UTC()
	}
	return at.After(d.Now)
}

// orphanJob opens an orphan under the id of the job's newest run, whose record the retention may have deleted.
func (r Rules) orphanJob(d *state.Draft, job *state.Job) {
	old := d.Peers.LookUp(job.Group, job.Runner)
	if old == nil && r.admit(d, job.Group) == nil {
		old = finishedRecord(&state.Peer{Group: job.Group, ID: job.Runner, FirstSeen: d.Now.UTC()}, d.Now.UTC())
	}
	if old != nil && whyNotWanted(d, old, job.Subscription) == "" {
		p := *old
		orphanDropped(d, &p, []string{job.Subscription})
		putPeer(d, &p)
	}
}

// storeJob writes a job, or deletes it if job is nil.
func storeJob(d *state.Draft, name string, job *state.Job) {
	if state.Differs(d.Jobs.Get(name), job) {
		d.PutJob(name, job)
	}
	d.EnqueueOutage(name)
}
