package deploys

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// This file alone judges a rollout of workers that choose their own work. The record, the API, the dashboard, the
// group's health and the messages all use its result. The first row that applies wins:
//
//	when                                                                     verdict      outlook
//	-----------------------------------------------------------------------  -----------  -----------
//	its version was in a crash loop, and no later worker has lasted          failing      the same
//	its messages fail, or it takes no work: see work.go                      failing      the same
//	all work has lasted on its version, although idle old workers may stay   complete
//	its version has no worker, and no crashed one is expected back           progressing  undone
//	its version has yet to recover from a crash                              progressing  crashing
//	its messages fail, but are not judged yet                                progressing  troubled
//	its group has an alarm                                                   progressing  troubled
//	nothing has moved or crashed for two minutes                             progressing  on hold
//	otherwise                                                                progressing  well

const (
	// OnHoldAfter is how long a rollout must have made no progress to count as on hold.
	OnHoldAfter = 2 * time.Minute
	// sampledOfVersion limits the search among the workers of one version.
	sampledOfVersion = 5
	// parkedAfter is how long a rollout must be on hold before it leaves the overview and the page's headline.
	parkedAfter = time.Hour
)

// JudgeRollout returns the verdict on a stored rollout. It is never "complete" for a current rollout, because the rules
// end a rollout as soon as it completes.
func JudgeRollout(s *state.State, r *state.Rollout, now time.Time) model.Judgement {
	return newRolloutJudge(s, r, s.LogOf(r), now).verdict()
}

// JudgeVersion returns the verdict on a version's current rollout, or on its last one if the version no longer runs.
// Otherwise it judges the workers as they are now, so that the same version can be deployed again. heard returns when a
// worker's newest heartbeat arrived.
func JudgeVersion(
	s *state.State, group, version string, now time.Time, heard func(*state.Peer) time.Time,
) model.Judgement {
	unrecorded := &state.Rollout{Group: group, NewVersion: failures.NewVersion{Version: version}}
	j := newRolloutJudge(s, unrecorded, state.RolloutLog{}, now)
	j.heard = heard
	if r := s.WatchedRollouts.Newest(group); r != nil && r.Version == version {
		if r.End == "" || !j.hasWorkers() && (r.End != state.RolloutComplete || IsAtRest(s, group)) {
			return JudgeRollout(s, r, now)
		}
	}
	return j.verdict()
}

// IsAtRest reports whether a group has no worker, and should have none now.
func IsAtRest(s *state.State, group string) bool {
	active := s.Peers.CountWithStatus(group, model.StatusHealthy) + s.Peers.CountWithStatus(group, model.StatusDraining)
	return s.MayRest(group) && active == 0 && s.Tally(group).Missing() == 0 && !notify.HasAlarm(s, group)
}

// rolloutJudge has the facts from which a rollout's verdict is computed. Its Number is 0 if the version has no stored
// rollout.
type rolloutJudge struct {
	*state.Rollout

	s   *state.State
	now time.Time
	// heard returns when a worker's newest heartbeat arrived. If it is nil, the verdict cannot be "complete".
	heard func(*state.Peer) time.Time
	// streak is the most severe crash streak on the new version since the rollout began, or nil.
	streak *state.CrashStreak
	// crashedAt is the version's last crash, and failedStartAt the last one of a short-lived process.
	crashedAt, failedStartAt time.Time
	// runsAgain is true if the version has just started work after having had no worker, as a job does.
	runsAgain bool
}

