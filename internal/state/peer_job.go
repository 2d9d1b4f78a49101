package state

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Job is work whose processes run to their end, and must do so again within a period. It outlives their records. Its
// rules are in rules/peers/job.go.
type Job struct {
	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	// Within is how soon a run must follow a success, and how long a run may take.
	Within time.Duration `json:"within_ns"`
	// Declared is true if Within is from the workload's jobs.
	Declared bool `json:"declared,omitempty"`
	// InHeartbeats is true if the runs give the period from their start, and not only at their end.
	InHeartbeats bool `json:"in_heartbeats,omitempty"`
	// Runner is the instance id of the oldest run that is going, or else of the one that the job's state is about.
	Runner string `json:"runner"`
	// StartedAt is when the oldest run that is going began, or zero if none is.
	StartedAt time.Time `json:"started_at,omitzero"`
	// Runs has the last runs that have ended, the oldest first.
	Runs []JobRun `json:"runs,omitempty"`
	// SucceededAt is the latest end of a successful run, and SuccessBeganAt the latest beginning of one.
	SucceededAt    time.Time `json:"succeeded_at,omitzero"`
	SuccessBeganAt time.Time `json:"success_began_at,omitzero"`
	// WatchedSince is when the job became known, or its trouble was last dismissed.
	WatchedSince time.Time `json:"dismissed_at,omitzero"`
	// DismissReason is what the operator has given for the last dismissal.
	DismissReason string `json:"dismiss_reason,omitempty"`
	// Trouble is what is wrong, and DownSince is since when anything has been.
	Trouble   JobTrouble `json:"trouble,omitempty"`
	DownSince time.Time  `json:"down_since,omitzero"`
	// Due is when the job must be evaluated again even if nothing else changes, or zero.
	Due time.Time `json:"due,omitzero"`
	// FormerLast is from store format 8, and is nil once the record is loaded.
	FormerLast *JobRun `json:"last,omitempty"`
}

// JobTrouble is what is wrong with a job, or "".
type JobTrouble string

// The troubles. JobFailed stands for any result but a success.
const (
	JobFailed  JobTrouble = "failed"
	JobMissed  JobTrouble = "missed"
	JobOverran JobTrouble = "overran"
)

// Name returns the key of the record in its table.
func (j *Job) Name() string { return Name(j.Group, j.Subscription) }

// IsRunning reports whether a run is going. The receiver may be nil.
func (j *Job) IsRunning() bool { return j != nil && !j.StartedAt.IsZero() }

// IsIdle reports whether the job has no trouble, and waits for its next run. The receiver may be nil.
func (j *Job) IsIdle() bool { return j != nil && !j.IsRunning() && j.Trouble == "" }

// IdleSince returns when the job's period last began.
func (j *Job) IdleSince() time.Time { return model.Later(j.SucceededAt, j.WatchedSince) }

// NextRunBy returns by when a run must have begun, or should have.
func (j *Job) NextRunBy() time.Time { return j.IdleSince().Add(j.Within) }

// EndBy returns by when the run that is going must have ended.
func (j *Job) EndBy() time.Time { return model.Later(j.StartedAt, j.WatchedSince).Add(j.Within) }

// Last returns the run that has ended last, or the zero value.
func (j *Job) Last() JobRun {
	if len(j.Runs) == 0 {
		return JobRun{}
	}
	return j.Runs[len(j.Runs)-1]
}

// OpenFailures returns the bad runs that neither a success nor a dismissal has ended, the oldest first.
func (j *Job) OpenFailures() []JobRun {
	return slices.DeleteFunc(slices.Clone(j.Runs), func(run JobRun) bool {
		return run.Result == JobRunSucceeded || run.Dismissed || !run.StoppedAt.After(j.SuccessBeganAt)
	})
}

// StoppedSince is like DownSince, but counts from a bad run's last sign, and not from when its result became known.
func (j *Job) StoppedSince() time.Time {
	if failures := j.OpenFailures(); len(failures) > 0 {
		return model.Earlier(j.DownSince, cmp.Or(failures[0].StoppedAt, j.DownSince))
	}
	return j.DownSince
}

// Jobs is the table of jobs, keyed by group and subscription.
type Jobs struct {
	Table[*Job]

	all, byDue, byTrouble table.Index
	idleRuns              table.Tally
}

func newJobs() Jobs {
	t := Jobs{Table: newTable[Job](extensionPrefix+"job", timesMove)}
	t.all = addIndex(&t.Table, func(_ *Job, keys *table.Keys) { keys.Add() })
	t.byDue = addIndex(&t.Table, func(j *Job, keys *table.Keys) {
		if !j.Due.IsZero() {
			keys.Add(timeKey(j.Due))
		}
	})
	t.byTrouble = addIndex(&t.Table, func(j *Job, keys *table.Keys) { keys.Add(flags(j.Trouble != "")) })
	t.idleRuns = addTally(&t.Table, func(j *Job, keys *table.Keys) {
		if last := j.Last(); j.IsIdle() && last.ID != "" {
			keys.Count(1, j.Group, last.ID, timeKey(last.EndedAt))
		}
	})
	afterWrite(&t.Table, func(s *State, _ string, old, j *Job) {
		s.indexRows(cmp.Or(j, old).Group, cmp.Or(j, old).Subscription)
		s.indexGroup(cmp.Or(j, old).Group)
	})
	return t
}

