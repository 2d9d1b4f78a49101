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
	// Workers counts those that may still work, and Stale those that have crashed recently.
	Workers, Stale         int
	Subscriptions, Stalled int
	// BadRuns counts those of the last hour.
	BadRuns int
	// Failing names up to 20 subscriptions that fail on the version. It is empty unless the version is failing.
	Failing []string
	// Began is when the oldest of its workers started, and LastStart when the newest did.
	Began, LastStart time.Time
	// open is true if one of its workers can get work.
	open bool
	// ended has its workers that have shut down.
	ended []*state.Peer
}

// Versions returns those of JudgeRollout. If all workers have one version, it reads no list, and sets only the name.
func (rd *Reader) Versions(group string) []VersionReport {
	v := rd.view()
	counts := func(p *state.Peer) bool { return p.Status != model.StatusTerminated || p.Leaving() }
	all := v.Peers.Select(group, "", "", counts)
	for _, p := range all.First(1) {
		alike := v.Peers.Select(group, model.VersionLabel, p.Version(), counts).Len == all.Len
		if v.Rollouts.Current(group) == nil && (alike || !hasVersions(v, group)) {
			return []VersionReport{{Name: p.Version()}}
		}
	}
	return versionReports(v, group, "", rd.now())
}

func hasVersions(v *state.State, group string) bool {
	return slices.ContainsFunc(take(v.Peers.LabelValues(model.VersionLabel), sampled), func(name string) bool {
		return v.Peers.Select(group, model.VersionLabel, name, func(*state.Peer) bool { return true }).Len > 0
	})
}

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
	rank := func(r *VersionReport) int {
		switch {
		case named && r.Name == judged:
			return 2
		case r.open, watched && r.Stale > 0: // only its stale workers tell of a watched version that has crashed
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

// tallyVersions counts the workers that get their work from the service, or in a watched group those that choose it.
func tallyVersions(v *state.State, group string, watched bool, now time.Time) map[string]*VersionReport {
	byName := map[string]*VersionReport{}
	for _, p := range v.Peers.All(group) {
		bystander := p.Worker == nil && (!watched || p.Version() == "" && len(p.Serves) == 0)
		if bystander {
			continue
		}
		if byName[p.Version()] == nil {
			byName[p.Version()] = &VersionReport{Name: p.Version()}
		}
		switch r := byName[p.Version()]; {
		case !p.Gone() || p.Leaving():
			r.addWorker(v, p, watched)
		case p.Status == model.StatusStale && (p.HasOrphans() || now.Sub(p.Since) < staleShownFor):
			r.Stale++
			if watched {
				r.addStart(p)
			}
		case watched:
			r.ended = append(r.ended, p)
		}
	}
	for _, r := range byName {
		r.reachBack()
	}
	return byName
}

func (r *VersionReport) addWorker(v *state.State, p *state.Peer, watched bool) {
	r.addStart(p)
	r.Workers++
	if watched {
		r.Subscriptions += len(p.Reported)
		r.open = r.open || !p.Gone() && !p.Cordoned()
	} else {
		owned, _ := v.Placements.ListSize(p.Group, p.ID)
		r.Subscriptions += owned
		r.open = r.open || p.Open()
	}
	for range v.Stalls.All(p.Group, p.ID) {
		r.Stalled++
	}
}

func (r *VersionReport) addStart(p *state.Peer) {
	r.Began = model.Earlier(cmp.Or(r.Began, startOf(p)), startOf(p))
	r.LastStart = model.Later(r.LastStart, startOf(p))
}

// reachBack moves Began through the ended workers whose lifetimes overlap. Otherwise a version would look new once its
// oldest worker is replaced. A group with placed work has the record of its rollout instead.
func (r *VersionReport) reachBack() {
	slices.SortFunc(r.ended, func(a, b *state.Peer) int { return b.Since.Compare(a.Since) })
	for _, p := range r.ended {
		if !r.Began.IsZero() && !p.Since.Before(r.Began) {
			r.addStart(p)
		}
	}
}

// startOf returns when a peer's process started. Without an incarnation, only a shutdown shows a restart.
func startOf(p *state.Peer) time.Time {
	if p.Incarnation == "" && p.UndoneDrain != nil {
		return model.Later(p.UndoneDrain.ReceivedAt, p.UndoneDrain.FinishedAt)
	}
	return model.Later(p.FirstSeen, p.StartedAt)
}