func newRolloutJudge(s *state.State, r *state.Rollout, log state.RolloutLog, now time.Time) *rolloutJudge {
	j := &rolloutJudge{Rollout: r, s: s, now: now, streak: s.Crashes.WorstOnVersion(r.Group, r.Version)}
	if j.streak != nil && j.streak.Last.EndedAt.Before(r.BeganAt) {
		j.streak = nil
	}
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
		Active: still < max(OnHoldAfter, j.stableFor()) || leaving > 0,
	}
	is := func(outlook model.Outlook, phrase, detail string) {
		result.Outlook = outlook
		result.Phrase = phrase
		result.Detail = detail
	}
	crashes := func() string {
		result.CountsCrashes = true
		return j.streak.Sentence()
	}
	failing, missing := findFailingMessages(j.Rollout), describeMissing(j.s, j.Group)
	switch {
	case j.streak.IsLoopOfVersion():
		result.Verdict = model.VerdictFailing
		is(model.OutlookFailing, "is failing", crashes()+j.describeDoubt())
	case !j.FailingSince.IsZero():
		result.Verdict = model.VerdictFailing
		is(model.OutlookFailing, "is failing", DescribeFault(j.Rollout)+j.describeDoubt())
	case j.isComplete():
		result.Verdict = model.VerdictComplete
		is(model.NoOutlook, "is complete", "")
	case j.Number == 0 && IsAtRest(j.s, j.Group):
		result.Untested = true
		is(model.OutlookUndone, "has not run yet", "the group is at rest")
	case !j.hasWorkers() && (!j.streak.IsOpen() || j.isRolledBack()):
		is(model.OutlookUndone, "has no worker", "")
	case j.streak != nil && j.s.Jobs.Of(j.Group, j.streak.Subscription) != nil:
		is(model.OutlookCrashing, "has had a failed run, and no later run has succeeded", crashes())
	case j.streak != nil:
		is(model.OutlookCrashing, "is not stable yet", crashes()+j.describeDoubt())
	case j.now.Sub(j.crashedAt) < state.SteadyAfter:
		is(model.OutlookCrashing, "has had a crash within the last minute", j.describeProgress())
	case j.Number == 0:
		is(model.OutlookWell, "is not complete yet", j.describeProgress())
	case failing != "":
		is(model.OutlookTroubled, "has failing messages", "waiting for "+failing)
	case notify.HasAlarm(j.s, j.Group):
		is(model.OutlookTroubled, "goes on, but the group needs attention", j.describeProgress())
	case !result.Active:
		is(model.OutlookOnHold, "is on hold", j.describeProgress())
		result.Parked = still >= parkedAfter
	case missing != "":
		is(model.OutlookWell, "goes on, but "+missing, j.describeWorkers())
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
	if r.End == state.RolloutFailing && r.RolledBack {
		phrase = "failed, and was rolled back"
	}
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

// allWorkRuns reports whether every subscription has an ordinary worker.
func (j *rolloutJudge) allWorkRuns() bool {
	return j.s.Tally(j.Group).Missing() == 0 && j.s.Peers.AnyReplacement(j.Group) == nil
}

func (j *rolloutJudge) stableFor() time.Duration { return j.s.Workloads.Of(j.Group).StableFor }

// isRolledBack reports whether other versions have taken over all work for good. A worker that has failed may only be
// waiting for its restart. So after a failure, that takes a worker that has begun during the rollout and has had the
// work for a minute, or the longest wait for a restart. A shorter stable_for counts too, because the rollback's own
// gate passes then.
func (j *rolloutJudge) isRolledBack() bool {
	if !j.isWithdrawn() {
		return false
	}
	if !j.streak.IsOpen() && j.crashedAt.IsZero() && j.FailingSince.IsZero() {
		return true
	}
	successor := j.s.Peers.OtherAtWork(j.Group, j.Version, j.BeganAt)
	return successor != nil && j.now.Sub(successor.WorksSince()) >= min(state.SteadyAfter, j.stableFor()) ||
		!j.LostAt.IsZero() && j.now.Sub(j.LostAt) >= peers.LongestPause
}

// isWithdrawn reports whether the version has no worker, and others do all the work.
func (j *rolloutJudge) isWithdrawn() bool {
	return !j.hasWorkers() && j.allWorkRuns() && j.s.Peers.OtherAtWork(j.Group, j.Version, time.Time{}) != nil
}

// describeDoubt returns an addition to the verdict while a rollback looks like the delay of a restart, or "".
func (j *rolloutJudge) describeDoubt() string {
	if j.Number == 0 || !j.isWithdrawn() {
		return ""
	}
	return "; it has no worker now, so it was either rolled back or is waiting for a restart"
}

func (j *rolloutJudge) describeRollback() string {
	successor := j.s.Peers.OtherAtWork(j.Group, j.Version, time.Time{}).Version()
	return j.Version + " no longer runs, and " + cmp.Or(successor, "another version") + " has its work"
}

// hasRecovered reports whether the version has lasted since its last crash. Workers from before that prove nothing,
// because the fault may lie in the work of one.
func (j *rolloutJudge) hasRecovered() bool {
	switch j.Fault {
	case state.FaultMessages:
		return j.HasSucceeded
	case state.FaultNoWork:
		return j.Moves > 0
	}
	later := slices.Concat(j.s.Peers.OldestWatched(j.Group, j.Version, true, j.crashedAt, sampledOfVersion),
		j.s.Peers.OldestWatched(j.Group, j.Version, false, j.crashedAt, sampledOfVersion))
	hasLasted := func(p *state.Peer) bool { return j.heard(p).Sub(p.WorksSince()) >= j.stableFor() }
	return !j.streak.IsLoop() && (slices.ContainsFunc(later, hasLasted) || j.hasEndedInOrder())
}

// hasEndedInOrder reports whether the newest run of a group that may rest was one of this version that ended in order.
// Such a run need not last.
func (j *rolloutJudge) hasEndedInOrder() bool {
	if !j.s.MayRest(j.Group) || j.hasWorkers() && j.s.Jobs.CountIn(j.Group) == 0 {
		return false
	}
	for _, set := range j.s.WatchedRuns.Newest(j.Group) {
		return set.Version == j.Version && set.End == model.RunDrained &&
			!set.EndedAt.Before(model.Later(j.BeganAt, j.crashedAt))
	}
	return false
}

// isComplete reports whether all work runs stably on the new version. It waits a little after the last old worker has
// left, because its successor may not have started yet. A job that does not say that it is one never runs for long, so
// its second run without a crash counts instead.
func (j *rolloutJudge) isComplete() bool {
	if j.heard == nil || !j.FailingSince.IsZero() || j.streak.IsLoop() ||
		j.s.Peers.OtherAtWork(j.Group, j.Version, time.Time{}) != nil {
		return false
	}
	if j.allWorkRuns() && findTrouble(j.s, j.Group, j.Version) == "" &&
		(j.hasEndedInOrder() || j.runsAgain && j.crashedAt.IsZero() && !j.s.MayRest(j.Group)) {
		return true
	}
	return j.hasWorkers() && j.now.Sub(cmp.Or(j.ReplacedAt, j.BeganAt)) >= min(failures.MinHealthyRun, j.stableFor()) &&
		j.now.Sub(j.failedStartAt) >= state.SteadyAfter && WhyNotComplete(j.s, j.Group, j.Version, j.now, j.heard) == ""
}

func (j *rolloutJudge) describeWorkers() string {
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
	return text
}

func (j *rolloutJudge) describeProgress() string {
	text := j.describeWorkers()
	hasOthers := j.s.Peers.OtherAtWork(j.Group, j.Version, time.Time{}) != nil
	switch missing := j.s.Tally(j.Group).Missing(); {
	case missing == 1:
		return text + ", and 1 subscription without a worker"
	case missing > 1:
		return text + ", and " + spelling.WithCommas(missing) + " subscriptions without a worker"
	case hasOthers && j.now.Sub(j.MovedAt) >= OnHoldAfter:
		return text + "; waiting for the other versions to give up their work"
	case hasOthers:
		return text
	}
	if waitsFor := findObstacle(j.s, j.Group, j.Version, j.now); waitsFor != "" {
		return text + "; waiting for " + waitsFor
	}
	return text
}
