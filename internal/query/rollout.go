package query

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Rollout compares the versions that a group's peers run.
type Rollout struct {
	// Versions are sorted by when they began, the newest last. With fewer than two, the group is not in a rollout.
	Versions []Version
	// LongestGap is the longest time for which a subscription had no owner since the newest version began.
	LongestGap time.Duration
}

// Version counts the peers that have one value of the label "version".
type Version struct {
	Name string
	// Peers counts the version's peers that may still work, and Stale its stale ones. A version with only stale peers
	// is listed only if it is the newest, because that is a failed rollout.
	Peers, Stale int
	// Subscriptions, Began and LastStart are set only during a rollout. In a large group, they are estimated from a
	// sample.
	Subscriptions    int
	Began, LastStart time.Time
}

const maxVersions = 20

// sampled bounds each list that Rollout and LastDeadline read, so that they stay cheap during a mass failure.
const sampled = 1000

// LastDeadline returns the latest deadline of a group's draining peers, or zero if none drains.
func (rd *Reader) LastDeadline(group string) (last time.Time) {
	draining := func(p *state.Peer) bool { return p.Status == model.StatusDraining }
	for _, p := range rd.view().Peers.Select(group, "", "", draining).First(sampled) {
		last = model.Later(last, p.Drain.Deadline)
	}
	return last
}

// Rollout returns a group's versions and their peer counts.
func (rd *Reader) Rollout(group string) (r Rollout) {
	v := rd.view()
	for _, name := range take(v.Peers.LabelValues(model.VersionLabel), sampled) {
		version := Version{Name: name}
		for like, class := range v.Peers.Classes(group, model.VersionLabel, name) {
			if like.Status == model.StatusHealthy || like.Leaving() {
				version.Peers += class.Len
			} else if like.Status == model.StatusStale {
				version.Stale += class.Len
			}
		}
		if version.Peers+version.Stale > 0 && len(r.Versions) < maxVersions {
			r.Versions = append(r.Versions, version)
		}
	}
	if len(r.Versions) < 2 {
		return r
	}
	for i := range r.Versions {
		r.Versions[i].read(v, group)
	}
	slices.SortStableFunc(r.Versions, func(a, b Version) int { return a.Began.Compare(b.Began) })
	newest := r.Versions[len(r.Versions)-1].Name
	r.Versions = slices.DeleteFunc(r.Versions, func(x Version) bool { return x.Peers == 0 && x.Name != newest })
	if current := v.Rollouts.Current(group); current != nil {
		r.LongestGap = current.LongestGap
		return r
	}
	began := r.Versions[len(r.Versions)-1].Began
	resolved := v.Orphans(group, func(o state.OrphanRef) bool {
		return o.State == model.OrphanResolved && o.Episode.CauseOf(o.Orphan) != model.StatusDraining
	})
	for _, o := range resolved.First(sampled) {
		if o.Resolution == model.ResolvedTakenOver && !o.ResolvedAt.Before(began) {
			r.LongestGap = max(r.LongestGap, o.ResolvedAt.Sub(o.StoppedAt()))
		}
	}
	return r
}

// read sets the version's subscriptions and times. Began reaches back through ended peers whose lifetimes overlap, so
// that replacing the oldest peer does not make the version look new.
func (version *Version) read(v *state.State, group string) {
	var ended []*state.Peer
	started := func(p *state.Peer) time.Time { return model.Later(p.FirstSeen, p.StartedAt) }
	for like, class := range v.Peers.Classes(group, model.VersionLabel, version.Name) {
		sample := class.First(sampled)
		works := like.Status == model.StatusHealthy || like.Leaving()
		subscriptions := 0
		if !works && like.Status != model.StatusStale {
			ended = append(ended, sample...)
			continue
		}
		for _, p := range sample {
			version.beganBy(started(p))
			version.LastStart = model.Later(version.LastStart, started(p))
			subscriptions += len(p.Reported)
		}
		if works && len(sample) > 0 {
			version.Subscriptions += subscriptions * class.Len / len(sample)
		}
	}
	slices.SortFunc(ended, func(a, b *state.Peer) int { return b.Since.Compare(a.Since) })
	for _, p := range ended {
		if !p.Since.Before(version.Began) {
			version.beganBy(started(p))
		}
	}
}

func (version *Version) beganBy(t time.Time) {
	if version.Began.IsZero() || t.Before(version.Began) {
		version.Began = t
	}
}
