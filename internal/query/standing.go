package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Standing summarises which subscriptions no peer works on, and which are being handed over.
type Standing struct {
	// The field Stopped counts the unresolved orphans whose former owners have stopped. The field Still adds the
	// unserved subscriptions that have no such orphan.
	Still, Stopped int
	// Oldest are the few subscriptions that have been without a worker for longest.
	Oldest []Standstill
	// Moving counts the orphans whose former owners are still draining.
	Moving int
	// LastDeadline is the latest deadline of all draining peers, or zero if none drains.
	LastDeadline time.Time
	// Reported counts the subscriptions that peers serve, or served when they left.
	Reported int
	// Failing has a few rollouts whose newest version is failing.
	Failing []FailingVersion
}

// FailingVersion is a version that should not be rolled out further.
type FailingVersion struct{ Group, Version string }

// Standstill is a subscription that no peer works on.
type Standstill struct {
	model.SubscriptionKey

	Since time.Time
}

// sampled bounds each list that Standing and Rollout read, so that they stay cheap during a mass failure.
const sampled = 1000

// oldestNamed is how many stopped subscriptions Standing names.
const oldestNamed = 3

// Standing returns the standing of a group ("" for all). With over 1,000 unserved subscriptions, Still is a lower
// bound.
func (rd *Reader) Standing(group string) Standing {
	v := rd.view()
	stopped := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved && !o.Running() }
	moving := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved && o.Running() }
	orphans := v.OldestOrphans(group, stopped)
	unserved := v.Placements.Select(group, state.Unserved)
	s := Standing{Still: orphans.Len, Stopped: orphans.Len, Moving: v.Peers.Orphaned(group) - orphans.Len}
	s.Reported = v.Peers.Subscriptions(group).Len
	s.Failing = failingVersions(v, group)
	for _, o := range first(orphans, sampled/10) {
		key := model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription}
		s.Oldest = append(s.Oldest, Standstill{key, stoppedAt(o)})
	}
	for _, x := range first(unserved, sampled) {
		if v.OrphansOfSubscription(x.Group, x.Subscription, stopped).Len == 0 {
			key := model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription}
			s.Still++
			s.Moving -= min(v.OrphansOfSubscription(x.Group, x.Subscription, moving).Len, 1) // it counts only once
			s.Oldest = append(s.Oldest, Standstill{key, x.DownSince})
		}
	}
	slices.SortStableFunc(s.Oldest, func(a, b Standstill) int {
		return cmp.Or(a.Since.Compare(b.Since), ranges.Compare(a.Subscription, b.Subscription))
	})
	s.Still = max(s.Still, unserved.Len)
	s.Oldest = s.Oldest[:min(len(s.Oldest), oldestNamed)]
	for like, class := range v.Peers.Classes(group, "", "") {
		if like.Status == model.StatusDraining {
			for _, p := range first(class, sampled) {
				s.LastDeadline = model.Later(s.LastDeadline, p.Drain.Deadline)
			}
		}
	}
	return s
}

func failingVersions(v *state.State, group string) (failing []FailingVersion) {
	for name := range v.Fleets.From(group) {
		if group != "" && name != group || len(failing) == oldestNamed {
			break
		}
		if r := v.Rollouts.Current(name); v.Placements.Doubts(r, state.Damning) && v.Peers.Mixed(name) {
			failing = append(failing, FailingVersion{name, r.Version})
		}
	}
	return failing
}

// stoppedAt returns when an orphan's former owner last worked on it. For a drain, that is later than the orphan's
// opening.
func stoppedAt(o state.OrphanRef) time.Time {
	if o.Dropped {
		return o.OpenedAt
	}
	stopped := model.Later(o.OpenedAt, o.Episode.LastSeen)
	if p := o.Peer; p != nil && p.Drain != nil {
		return cmp.Or(p.Drain.FinishedAt, model.Later(stopped, model.Later(p.Since, p.LastSeen)))
	}
	return stopped
}
