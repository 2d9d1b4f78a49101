package coordinator

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Rollout compares the versions that a group's peers run.
type Rollout struct {
	// Versions has the one that began last at its end. A group with fewer than two has no rollout.
	Versions []Version
	// LongestGap is the longest time between an owner's stop and the next owner, since the newest version began.
	LongestGap time.Duration
}

// Version counts the peers with one value of the label version that may still work.
type Version struct {
	Name  string
	Peers int
	// Subscriptions, Began and LastStart are set only in a rollout. They cover a sample of a large group.
	Subscriptions    int
	Began, LastStart time.Time
}

const versionLabel, maxVersions = "version", 20

// Rollout reads a group.
func (c *Coordinator) Rollout(group string) (r Rollout) {
	v, members := c.View(), map[string][]state.List[*state.Peer]{}
	for _, name := range take(v.Peers.LabelValues(versionLabel), sampled) {
		version := Version{Name: name}
		for like, class := range v.Peers.Classes(group, versionLabel, name) {
			if like.Status == model.StatusHealthy || like.Leaving() {
				version.Peers, members[name] = version.Peers+class.Len, append(members[name], class)
			}
		}
		if version.Peers > 0 && len(r.Versions) < maxVersions {
			r.Versions = append(r.Versions, version)
		}
	}
	if len(r.Versions) < 2 {
		return r
	}
	for i := range r.Versions {
		r.Versions[i].read(state.Union(members[r.Versions[i].Name]...))
	}
	slices.SortStableFunc(r.Versions, func(a, b Version) int { return a.Began.Compare(b.Began) })
	began := r.Versions[len(r.Versions)-1].Began
	resolved := v.Orphans(group, func(o state.Left) bool {
		return o.State == model.OrphanResolved && o.Episode.CauseOf(o.Orphan) != model.StatusDraining
	})
	for _, o := range first(resolved, sampled) {
		if o.Resolution == model.ResolvedTakenOver && !o.ResolvedAt.Before(began) {
			r.LongestGap = max(r.LongestGap, o.ResolvedAt.Sub(stoppedAt(o)))
		}
	}
	return r
}

func (version *Version) read(peers state.List[*state.Peer]) {
	sample := first(peers, sampled)
	for _, p := range sample {
		started := latest(p.FirstSeen, p.StartedAt)
		if version.Began = cmp.Or(version.Began, started); started.Before(version.Began) {
			version.Began = started
		}
		version.LastStart = latest(version.LastStart, started)
		version.Subscriptions += len(p.Reported)
	}
	version.Subscriptions = version.Subscriptions * peers.Len / len(sample)
}
