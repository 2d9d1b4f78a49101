package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// RolloutReport has the verdict on one version of a group's workers, and the figures behind it.
type RolloutReport struct {
	// For placed work, only Verdict and Untested are set.
	model.Judgement

	Now time.Time
	// Versions are sorted by when they began. The last one is judged.
	Versions []VersionReport
	// LongestGap is that of the rollout which has brought that version, or has been undone to it. Without such a
	// rollout, it is the longest time for which a subscription did not run since the version began.
	LongestGap time.Duration
	// LongestOverlap is as in a state.Rollout, and 0 for shared subscriptions.
	LongestOverlap time.Duration
	// Uncertain is true if heartbeats could not arrive for a part of the rollout, so that its times may be wrong.
	Uncertain bool
	Counts    Counts
	// Steps counts the unpaused subscriptions that are steps, and Stepped those whose last success was on that version.
	Steps, Stepped int
	// WaitingFor names one thing that keeps the version from being complete, apart from other versions, or is "".
	WaitingFor string
	// Watched is true if the workers choose their own work.
	Watched bool
	// OldWorkers counts the workers of other versions that have work, could get some, or are still shutting down.
	OldWorkers int
	// Crashes counts the crashed processes in the newest rollout of the judged version, and in the hour after it.
	Crashes int
	// Number identifies the newest rollout of the judged version, or is 0.
	Number uint64
}

// JudgeRollout returns the verdict on a version of a group, or on its newest if the version is "". The cost grows with
// the group's workers and subscriptions.
func (rd *Reader) JudgeRollout(group, version string) (RolloutReport, error) {
	v := rd.view()
	if err := checkGroup(v, group); err != nil {
		return RolloutReport{}, err
	}
	now := rd.now()
	report := rd.baseReport(v, group, version, now)
	rd.addGaps(v, group, &report)
	for _, x := range v.Placements.All(group) {
		report.countStep(x, v.StepOf(x, now))
	}
	if r := v.NewestRollout(group); r != nil && r.Version == report.judged().Name {
		report.Number, report.Crashes = r.Number, v.LogOf(r).CrashCount
	}
	counts := badRunsByVersion(v, group, now.Add(-time.Hour))
	for i := range report.Versions {
		report.Versions[i].BadRuns = counts[report.Versions[i].Name]
	}
	return report, nil
}

// addGaps takes the figures from the rollout's record if there is one, so that all who show them agree.
func (rd *Reader) addGaps(v *state.State, group string, report *RolloutReport) {
	version, now := report.judged().Name, report.Now
	if r := v.NewestRollout(group); r != nil {
		isUndone := slices.Contains(r.From, version) && r.End != state.RolloutComplete
		if r.Version == version || isUndone {
			record := rd.withAllGaps(v, r, now)
			report.LongestGap, report.LongestOverlap = record.LongestGap, record.LongestOverlap
			report.Uncertain = record.Uncertain
			if isUndone && record.Afterwards != nil { // the other figures are those of the deploy
				report.LongestGap, report.LongestOverlap = record.Afterwards.LongestGap, 0
				report.Uncertain = r.Uncertain
			}
			return
		}
	}
	if report.Watched {
		handovers := deploys.HandoversSince(v, group, report.began(now), now)
		report.LongestGap = state.LongestGap(handovers.Gaps)
		if !rd.rules.Settings(v, group).Shared {
			report.LongestOverlap = handovers.LongestOverlap
		}
	}
	for _, x := range v.Placements.All(group) {
		report.LongestGap = max(report.LongestGap, longestGap(v, x, report.began(now), now))
	}
}

func (r *RolloutReport) countStep(x *state.Placement, step *state.Step) {
	if step == nil || x.Pause != nil || len(r.Versions) == 0 {
		return
	}
	r.Steps++
	if !step.SucceededAt.IsZero() && step.SucceededOn == r.Versions[len(r.Versions)-1].Name {
		r.Stepped++
	}
}

// badRunsByVersion counts a group's failed and crashed runs since a time, by version. It reads the whole history once,
// which is much faster than a lookup for each subscription.
func badRunsByVersion(v *state.State, group string, since time.Time) map[string]int {
	counts := map[string]int{}
	seen := map[model.Grant]bool{} // only the newest copy of a run applies
	for _, record := range v.Runs.Backward() {
		for i := range record.Runs {
			run := &record.Runs[i]
			if run.Group != group || !run.End.Bad() && run.End != model.RunCutOff {
				continue
			}
			series := run.Series()
			grant := model.Grant{Subscription: run.Subscription, Token: series.Token}
			if !seen[grant] && run.End.Bad() && run.EndedAt.After(since) {
				counts[run.Version] += series.Count
			}
			seen[grant] = true
		}
	}
	deploys.CountCrashedRuns(v, group, since, counts)
	return counts
}

