package state

import (
	"cmp"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Job is a watched subscription whose workers run to their end, and say when the next run is due. It outlives their
// records. The table of its transitions is in rules/peers/job.go.
type Job struct {
	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	// Within is how soon a run must follow a success, and how long a run may take.
	Within time.Duration `json:"within_ns"`
	// InHeartbeats is true if the runs say that from their start, and not only at their end.
	InHeartbeats bool `json:"in_heartbeats,omitempty"`
	// Runner is the instance id of the newest run, which may still be going.
	Runner string `json:"runner"`
	// StartedAt is when the first run after Last began, or zero if none has.
	StartedAt time.Time `json:"started_at,omitzero"`
	// Last is the newest run that has ended.
	Last        JobRun    `json:"last,omitzero"`
	SucceededAt time.Time `json:"succeeded_at,omitzero"`
	// DismissedAt is when an operator last dismissed the trouble of a declared job, or zero.
	DismissedAt time.Time `json:"dismissed_at,omitzero"`
	// Trouble is what has gone wrong most recently since SucceededAt, and DownSince is when anything first did.
	Trouble   JobTrouble `json:"trouble,omitempty"`
	DownSince time.Time  `json:"down_since,omitzero"`
	// Due is when the job must be evaluated again even if nothing else changes, or zero.
	Due time.Time `json:"due,omitzero"`
}

// JobTrouble is what is wrong with a job, or "".
type JobTrouble string

// The troubles. A lost run has ended without saying how.
const (
	JobFailed  JobTrouble = "failed"
	JobLost    JobTrouble = "lost"
	JobMissed  JobTrouble = "missed"
	JobOverran JobTrouble = "overran"
)

// JobRun is a run of a job that has ended.
type JobRun struct {
	ID      string    `json:"id"`
	EndedAt time.Time `json:"ended_at"`
	// ExitCode is that of a failed run, or 0 if it is not known.
	ExitCode int `json:"exit_code,omitempty"`
	// Version is that of a failed run, or "".
	Version string `json:"version,omitempty"`
}

// JobEnd is what the last notification of a job's run has said.
type JobEnd struct {
	At     time.Time     `json:"at"`
	Within time.Duration `json:"within_ns"`
	Failed bool          `json:"failed,omitempty"`
}

// JobEnd returns how a peer's run of a job has ended, or nil. The receiver may be nil.
func (p *Peer) JobEnd() *JobEnd {
	if !p.IsWatched() || p.Drain == nil {
		return nil
	}
	return p.Drain.Job
}

// HasFinishedJob reports whether the peer is a job's run that has ended in order, and so leaves no orphans.
func (p *Peer) HasFinishedJob() bool { return p.JobEnd() != nil && !p.JobEnd().Failed }

// IsJobRun reports whether the peer has said that it is a run of a job. The receiver may be nil.
func (p *Peer) IsJobRun() bool { return p.IsWatched() && (p.NextRunWithin > 0 || p.JobEnd() != nil) }

// Name returns the key of the record in its table.
func (j *Job) Name() string { return Name(j.Group, j.Subscription) }

// IsIdle reports whether the job's last run has succeeded or been dismissed, and the next is not overdue. The
// receiver may be nil.
func (j *Job) IsIdle() bool { return j != nil && j.StartedAt.IsZero() && j.Trouble == "" }

// IdleSince returns when the job last became idle.
func (j *Job) IdleSince() time.Time { return model.Later(j.SucceededAt, j.DismissedAt) }

// DueAfterRest returns when the job's last idle time ends.
func (j *Job) DueAfterRest() time.Time { return j.IdleSince().Add(j.Within) }

// NextRunBy returns when the next run must have begun.
func (j *Job) NextRunBy() time.Time { return cmp.Or(j.StartedAt, j.IdleSince()).Add(j.Within) }

// Jobs is the table of jobs, keyed by group and subscription.
type Jobs struct {
	Table[*Job]

	all, byDue table.Index
	idleRuns   table.Tally
}

func newJobs() Jobs {
	t := Jobs{Table: newTable[Job](extensionPrefix+"job", timesMove)}
	t.all = addIndex(&t.Table, func(_ *Job, keys *table.Keys) { keys.Add() })
	t.byDue = addIndex(&t.Table, func(j *Job, keys *table.Keys) {
		if !j.Due.IsZero() {
			keys.Add(timeKey(j.Due))
		}
	})
	t.idleRuns = addTally(&t.Table, func(j *Job, keys *table.Keys) {
		if j.IsIdle() {
			keys.Count(1, j.Group, j.Last.ID, timeKey(j.Last.EndedAt))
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
	put(d, &d.Jobs.Table, name, j)
	d.enqueueStaffing(GroupOf(name))
	if d.Placements.Get(name) != nil {
		d.EnqueuePlacement(name)
	}
}

// EnqueueJobs queues subscriptions about which a peer has said that they are a job's, or how their run has ended.
func (d *Draft) EnqueueJobs(p *Peer, subs []string) {
	for _, sub := range subs {
		d.dirtyJobs.Insert(Name(p.Group, sub, p.ID))
	}
}

// enqueueKnownJobs queues those of the subscriptions that have a job.
func (d *Draft) enqueueKnownJobs(group string, subs ...string) {
	for _, sub := range subs {
		if d.Jobs.Of(group, sub) != nil {
			d.dirtyJobs.Insert(Name(group, sub, ""))
		}
	}
}

// enqueueJobsIn queues the jobs of one group, or of all, with their newest runs.
func (d *Draft) enqueueJobsIn(group ...string) {
	for _, j := range d.Jobs.All(group...) {
		d.dirtyJobs.Insert(Name(j.Group, j.Subscription, j.Runner))
	}
}

// DirtyJobs pops and yields a group, a subscription and the id of one of its runs or "", joined into a name.
func (d *Draft) DirtyJobs() iter.Seq[string] { return popAll(&d.dirtyJobs) }

// EnqueueDismissedJob queues a subscription's job, whose orphan has been dismissed, if it has one.
func (d *Draft) EnqueueDismissedJob(group, sub string) {
	if d.Jobs.Of(group, sub) != nil {
		d.dismissedJobs.Insert(Name(group, sub))
	}
}

// DismissedJobs pops and yields the names of the jobs whose orphans have been dismissed.
func (d *Draft) DismissedJobs() iter.Seq[string] { return popAll(&d.dismissedJobs) }
