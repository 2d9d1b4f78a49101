package query

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// VersionReport describes the workers that have one value of the label "version".
type VersionReport struct {
	Name string
	// Workers counts those that may still work.
	Workers                int
	Subscriptions, Stalled int
	// BadRuns counts the version's failed and crashed runs in the last hour.
	BadRuns int
	// Failing names up to 20 subscriptions that fail on the version. It is empty unless the version is failing.
	Failing []string
	// Began is when the oldest of its workers started, and LastStart when the newest did.
	Began, LastStart time.Time
	// open is true if any of the version's workers can get work.
	open bool
	// active counts the workers that have work or can get some. It also counts watched workers that are shutting down.
	active int
	// crashedAt is the time of the last heartbeat from any of the version's stale workers.
	crashedAt time.Time
	// ended has the version's workers that have shut down.
	ended []*state.Peer
}

// staleCountsFor is how long a crashed worker without orphans keeps its version in a report.
const staleCountsFor = 10 * time.Minute

// versionReports returns the versions of a group's workers, and that of its rollout. The one to judge is the last.
func versionReports(v *state.State, group, judged string, now time.Time) []VersionReport {
	named := judged != ""
	current := v.Rollouts.Current(group)
	if current != nil && (!named || judged == current.Version) {
		judged = current.Version
		named = true
	}
	watched := isWatched(v, group)
	byName := tallyVersions(v, group, watched, now)
	if named {
		byName[judged] = cmp.Or(byName[judged], &VersionReport{Name: judged})
	}
	if current != nil && byName[current.Version] != nil {
		r := byName[current.Version]
		r.Began = cmp.Or(r.Began, current.BeganAt)
		r.Failing = v.Placements.FailingIn(current)
	}
	var lastStart time.Time
	for _, r := range byName {
		lastStart = model.Later(lastStart, r.LastStart)
		for _, loop := range v.Crashes.LoopsOnVersion(group, r.Name).First(maxNamed) {
			if watched {
				r.Failing = append(r.Failing, loop.Subscription)
			}
		}
	}
	rank := func(r *VersionReport) int {
		switch {
		case named && r.Name == judged:
			return 2
		case r.open:
			return 1
		// The version has crashed, and has not been rolled back yet.
		case !r.crashedAt.IsZero() && !r.crashedAt.Before(lastStart):
			return 1
		}
		return 0
	}
	sorted := slices.SortedFunc(maps.Values(byName), func(a, b *VersionReport) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), a.Began.Compare(b.Began), cmp.Compare(a.Name, b.Name))
	})
	var reports []VersionReport
	for i, r := range sorted {
		if r.Workers > 0 || i == len(sorted)-1 && rank(r) > 0 {
			reports = append(reports, *r)
		}
	}
	return reports
}

// tallyVersions groups a group's workers by version. In a group with placed work, it leaves out the watched workers.
func tallyVersions(v *state.State, group string, watched bool, now time.Time) map[string]*VersionReport {
	byName := map[string]*VersionReport{}
	for _, p := range v.Peers.All(group) {
		bystander := p.Placement == nil && (!watched || p.IsReplacement() || len(p.Serves) == 0 && p.Version() == "")
		if bystander {
			continue
		}
		if byName[p.Version()] == nil {
			byName[p.Version()] = &VersionReport{Name: p.Version()}
		}
		switch r := byName[p.Version()]; {
		case !p.Gone() || p.Leaving():
			r.addWorker(v, p, watched)
		case !watched:
		case p.Status == model.StatusStale && (p.HasOrphans() || now.Sub(p.Since) < staleCountsFor):
			r.addStart(p)
			r.crashedAt = model.Later(r.crashedAt, p.LastSeen)
		default:
			r.ended = append(r.ended, p)
		}
	}
	for _, r := range byName {
		r.extendBeganByEnded()
	}
	return byName
}

func (r *VersionReport) addWorker(v *state.State, p *state.Peer, choosesItsWork bool) {
	r.addStart(p)
	r.Workers++
	subs, _ := v.Placements.ListSize(p.Group, p.ID)
	open := p.IsAvailable()
	if choosesItsWork {
		subs = len(p.Reported)
		open = !p.Gone() && !p.Cordoned()
	}
	r.Subscriptions += subs
	r.open = r.open || open
	if open || subs > 0 || choosesItsWork && p.Leaving() {
		r.active++
	}
	for range v.Stalls.All(p.Group, p.ID) {
		r.Stalled++
	}
}

func (r *VersionReport) addStart(p *state.Peer) {
	r.Began = model.Earlier(cmp.Or(r.Began, p.ProcessStart()), p.ProcessStart())
	r.LastStart = model.Later(r.LastStart, p.ProcessStart())
}

// extendBeganByEnded moves Began back to the start of ended workers whose lifetimes overlap with the current ones.
// Otherwise a version would look new once its oldest worker is replaced. A group with placed work uses its rollout's
// record instead.
func (r *VersionReport) extendBeganByEnded() {
	slices.SortFunc(r.ended, func(a, b *state.Peer) int { return b.Since.Compare(a.Since) })
	for _, p := range r.ended {
		if !r.Began.IsZero() && !p.Since.Before(r.Began) {
			r.addStart(p)
		}
	}
}