// Of returns a subscription's job, or nil.
func (t *Jobs) Of(group, sub string) *Job {
	if t.Len() == 0 {
		return nil
	}
	return t.Get(Name(group, sub))
}

// In lists the jobs of a group ("" for all), sorted by name.
func (t *Jobs) In(group string) List[*Job] { return listOf(t.Span(t.all).InGroup(group), t.ReadName) }

// WithTrouble is like In for the jobs that have trouble, or for those that have none.
func (t *Jobs) WithTrouble(group string, has bool) List[*Job] {
	return listOf(t.Span(t.byTrouble, flags(has)).InGroup(group), t.ReadName)
}

// CountIn counts the subscriptions of a group's jobs.
func (t *Jobs) CountIn(group string) int {
	if t.Len() == 0 {
		return 0
	}
	return t.In(group).Len
}

// idleIn counts a group's idle jobs. The subscriptions of one run count once.
func (t *Jobs) idleIn(group string) int { return t.CountedKeys(t.idleRuns).InGroup(group).Count() }

// Due yields the jobs whose Due time has passed.
func (t *Jobs) Due(now time.Time) iter.Seq[*Job] { return due(&t.Table, t.byDue, now) }

// PutJob writes a job's record; nil removes it.
func (d *Draft) PutJob(name string, j *Job) {
	old := d.Jobs.Get(name)
	put(d, &d.Jobs.Table, name, j)
	group, sub := SplitName(name)
	d.enqueueStaffing(group)
	if old == nil || j == nil || d.Crashes.Get(name) != nil { // a conflict or a streak may be over
		d.EnqueuePeer(Name(group, ""), []string{sub})
	}
	if d.Placements.Get(name) != nil {
		d.EnqueuePlacement(name)
	}
}

// JobNews is a queue element for the jobs of some subscriptions.
type JobNews struct {
	Group         string
	Subscriptions []string
	// Run is a record of one of their runs, or nil. The table may have a later process under its id by now.
	Run *Peer
	// Result is how that run has ended, or nil if it is going.
	Result *JobRun
}

// EnqueueJobNews queues news for some jobs.
func (d *Draft) EnqueueJobNews(news JobNews) {
	if len(news.Subscriptions) > 0 {
		d.jobNews = append(d.jobNews, news)
	}
}

// JobNews pops and yields the queued news in its order, for one subscription at a time.
func (d *Draft) JobNews() iter.Seq2[string, JobNews] {
	return func(yield func(string, JobNews) bool) {
		for len(d.jobNews) > 0 {
			news := d.jobNews[0]
			d.jobNews[0].Subscriptions = news.Subscriptions[1:]
			if len(news.Subscriptions) == 1 {
				d.jobNews = d.jobNews[1:]
			}
			if !yield(news.Subscriptions[0], news) {
				return
			}
		}
	}
}

// JobsAmong returns those of the subscriptions that have a job.
func (s *State) JobsAmong(group string, subs ...string) []string {
	if s.Jobs.CountIn(group) == 0 {
		return nil
	}
	return slices.DeleteFunc(distinct(subs), func(sub string) bool { return s.Jobs.Of(group, sub) == nil })
}

// enqueueKnownJobs queues those of the subscriptions that have a job.
func (d *Draft) enqueueKnownJobs(group string, subs ...string) {
	d.EnqueueJobNews(JobNews{Group: group, Subscriptions: d.JobsAmong(group, subs...)})
}

// enqueueJobsIn queues the jobs that a group has or declares.
func (d *Draft) enqueueJobsIn(group string) {
	subs := d.Workloads.Of(group).JobNames()
	for _, j := range d.Jobs.All(group) {
		subs = append(subs, j.Subscription)
	}
	d.EnqueueJobNews(JobNews{Group: group, Subscriptions: subs})
}

// enqueueAllJobs queues every job, after what the records of its runs say.
func (d *Draft) enqueueAllJobs() {
	for _, p := range d.Peers.All() {
		if p.IsJobRun() {
			subs := d.JobsAmong(p.Group, p.Serves...) // the others have been retired
			d.EnqueueJobNews(JobNews{Group: p.Group, Subscriptions: subs, Run: p, Result: p.JobResult()})
		}
	}
	for group := range d.Groups().From("") {
		d.enqueueJobsIn(group)
	}
	for group, w := range d.Workloads.All() {
		if len(w.Jobs) > 0 && !d.HasGroup(group) {
			d.enqueueJobsIn(group)
		}
	}
}
