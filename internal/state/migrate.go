package state

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Records of earlier store formats get today's form when they are loaded, so that no rule has to know those formats.
// The store keeps the old form until the record is written again.

func (p *Peer) migrate() {
	if p.Episode != nil {
		p.Episode.deriveExpired()
	}
	if p.Drain != nil {
		p.shortenEndlessDrain()
	}
	// Up to format 5, a worker's record had no RunStarts, and those releases kept an outdated one after a rollback.
	first := p.RunStarts.First
	if isOutdated := first.Before(p.FirstSeen) || len(p.Earlier) > 0 && first.Before(p.StartedAt); isOutdated &&
		p.MayHaveRuns() && len(p.Serves) > 0 {
		p.RunStarts = RunStarts{First: model.Later(p.FirstSeen, p.StartedAt).UTC()}
	}
}

// shortenEndlessDrain gives a drain the default limit if no setting allows its length. Formats 1 and 2 had no limit.
func (p *Peer) shortenEndlessDrain() {
	const beyondAnySetting = 2 * model.MaxDrainSetting // a further notification can extend a drain
	if p.Status != model.StatusDraining || p.Drain.Deadline.Sub(p.Drain.ReceivedAt) <= beyondAnySetting {
		return
	}
	p.Drain.Deadline = p.Drain.ReceivedAt.Add(model.DefaultLimits().MaxDrain)
	if p.Episode != nil {
		p.Episode.Deadline = p.Drain.Deadline
	}
}

// Crashes is how format 5 counted a peer's restarts without a shutdown notification, since it last ran stably.
type Crashes struct {
	Count int       `json:"count"`
	Since time.Time `json:"since"`
}

// migrateCrashCounts continues the count of each peer in the streaks of its subscriptions. The new leader stores those
// when it reviews all streaks.
func (s *State) migrateCrashCounts() {
	for _, p := range s.Peers.All() {
		counted := p.Crashes
		p.Crashes = nil // no reader has the record yet
		if counted == nil || p.Gone() {
			continue
		}
		for _, sub := range p.Serves {
			if s.Crashes.Of(p.Group, sub) != nil {
				continue
			}
			setRecord(&s.Crashes.anyTable, s, Name(p.Group, sub), &CrashStreak{
				Group: p.Group, Subscription: sub, Count: counted.Count, Since: counted.Since,
				Last: Crash{
					Process: model.Process{ID: p.ID}, Version: p.Version(),
					BeganAt: counted.Since, EndedAt: p.StartedAt,
				},
			})
		}
	}
}

func (x *Placement) afterLoad() {
	x.migrateLosses()
	x.migrateRun()
	if x.Resting && x.NotBefore.IsZero() { // the sixth quarantine used to last until an operator ended it
		x.NotBefore = x.Since.Add(x.QuarantineLength())
	}
	switch {
	case x.Preparation != nil:
		x.Preparation.deriveForCordon()
	case x.Phase == model.PhaseServing: // after a rollback, format 2 dropped the preparation but kept its worker
		x.Next = ""
	}
}

// migrateLosses moves the Losses of format 2 to BadRuns. If the subscription is resting, all those crashes count as its
// streak. Later formats have the same crashes in both fields.
func (x *Placement) migrateLosses() {
	if len(x.BadRuns) == 0 {
		x.BadRuns = x.Losses
		if x.Resting {
			x.Streak = len(x.BadRuns)
		}
	}
	x.Losses = nil
}

// migrateRun describes the owner's run for format 2, which kept only the time of the phase, and no cause for a stop.
func (x *Placement) migrateRun() {
	if x.Owned() && x.Run.GrantedAt.IsZero() {
		x.Run.GrantedAt = x.Since
		if x.Phase == model.PhaseServing {
			x.Run.ReadyAt = x.Since
		}
	}
	if x.Phase == model.PhaseStopping {
		x.Run.End = cmp.Or(x.Run.End, model.RunMoved)
	}
}

// afterLoad turns the one run that format 8 remembers into the newest of Runs.
func (j *Job) afterLoad() {
	run := j.FormerLast
	j.FormerLast = nil
	if j.IdleSince().IsZero() {
		j.WatchedSince = cmp.Or(j.DownSince, j.StartedAt)
	}
	if run == nil || !run.EndedAt.After(j.Last().EndedAt) {
		return
	}
	run.BeganAt, run.StoppedAt = run.EndedAt, run.EndedAt
	j.SuccessBeganAt = j.SucceededAt
	switch {
	case run.EndedAt.Equal(j.SucceededAt):
		run.Result = JobRunSucceeded
	case j.Trouble == JobTrouble(JobRunLost):
		run.Result, j.Trouble = JobRunLost, JobFailed
	default:
		run.Result, run.Dismissed = JobRunFailed, j.Trouble == ""
	}
	j.Runs = append(j.Runs, *run)
}
