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
//	from         to           when                                                    its alarm is raised
//	-----------  -----------  ------------------------------------------------------  -----------------------------
//	(no record)  running      a heartbeat with the field reports the subscription
//	any          idle         a notification with the field announces no failure
//	any          failed       a notification with the field announces a failure       after alert_after, between runs
//	running      lost         the run leaves an orphan without such a notification    after alert_after, between runs
//	idle         missed       the time passes without a run, which opens an orphan    after alert_after, between runs
//	running      overran      the run has been going for that time                    at once
//	any          (no record)  its orphan is dismissed or removed, or it is placed
//	idle         (no record)  an operator removes it
//	running      (no record)  a worker outlasts that time without sending the field, although earlier runs did
//	any          (no record)  a worker that has never sent the field ends in order

// UpdateJobs evaluates the jobs whose runs have changed, or whose time has come.
func (r Rules) UpdateJobs(d *state.Draft) {
	for name := range d.DismissedJobs() {
		storeJob(d, name, nil)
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

// updateJob evaluates one job. run is a peer that may have news about it, or nil.
func (r Rules) updateJob(d *state.Draft, group, sub string, run *state.Peer) {
	job := *cmp.Or(d.Jobs.Of(group, sub), &state.Job{Group: group, Subscription: sub})
	job.Due = time.Time{}
	if run.IsJobRun() && !run.IsReplacement() && slices.Contains(run.Serves, sub) {
		applyJobReport(&job, run)
	}
	if job.Within == 0 || IsOffered(&d.State, group, sub) || hasBecomeOrdinary(d, &job) {
		storeJob(d, job.Name(), nil)
		return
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
	if job.Trouble == state.JobOverran && job.InHeartbeats && !d.Peers.LookUp(group, job.Runner).IsJobRun() &&
		d.Peers.HasWatchedRunner(group, sub) { // it has become a lasting worker
		storeJob(d, job.Name(), nil)
		return
	}
	storeJob(d, job.Name(), &job)
}

// applyJobReport records what a run's heartbeats or its last notification have said. A repeat changes nothing.
func applyJobReport(job *state.Job, run *state.Peer) {
	job.InHeartbeats = run.NextRunWithin > 0
	switch end := run.JobEnd(); {
	case end == nil && !run.Gone():
		job.Within = run.NextRunWithin
	case end != nil && end.At.After(job.Last.EndedAt):
		job.Within = end.Within
		last := state.JobRun{ID: run.ID, EndedAt: end.At}
		if end.Failed {
			last.ExitCode = exitCodeOf(run)
			endBadRun(job, last, state.JobFailed)
			return
		}
		endRun(job, last)
		job.SucceededAt = end.At
		clearTrouble(job)
	}
}

func exitCodeOf(run *state.Peer) int {
	var metadata struct {
		ExitCode int `json:"exit_code"`
	}
	if run.Drain != nil {
		_ = json.Unmarshal(run.Drain.Metadata, &metadata) // the metadata may be absent, or have any form
	}
	return metadata.ExitCode
}

func endRun(job *state.Job, last state.JobRun) {
	job.Last = last
	job.Runner = last.ID
	job.StartedAt = time.Time{}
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
	job.AlarmID = ""
}

// hasBecomeOrdinary reports whether a job's subscription was last left in order by a worker that is no job.
func hasBecomeOrdinary(d *state.Draft, job *state.Job) bool {
	former := PeerWithOrphan(d, model.SubscriptionKey{Group: job.Group, Subscription: job.Subscription})
	return former != nil && !former.IsJobRun() && former.WorkFinished && exitKindOf(former) == state.EndedInOrder &&
		!former.Episode.Find(job.Subscription).Dropped && !former.Drain.ReceivedAt.Before(job.Last.EndedAt)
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
		p := *old
		resolve(d, &p, how, "", func(o *state.Orphan) bool { return o.Subscription == job.Subscription })
		putPeer(d, &p)
	}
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
	if jobWaitsUntil(d, job, job.NextRunBy()) {
		return
	}
	setTrouble(job, state.JobOverran, job.NextRunBy())
	job.AlarmID = cmp.Or(job.AlarmID, job.Runner)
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
		endBadRun(job, state.JobRun{ID: former.ID, EndedAt: stoppedAt.UTC(), ExitCode: exitCodeOf(former)}, trouble)
	case former != nil:
	case job.Trouble == "" && jobWaitsUntil(d, job, job.NextRunBy()):
		return
	default:
		job.StartedAt = time.Time{}
		setTrouble(job, cmp.Or(job.Trouble, state.JobMissed), d.Now)
		r.orphanJob(d, job)
	}
	if job.AlarmID == "" && !jobWaitsUntil(d, job, job.DownSince.Add(d.Workloads.Of(job.Group).AlertAfter)) {
		job.AlarmID = job.Runner
	}
}

// jobWaitsUntil reports whether a time is still ahead, and then schedules the job's review. After an outage of the
// service, the runs first get time to report.
func jobWaitsUntil(d *state.Draft, job *state.Job, at time.Time) bool {
	at = model.Later(at, d.QuietUntil)
	if at.After(d.Now) {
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

// storeJob writes a job, or deletes it if job is nil, and queues the alarms that depend on it.
func storeJob(d *state.Draft, name string, job *state.Job) {
	old := d.Jobs.Get(name)
	if old == job || old != nil && job != nil && *old == *job {
		return
	}
	d.PutJob(name, job)
	group, sub := state.SplitName(name)
	for _, changed := range []*state.Job{old, job} {
		if changed != nil && changed.AlarmID != "" {
			d.EnqueueAlarms(state.Name(group, changed.AlarmID))
		}
	}
	// The job's alarm replaces that of the subscription's orphan.
	if former := d.Peers.OrphanOwner(group, sub); former != nil && (old == nil || job == nil) {
		d.EnqueueAlarms(former.Name())
	}
}

// findJobs adds the jobs that are reported under the alarm's instance id. The peer with that id may no longer exist.
func (a *alarmBuilder) findJobs() {
	for job := range a.d.Jobs.WithAlarmID(a.Group, a.InstanceID) {
		a.raise(job.DownSince, job.Subscription)
	}
}
