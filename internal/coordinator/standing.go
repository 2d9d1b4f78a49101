package coordinator

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Standing says which work stands still, and which is being handed over.
type Standing struct {
	// Stopped counts the unresolved orphans whose peers have stopped. Still adds the unserved declared subscriptions
	// that have no such orphan.
	Still, Stopped int
	// Oldest are the first few that stand still.
	Oldest []Standstill
	// Moving counts the orphans whose peers still work.
	Moving int
	// LastDeadline is the latest of all drains; zero if no peer drains.
	LastDeadline time.Time
}

// Standstill is a subscription that no peer works on.
type Standstill struct {
	model.SubscriptionKey

	Since time.Time
}

// sampled bounds each list that Standing and Rollout read, so that they stay cheap in a disaster.
const sampled, oldestNamed = 1000, 3

// first returns the beginning of a list.
func first[R any](l state.List[R], n int) (records []R) {
	if l.Len == 0 {
		return nil
	}
	for _, r := range l.From("") {
		if records = append(records, r); len(records) == n {
			break
		}
	}
	return records
}

// Standing reads a group, or all for "". With over 1,000 unserved subscriptions, Still is a lower bound.
func (c *Coordinator) Standing(group string) Standing {
	v := c.View()
	stopped := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved && !o.Running() }
	orphans, unserved := v.OldestOrphans(group, stopped), v.Placements.Select(group, state.Unserved)
	s := Standing{Still: orphans.Len, Stopped: orphans.Len, Moving: v.Peers.Orphaned(group) - orphans.Len}
	for _, o := range first(orphans, sampled/10) {
		key := model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription}
		s.Oldest = append(s.Oldest, Standstill{key, stoppedAt(o)})
	}
	for _, x := range first(unserved, sampled) {
		if v.OrphansOfSubscription(x.Group, x.Subscription, stopped).Len == 0 {
			key := model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription}
			s.Still, s.Oldest = s.Still+1, append(s.Oldest, Standstill{key, x.DownSince})
		}
	}
	slices.SortStableFunc(s.Oldest, func(a, b Standstill) int { return a.Since.Compare(b.Since) })
	s.Still, s.Oldest = max(s.Still, unserved.Len), s.Oldest[:min(len(s.Oldest), oldestNamed)]
	for like, class := range v.Peers.Classes(group, "", "") {
		if like.Status == model.StatusDraining {
			for _, p := range first(class, sampled) {
				s.LastDeadline = latest(s.LastDeadline, p.Drain.Deadline)
			}
		}
	}
	return s
}

// stoppedAt is when an orphan's peer was last known to work. The orphan of a drain opens before that.
func stoppedAt(o state.OrphanRef) time.Time {
	if o.Dropped {
		return o.OpenedAt
	}
	stopped := latest(o.OpenedAt, o.Episode.LastSeen)
	if p := o.Peer; p != nil && p.Drain != nil {
		return cmp.Or(p.Drain.FinishedAt, latest(stopped, latest(p.Since, p.LastSeen)))
	}
	return stopped
}
