package peers

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// This file alone judges a rollout of workers that choose their own work. The record, the API, the dashboard, the
// group's health and the messages all use its result. The first row that applies wins:
//
//	when                                                                     verdict      outlook
//	-----------------------------------------------------------------------  -----------  -----------
//	it was failing, and old workers have taken its work back                 failing      rolled back
//	its version is in a crash loop                                           failing      the same
//	its version has no worker, and no crashed one is expected back           progressing  undone
//	all work has lasted on its version, although idle old workers may stay   complete
//	its version has yet to recover from a crash                              progressing  crashing
//	its group has an alarm                                                   progressing  troubled
//	nothing has moved or crashed for two minutes                             progressing  on hold
//	otherwise                                                                progressing  well

const (
	// OnHoldAfter is how long a rollout must have made no progress to count as on hold.
	OnHoldAfter = 2 * time.Minute
	// parkedAfter is how long a rollout must be on hold before it leaves the overview and the page's headline.
	parkedAfter = time.Hour
)

// JudgeRollout returns the verdict on a stored rollout. It is never "complete" for a current rollout, because the rules
// end a rollout as soon as it completes.
func JudgeRollout(s *state.State, r *state.Rollout, now time.Time) model.Judgement {
	return newRolloutJudge(s, r, s.LogOf(r), now).verdict()
}

// JudgeVersion returns the verdict on a version's current rollout. If there is none, it judges the workers as they are
// now, so that the same version can be deployed again. heard returns when a worker's newest heartbeat arrived.
func JudgeVersion(
	s *state.State, group, version string, now time.Time, heard func(*state.Peer) time.Time,
) model.Judgement {
	if r := s.WatchedRollouts.Current(group); r != nil && r.Version == version {
		return JudgeRollout(s, r, now)
	}
	unrecorded := &state.Rollout{Group: group, NewVersion: failures.NewVersion{Version: version}}
	j := newRolloutJudge(s, unrecorded, state.RolloutLog{}, now)
	j.heard = heard
	return j.verdict()
}

// rolloutJudge has the facts from which a rollout's verdict is computed. Its Number is 0 if the version has no stored
// rollout.
type rolloutJudge struct {
	*state.Rollout

	s   *state.State
	now time.Time
	// heard returns when a worker's newest heartbeat arrived. If it is nil, the verdict cannot be "complete".
	heard func(*state.Peer) time.Time
	// streak is the most severe crash streak on the new version, or nil.
	streak *state.CrashStreak
	// crashedAt is the version's last crash, and failedStartAt the last one of a short-lived process.
	crashedAt, failedStartAt time.Time
	// runsAgain is true if the version has just started work after having had no worker, as a job does.
	runsAgain bool
}

func newRolloutJudge(s *state.State, r *state.Rollout, log state.RolloutLog, now time.Time) *rolloutJudge {
	j := &rolloutJudge{Rollout: r, s: s, now: now, streak: s.Crashes.WorstOnVersion(r.Group, r.Version)}
	for _, crash := range log.Crashes {
		j.crashedAt = model.Later(j.crashedAt, crash.EndedAt)
		if crash.EndedAt.Sub(crash.BeganAt) < state.SteadyAfter {
			j.failedStartAt = model.Later(j.failedStartAt, crash.EndedAt)
		}
	}
	return j
}

func (j *rolloutJudge) verdict() model.Judgement {
	if j.End != "" {
		return JudgeEnded(j.Rollout)
	}
	still := j.now.Sub(model.Later(j.MovedAt, j.crashedAt))
	leaving := j.s.Peers.CountWithStatus(j.Group, model.StatusDraining) + j.s.Peers.Overdue(j.Group)
	result := model.Judgement{
		Verdict: model.VerdictProgressing, Subject: SubjectOf(j.Rollout),
		Active: still < OnHoldAfter || leaving > 0,
	}
	is := func(outlook model.Outlook, phrase, detail string) {
		result.Outlook = outlook
		result.Phrase = phrase
		result.Detail = detail
	}
	switch hasFailed := j.streak.IsLoop() || !j.FailingSince.IsZero(); {
	case hasFailed && j.isRolledBack():
		result.Verdict = model.VerdictFailing
		is(model.OutlookRolledBack, "failed, and has been rolled back", "")
	case j.streak.IsLoop():
		result.Verdict = model.VerdictFailing
		is(model.OutlookFailing, "is failing", j.streak.Sentence())
	case !j.hasWorkers() && (!j.streak.IsOpen() || j.isRolledBack()):
		is(model.OutlookUndone, "has no worker", "")
	case j.isComplete():
		result.Verdict = model.VerdictComplete
		is(model.NoOutlook, "is complete", "")
	case j.streak != nil:
		is(model.OutlookCrashing, "has had a crash, and its workers have yet to run for a minute", j.streak.Sentence())
	case j.now.Sub(j.crashedAt) < state.SteadyAfter:
		is(model.OutlookCrashing, "has had a crash within the last minute", j.describeProgress())
	case j.Number == 0:
		is(model.OutlookWell, "is not complete yet", j.describeProgress())
	case notify.HasAlarm(j.s, j.Group):
		is(model.OutlookTroubled, "goes on, but the group needs attention", j.describeProgress())
	case !result.Active:
		is(model.OutlookOnHold, "is on hold", j.describeProgress())
		result.Parked = still >= parkedAfter
	default:
		is(model.OutlookWell, "is going well", j.describeProgress())
	}
	return result
}

