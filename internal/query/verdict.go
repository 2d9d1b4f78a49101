package query

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Verdict says whether a rollout may go on.
type Verdict string

// The verdicts.
const (
	VerdictFailing     Verdict = "failing"
	VerdictProgressing Verdict = "progressing"
	VerdictComplete    Verdict = "complete"
)

// RolloutReport judges the newest version of a group's placed workers.
type RolloutReport struct {
	Verdict Verdict
	// Versions are sorted by when they began. The last one is judged.
	Versions []VersionReport
	// LongestGap is the longest time for which a subscription did not run since that version began, open gaps included.
	LongestGap time.Duration
	Counts     Counts
}

// VersionReport describes the workers that have one value of the label "version".
type VersionReport struct {
	Name                            string
	Workers, Subscriptions, Stalled int
	// BadRuns counts those of the last hour.
	BadRuns int
	// Failing names up to 20 subscriptions that fail on the version. It is empty unless the version is failing.
	Failing []string
	// Began is when the oldest of its workers started.
	Began time.Time
	// open is true if one of its workers can get work.
	open bool
}

// JudgeRollout returns the verdict on a version of a group, or on its newest if the version is "". The cost grows with
// the group's workers and subscriptions.
func (rd *Reader) JudgeRollout(group, version string) (RolloutReport, error) {
	if _, err := rd.Workload(group); err != nil {
		return RolloutReport{}, err
	}
	v := rd.view()
	now := rd.now()
	report := judge(v, group, version, now)
	since := now
	if n := len(report.Versions); n > 0 {
		since = cmp.Or(report.Versions[n-1].Began, now)
	}
	for _, x := range v.Placements.All(group) {
		report.LongestGap = max(report.LongestGap, longestGap(v, x, since, now))
	}
	counts := badRunsByVersion(v, group, now.Add(-time.Hour))
	for i := range report.Versions {
		report.Versions[i].BadRuns = counts[report.Versions[i].Name]
	}
	return report, nil
}

// badRunsByVersion reads the whole history once, which is much faster than a lookup for each subscription.
func badRunsByVersion(v *state.State, group string, since time.Time) map[string]int {
	counts := map[string]int{}
	pardoned := map[model.Grant]bool{}
	for _, record := range v.Runs.Backward() {
		for i := range record.Runs {
			run := &record.Runs[i]
			grant := model.Grant{Subscription: run.Subscription, Token: run.Token}
			switch {
			case run.Group != group:
			case run.End == model.RunCutOff:
				pardoned[grant] = true
			case run.End.Bad() && run.EndedAt.After(since) && !pardoned[grant]:
				counts[run.Version]++
			}
		}
	}
	return counts
}

// judge returns a report without the figures from the history, which take most of the time.
func judge(v *state.State, group, version string, now time.Time) RolloutReport {
	report := RolloutReport{
		Verdict: VerdictProgressing, Versions: versionReports(v, group, version), Counts: countsOf(v, group),
	}
	n := len(report.Versions)
	switch {
	case n == 0:
	case len(report.Versions[n-1].Failing) > 0:
		report.Verdict = VerdictFailing
	case report.hasReplacedAll(v, group) && isSettled(v, group, &report.Versions[n-1], now):
		report.Verdict = VerdictComplete
	}
	return report
}

// hasReplacedAll reports whether only the judged version has work, or can get any. Cordoned workers may stand by.
func (r *RolloutReport) hasReplacedAll(v *state.State, group string) bool {
	others, judged := r.Versions[:len(r.Versions)-1], r.Versions[len(r.Versions)-1]
	current := v.Rollouts.Current(group)
	switch {
	case judged.Workers == 0, v.Peers.CountWithStatus(group, model.StatusDraining) > 0:
		return false
	case r.Counts.Served == 0 && r.Counts.Missing > 0:
		return false
	case current != nil && current.Version == judged.Name && !current.Unlabelled():
		return false
	}
	return !slices.ContainsFunc(others, func(other VersionReport) bool { return other.open || other.Subscriptions > 0 })
}

// isSettled reports whether each subscription works, or is excused.
func isSettled(v *state.State, group string, judged *VersionReport, now time.Time) bool {
	newest := cmp.Or(v.Rollouts.Newest(group), &state.Rollout{})
	for _, x := range v.Placements.All(group) {
		marked := x.Marks != nil && x.Marks.Version == judged.Name
		works := x.Phase == model.PhaseServing && x.Preparation == nil && !x.Failing() && !marked &&
			!now.Before(placement.WorkedAt(v, x))
		downBefore := !x.Owned() && x.Unserved && x.Streak == 0 && x.DownSince.Before(judged.Began)
		if !works && !downBefore && !placement.IsExcused(v, x, newest) {
			return false
		}
	}
	return true
}

// versionReports returns the versions of a group's workers, and that of its rollout. The one to judge is the last.
func versionReports(v *state.State, group, judged string) []VersionReport {
	byName := map[string]*VersionReport{}
	named := judged != ""
	current := v.Rollouts.Current(group)
	if current != nil && (!named || judged == current.Version) {
		judged = current.Version
		named = true
	}
	if named {
		byName[judged] = &VersionReport{Name: judged}
	}
	for _, p := range v.Peers.All(group) {
		if p.Placed() {
			r := cmp.Or(byName[p.Version()], &VersionReport{Name: p.Version()})
			byName[r.Name] = r
			r.addWorker(v, p)
		}
	}
	var reports []VersionReport
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		r := *byName[name]
		if current != nil && current.Version == name {
			r.Began = cmp.Or(r.Began, current.BeganAt)
			r.Failing = v.Placements.FailingIn(current)
		}
		reports = append(reports, r)
	}
	rank := func(r VersionReport) int {
		switch {
		case named && r.Name == judged:
			return 2
		case r.open:
			return 1
		}
		return 0
	}
	slices.SortStableFunc(reports, func(a, b VersionReport) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), a.Began.Compare(b.Began))
	})
	return reports
}

func (r *VersionReport) addWorker(v *state.State, p *state.Peer) {
	if r.Began.IsZero() || p.StartedAt.Before(r.Began) {
		r.Began = p.StartedAt
	}
	owned, _ := v.Placements.ListSize(p.Group, p.ID)
	r.Workers++
	r.Subscriptions += owned
	r.open = r.open || p.Open()
	for range v.Stalls.All(p.Group, p.ID) {
		r.Stalled++
	}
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
		if run.LeavesGap() {
			longest = max(longest, resumed.Sub(run.EndedAt))
		}
		if run.ReadyAt.Before(since) {
			break
		}
		resumed = run.ReadyAt
	}
	return longest
}
