package peers

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A job exists from its declaration, or from the first run that sends next_run_within_seconds. Every watched worker
// that reports its name is then one of its runs. The first row that applies is its trouble:
//
//	trouble  while                                                            it needs a person
//	-------  ---------------------------------------------------------------  --------------------------------
//	overran  a run has been going for the period                              at once
//	failed   no success has begun since a bad run ended                       after alert_after, between runs*
//	missed   no run has begun within the period after the last success        after alert_after, between runs
//
//	* or during the retry, once the last success is older than the period
//
// A dismissal accepts the bad runs, and starts the period again. The record goes when an operator retires the job or
// deletes its declaration, or when an undeclared job gets a lasting worker.

// UpdateJobs evaluates the jobs that have news, or whose time has come.
func UpdateJobs(d *state.Draft) {
	for sub, news := range d.JobNews() {
		updateJob(d, news.Group, sub, &news)
		if d.Full() {
			return
		}
	}
	for job := range state.WhileRoom(d, d.Jobs.Due(d.Now)) {
		updateJob(d, job.Group, job.Subscription, &state.JobNews{})
	}
}

// DismissJob ends a job's trouble, if it has any.
func DismissJob(d *state.Draft, old *state.Job, reason string) {
	if old.Trouble == "" {
		return
	}
	job := *old
	job.WatchedSince = d.Now.UTC()
	job.DismissReason = reason
	acceptFailures(&job)
	reviewJob(d, &job)
	storeJob(d, job.Name(), &job)
}

func acceptFailures(job *state.Job) {
	job.Runs = slices.Clone(job.Runs)
	for i := range job.Runs {
		job.Runs[i].Dismissed = job.Runs[i].Result != state.JobRunSucceeded
	}
}

// RetireJob forgets a job in any state, with its declaration, and reports whether there was one.
func RetireJob(d *state.Draft, k model.SubscriptionKey) bool {
	job := d.Jobs.Of(k.Group, k.Subscription)
	if job == nil {
		return false
	}
	if w := d.Workloads.Of(k.Group); w.Jobs[k.Subscription] > 0 {
		w.Jobs = maps.Clone(w.Jobs)
		delete(w.Jobs, k.Subscription)
		if len(w.Jobs) == 0 {
			w.Jobs = nil
		}
		d.PutWorkload(k.Group, &state.Workload{Workload: w, UpdatedAt: d.Now.UTC()})
	}
	storeJob(d, job.Name(), nil)
	return true
}

func updateJob(d *state.Draft, group, sub string, news *state.JobNews) {
	name := state.Name(group, sub)
	old := d.Jobs.Get(name)
	declared := d.Workloads.Of(group).Jobs[sub]
	var job state.Job
	switch {
	case old != nil && (declared > 0 || !old.Declared):
		job = *old
	case declared > 0:
		job = state.Job{Group: group, Subscription: sub, WatchedSince: d.Now.UTC()}
	case old == nil && beginsJob(&d.State, sub, news):
		job = state.Job{Group: group, Subscription: sub, WatchedSince: news.Run.ProcessStart().UTC()}
	default:
		storeJob(d, name, nil)
		return
	}
	if news.Run != nil {
		hearOfRun(&job, news)
	}
	job.Declared = declared > 0
	job.Within = cmp.Or(declared, job.Within)
	reviewJob(d, &job)
	if job.Within == 0 || hasLastingWorker(d, &job) {
		storeJob(d, name, nil)
		return
	}
	retireOrphans(d, &job)
	storeJob(d, name, &job)
}

// beginsJob reports whether a run makes a subscription a job's. A stray run must not take it from a lasting worker.
func beginsJob(s *state.State, sub string, news *state.JobNews) bool {
	if !news.Run.IsJobRun() || news.Result != nil && news.Result.Result == state.JobRunLost {
		return false
	}
	// If the runs give their period only at their end, another one that is going looks like a lasting worker.
	return news.Run.NextRunWithin == 0 || !slices.ContainsFunc(s.Peers.Serving(news.Group, sub).First(maxNamed),
		func(p *state.Peer) bool { return !p.IsJobRun() })
}

