package query

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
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
	// Failing names up to maxFailing subscriptions that make the version failing.
	Failing []string
	// Began is when the oldest of its workers started.
	Began time.Time
}

const maxFailing = 20

// restartWithin is how long the version that joined last still counts after its workers have crashed. Kubernetes waits
// up to five minutes before it restarts a container.
const restartWithin = 10 * time.Minute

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
	return report, nil
}

// judge returns a report without the longest gap, which takes most of the time.
func judge(v *state.State, group, version string, now time.Time) RolloutReport {
	report := RolloutReport{Versions: versionReports(v, group, version, now), Counts: countsOf(v, group)}
	var judged VersionReport
	if n := len(report.Versions); n > 0 {
		judged = report.Versions[n-1]
	}
	moving := len(report.Versions) > 1 || judged.Workers == 0 || v.Peers.CountIn(group, model.StatusDraining) > 0
	moving = moving || report.Counts.Served == 0 && report.Counts.Missing > 0
	for _, x := range v.Placements.All(group) {
		moving = moving || unsettled(x, &judged, now)
	}
	switch {
	case len(judged.Failing) > 0:
		report.Verdict = VerdictFailing
	case moving:
		report.Verdict = VerdictProgressing
	default:
		report.Verdict = VerdictComplete
	}
	return report
}

// unsettled reports whether a subscription is moving, or may yet make a version failing.
func unsettled(x *state.Placement, judged *VersionReport, now time.Time) bool {
	switch {
	case x.Pause != nil, x.NewConfig: // members come and go during a rollout too
		return false
	case x.FailedBefore(judged.Name): // it must not block a fix for something else
		return false
	case x.Convicts(judged.Name), x.Streak > 0:
		return true
	case x.Owned():
		return x.Phase != model.PhaseServing || x.Preparation != nil ||
			now.Sub(x.CurrentRun().ReadyAt) < state.LeastProof
	case x.Unserved: // likewise, unless it went down in this rollout
		return !x.DownSince.Before(judged.Began)
	}
	return x.Condition() == state.Missing
}

// versionReports returns the versions of a group's workers. The one to judge is the last.
func versionReports(v *state.State, group, judged string, now time.Time) []VersionReport {
	byName := map[string]*VersionReport{}
	if judged != "" {
		byName[judged] = &VersionReport{Name: judged}
	}
	for _, p := range v.Peers.All(group) {
		awaited := mayRestart(v, p, now) && (judged == "" || judged == p.Version())
		if !p.Placed() && !awaited {
			continue
		}
		r := cmp.Or(byName[p.Version()], &VersionReport{Name: p.Version()})
		byName[r.Name] = r
		r.addWorker(v, p)
	}
	for _, x := range v.Placements.All(group) {
		for _, run := range x.BadRuns {
			if r := byName[run.Version]; r != nil && now.Sub(run.At) < time.Hour {
				r.BadRuns++
			}
		}
	}
	var reports []VersionReport
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		r := *byName[name]
		r.Failing = take(v.Placements.FailingOn(group, name, time.Time{}), maxFailing)
		reports = append(reports, r)
	}
	order := func(r VersionReport) time.Time {
		if judged != "" && r.Name == judged {
			return now.Add(time.Hour)
		}
		return r.Began
	}
	slices.SortStableFunc(reports, func(a, b VersionReport) int { return order(a).Compare(order(b)) })
	return reports
}

// mayRestart reports whether a worker has crashed recently, and has the version that joined last.
func mayRestart(v *state.State, p *state.Peer, now time.Time) bool {
	fleet := v.Fleets.Get(p.Group)
	crashed := p.Worker != nil && p.Status == model.StatusStale && now.Sub(p.Since) < restartWithin
	return crashed && (fleet == nil || fleet.NewestVersion == p.Version())
}

func (r *VersionReport) addWorker(v *state.State, p *state.Peer) {
	if r.Began.IsZero() || p.StartedAt.Before(r.Began) {
		r.Began = p.StartedAt
	}
	if !p.Placed() {
		return
	}
	owned, _ := v.Placements.ListSize(p.Group, p.ID)
	r.Workers++
	r.Subscriptions += owned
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
		if run.ReadyAt.IsZero() || run.End.Bad() && run.EndedAt.Sub(run.ReadyAt) < state.LeastProof {
			continue
		}
		if leavesGap(&run) {
			longest = max(longest, resumed.Sub(run.EndedAt))
		}
		if run.ReadyAt.Before(since) {
			break
		}
		resumed = run.ReadyAt
	}
	return longest
}