// baseReport returns a report without the figures from the run history, which take most of the time to compute.
func (rd *Reader) baseReport(v *state.State, group, version string, now time.Time) RolloutReport {
	report := RolloutReport{
		Versions: versionReports(v, group, version, now), Counts: countsOf(v.Tally(group)),
		Watched: isWatched(v, group), Now: now,
	}
	judged := report.judged()
	for i := range report.Versions {
		if other := &report.Versions[i]; other != judged {
			report.OldWorkers += other.active
		}
	}
	switch {
	case report.Watched:
		report.Judgement = deploys.JudgeVersion(v, group, judged.Name, now, rd.lastHeardFunc(now))
		report.WaitingFor = deploys.WhyNotComplete(v, group, judged.Name, now, rd.lastHeardFunc(now))
	case len(judged.Failing) > 0:
		report.Verdict = model.VerdictFailing
	case report.hasReplacedAll(v, group) && isSettled(v, group, judged, rd.lastHeardFunc(now)):
		report.Verdict = model.VerdictComplete
	case deploys.IsAtRest(v, group):
		report.Judgement = judgeAtRest(v, group, judged.Name)
	default:
		report.Verdict = model.VerdictProgressing
		if r := v.Rollouts.Current(group); r != nil && r.Version == judged.Name {
			report.WaitingFor = describeLasting(v, r, now)
		}
	}
	return report
}

// judgeAtRest returns the verdict on a version of placed work that has scaled to zero. A group's first version has no
// rollout, so its last run must have ended in order.
func judgeAtRest(v *state.State, group, version string) model.Judgement {
	run, r := v.Runs.Last(group), v.Rollouts.Newest(group)
	hasRollout := r != nil && r.Version == version
	hasRun := run != nil && run.Version == version
	if hasRollout && r.End == state.RolloutComplete || !hasRollout && hasRun && !run.End.Bad() {
		return model.Judgement{Verdict: model.VerdictComplete}
	}
	return model.Judgement{Verdict: model.VerdictProgressing, Untested: !hasRollout && !hasRun}
}

// judged returns the version that the verdict is about, or an empty one if there is none.
func (r *RolloutReport) judged() *VersionReport {
	if len(r.Versions) == 0 {
		return &VersionReport{}
	}
	return &r.Versions[len(r.Versions)-1]
}

// began returns when the judged version began, or now if it has not.
func (r *RolloutReport) began(now time.Time) time.Time { return cmp.Or(r.judged().Began, now) }

// hasReplacedAll reports whether only the judged version has work, or can get any. Cordoned workers may stand by.
func (r *RolloutReport) hasReplacedAll(v *state.State, group string) bool {
	judged := r.judged()
	current := v.Rollouts.Current(group)
	switch {
	case judged.Workers == 0, v.Peers.CountWithStatus(group, model.StatusDraining) > 0:
		return false
	case r.Counts.Served == 0 && r.Counts.Missing > 0:
		return false
	case current != nil && current.Version == judged.Name && !current.Unlabelled():
		return false
	}
	return r.OldWorkers == 0
}

// isSettled reports whether every subscription either works and has no failures on the judged version, or need not
// work.
func isSettled(v *state.State, group string, judged *VersionReport, heard func(*state.Peer) time.Time) bool {
	if r := v.Rollouts.Current(group); r != nil && r.Version == judged.Name && !r.Unlabelled() {
		return false // the rules decide when a rollout is complete
	}
	newest := cmp.Or(v.Rollouts.Newest(group), &state.Rollout{})
	mustLast := v.Workloads.Of(group).StableFor
	if newest.End == state.RolloutComplete && newest.Version == judged.Name && !judged.Began.After(newest.EndedAt) {
		mustLast = min(mustLast, failures.MinHealthyRun) // the version has lasted, and members keep coming
	}
	for _, x := range v.Placements.All(group) {
		marked := x.VersionFailures != nil && x.VersionFailures.Version == judged.Name
		owner := v.Peers.LookUp(group, x.Owner.ID)
		works := x.IsWorking() && x.Preparation == nil && !x.Failing() && !marked &&
			owner != nil && !heard(owner).Before(placement.WorkedAt(v, x, mustLast))
		downBefore := !x.Owned() && x.IsUnserved() && x.Streak == 0 && x.DownSince.Before(judged.Began)
		if !works && !downBefore && !placement.IsExcused(v, x, newest) {
			return false
		}
	}
	return true
}

// longestGap returns the longest time for which a subscription did not run, among the gaps that are open or ended after
// since. A bad run that was too short to prove anything does not end a gap.
func longestGap(v *state.State, x *state.Placement, since, now time.Time) (longest time.Duration) {
	var resumed time.Time
	if !x.DownSince.IsZero() {
		longest = now.Sub(x.DownSince)
	} else if x.Phase == model.PhaseServing {
		resumed = x.CurrentRun().ReadyAt
	}
	if resumed.Before(since) {
		return longest
	}
	for run := range v.Runs.Newest(x.Group, x.Subscription) {
		if !run.Worked() {
			continue
		}
		if gap := resumed.Sub(run.EndedAt); run.LeavesGap() && !v.Workloads.Of(x.Group).IsRest(gap) {
			longest = max(longest, gap)
		}
		if run.ReadyAt.Before(since) {
			break
		}
		resumed = run.ReadyAt
	}
	return longest
}