// reviewJob sets the fields that follow from the job's runs and the time.
func reviewJob(d *state.Draft, job *state.Job) {
	paused := isPaused(&d.State, job.Group, job.Subscription)
	if paused {
		acceptFailures(job)
	}
	job.Due, job.StartedAt, job.DownSince = time.Time{}, time.Time{}, time.Time{}
	job.Trouble = ""
	job.Runner = job.Last().ID
	if failures := job.OpenFailures(); len(failures) > 0 {
		job.Trouble, job.DownSince = state.JobFailed, failures[0].EndedAt
		job.Runner = failures[len(failures)-1].ID
	}
	if p := oldestRun(&d.State, job); p != nil {
		job.Runner, job.StartedAt = p.InstanceID(), p.ProcessStart().UTC()
	}
	isLate := !job.IsRunning() || job.StartedAt.After(job.NextRunBy())
	switch {
	case paused:
	case job.IsRunning() && !jobWaitsUntil(d, job, job.EndBy()):
		job.Trouble, job.DownSince = state.JobOverran, cmp.Or(job.DownSince, job.EndBy())
	case job.Trouble == "" && isLate && !jobWaitsUntil(d, job, job.NextRunBy()):
		job.Trouble, job.DownSince = state.JobMissed, job.NextRunBy()
	}
}

// oldestRun returns the run that has been going for longest, or nil. Later runs may succeed while that one hangs.
func oldestRun(s *state.State, job *state.Job) (oldest *state.Peer) {
	stopping := []*state.Peer{
		s.Peers.LastToLeave(job.Group, job.Subscription, model.StatusDraining),
		s.Peers.LastToLeave(job.Group, job.Subscription, model.StatusTerminated),
	}
	for _, p := range slices.Concat(s.Peers.Serving(job.Group, job.Subscription).First(maxRunners), stopping) {
		if p.MayHaveRuns() && p.JobEnd() == nil && (oldest == nil || p.ProcessStart().Before(oldest.ProcessStart())) {
			oldest = p
		}
	}
	return oldest
}

// hasLastingWorker reports whether an undeclared job's subscription is placed now, or has a worker that has outlasted
// the period without calling itself a job.
func hasLastingWorker(d *state.Draft, job *state.Job) bool {
	return !job.Declared &&
		(IsOffered(&d.State, job.Group, job.Subscription) || runsByHand(&d.State, job) && !d.Now.Before(job.EndBy()))
}

// runsByHand reports whether the job's oldest run lacks the period, although the earlier runs sent it from their start.
func runsByHand(s *state.State, job *state.Job) bool {
	p := oldestRun(s, job)
	return job.InHeartbeats && p != nil && !p.IsJobRun()
}

// retireOrphans resolves the orphans from before the subscription was known to be a job's.
func retireOrphans(d *state.Draft, job *state.Job) {
	k := model.SubscriptionKey{Group: job.Group, Subscription: job.Subscription}
	isOfJob := func(o *state.Orphan) bool { return o.Subscription == job.Subscription }
	for old := PeerWithOrphan(d, k); old != nil; old = PeerWithOrphan(d, k) {
		p := *old
		resolve(d, &p, model.ResolvedRetired, "", isOfJob)
		d.PutPeer(&p)
	}
}

// JobTroubleDue returns when a job's trouble needs a person, or zero if that depends on the run that is going.
func JobTroubleDue(s *state.State, job *state.Job) time.Time {
	due := job.DownSince.Add(s.Workloads.Of(job.Group).AlertAfter)
	switch {
	case job.Trouble == "":
	case !job.IsRunning():
		return due
	case job.Trouble == state.JobOverran:
		return job.DownSince
	case job.Trouble == state.JobFailed && !runsByHand(s, job): // a retry
		return model.Later(due, job.NextRunBy())
	}
	return time.Time{}
}

// jobWaitsUntil reports whether a time is still ahead, and then schedules the job's review. After an outage of the
// service, the runs first get time to report, unless the job was in trouble before.
func jobWaitsUntil(d *state.Draft, job *state.Job, at time.Time) bool {
	if old := d.Jobs.Get(job.Name()); old == nil || old.Trouble == "" {
		at = model.Later(at, d.QuietUntil)
	}
	if at.After(d.Now) && (job.Due.IsZero() || at.Before(job.Due)) {
		job.Due = at.UTC()
	}
	return at.After(d.Now)
}

// storeJob writes a job, or deletes it if job is nil.
func storeJob(d *state.Draft, name string, job *state.Job) {
	old := d.Jobs.Get(name)
	if old != nil && job == nil && d.Crashes.Get(name) != nil { // its failed runs must not become a crash loop
		d.PutCrashStreak(name, nil)
	}
	if !reflect.DeepEqual(old, job) {
		d.PutJob(name, job)
	}
	d.EnqueueOutage(name)
}