// JudgeEnded returns the state of an ended rollout of either kind.
func JudgeEnded(r *state.Rollout) model.Judgement {
	phrase := map[state.RolloutEnd]string{
		state.RolloutComplete: "is complete", state.RolloutFailing: "failed", state.RolloutAbandoned: "was abandoned",
	}[r.End]
	return model.Judgement{Verdict: model.Verdict(r.End), Subject: SubjectOf(r), Phrase: phrase, Detail: r.Left}
}

// SubjectOf returns the name of a rollout as the subject of a sentence, such as "the rollout of v2".
func SubjectOf(r *state.Rollout) string {
	switch {
	case r.Version == "":
		return "the rollout"
	case r.Number == 0:
		return "version " + r.Version
	}
	return "the rollout of " + r.Version
}

// hasWorkers reports whether the version has any worker. Jobs count too, because a group may have nothing else.
func (j *rolloutJudge) hasWorkers() bool {
	return j.s.Peers.CountWatched(j.Group, j.Version) > 0 || j.s.Peers.CountRunsOn(j.Group, j.Version) > 0
}

// othersWork reports whether a version other than the given one has a worker that has begun to work since a time.
func othersWork(s *state.State, group, version string, since time.Time) bool {
	return slices.ContainsFunc(versionsOf(s, group), func(other string) bool {
		return other != version && s.Peers.OldestWatched(group, other, true, since, 1) != nil
	})
}

// allWorkRuns reports whether every subscription has an ordinary worker.
func (j *rolloutJudge) allWorkRuns() bool {
	return j.s.Tally(j.Group).Missing() == 0 && j.s.Peers.AnyReplacement(j.Group) == nil
}

// isRolledBack reports whether other versions have taken over all work for good. While a crashed worker may be waiting
// for its restart, that requires a worker that has begun to work since the crash.
func (j *rolloutJudge) isRolledBack() bool {
	var since time.Time
	if j.streak.IsOpen() {
		since = j.streak.Last.EndedAt
	}
	return !j.hasWorkers() && j.allWorkRuns() && othersWork(j.s, j.Group, j.Version, since)
}

// isComplete reports whether all work runs stably on the new version. It waits a little after the last old worker has
// left, because its successor may not have started yet. A job never runs for long, so its second run without a crash
// counts instead.
func (j *rolloutJudge) isComplete() bool {
	if j.heard == nil || othersWork(j.s, j.Group, j.Version, time.Time{}) {
		return false
	}
	if j.allWorkRuns() && j.runsAgain && j.crashedAt.IsZero() {
		return true
	}
	return j.now.Sub(cmp.Or(j.ReplacedAt, j.BeganAt)) >= failures.MinHealthyRun &&
		j.now.Sub(j.failedStartAt) >= state.SteadyAfter && WhyNotComplete(j.s, j.Group, j.Version, j.heard) == ""
}

func (j *rolloutJudge) describeProgress() string {
	onVersion, all := j.s.Peers.CountWatched(j.Group, j.Version), j.s.Peers.CountWatched(j.Group)
	workers := "workers"
	if all == 1 {
		workers = "worker"
	}
	text := fmt.Sprintf(
		"%s of %s %s on this version",
		spelling.WithCommas(onVersion),
		spelling.WithCommas(all),
		workers,
	)
	if p := j.s.Peers.AnyReplacement(j.Group); p != nil {
		text += ", while the replacement " + p.ID + " still has work"
	}
	switch missing := j.s.Tally(j.Group).Missing(); {
	case missing == 1:
		return text + ", and 1 subscription without a worker"
	case missing > 1:
		return text + ", and " + spelling.WithCommas(missing) + " subscriptions without a worker"
	}
	return text
}
