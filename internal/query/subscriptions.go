package query

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Subscription is a named unit of work, with the peers that report it.
type Subscription struct {
	Group  string
	Name   string
	Status health.Status
	// ServedBy names up to 20 healthy peers that report the subscription, and Serving counts them all. OtherBy and
	// Other do the same for the peers that had it when they left, or dropped it.
	ServedBy, OtherBy []string
	Serving, Other    int
	// Waiting names those of ServedBy that have not started, because a replacement still has the work.
	Waiting []string
	// RunningSince is when its oldest open run began, or zero.
	RunningSince time.Time
	// Leaving is a peer that announced its shutdown and may still work on the subscription, or nil.
	Leaving *Peer
	// Claim is the active claim, Orphan the newest unresolved orphan.
	Claim  *Claim
	Orphan *Orphan
	// Ended is the orphan with which it was dismissed or retired, if nothing has run it since.
	Ended *Orphan
	// Placement is nil unless the subscription is declared or offered.
	Placement *Placement
	// Job is nil unless the subscription is a job's.
	Job *Job
}

// SubscriptionQuery filters and pages subscriptions that any peer lists. Order is by group, then name.
type SubscriptionQuery struct {
	model.Page
	Group string
	// Q matches a substring of the name, case-insensitively.
	Q string
	// Dashboard puts a-2 before a-10, and adds the declared subscriptions that do not run, unless the list is longer
	// than MaxExamined.
	Dashboard bool
}

// Subscription returns a subscription with its peers. If no peer lists it, it also returns ErrNotFound.
func (rd *Reader) Subscription(k model.SubscriptionKey) (Subscription, error) {
	v := rd.view()
	sub := rd.describeSubscription(v, k)
	if sub.Serving+sub.Other == 0 && v.Jobs.Of(k.Group, k.Subscription) == nil {
		return sub, model.NotFound("subscription", k.Group+"/"+k.Subscription)
	}
	return sub, nil
}

func (rd *Reader) describeSubscription(v *state.State, k model.SubscriptionKey) Subscription {
	sub := Subscription{Group: k.Group, Name: k.Subscription, Status: health.Of(v, rd.now(), k)}
	name := state.Name(k.Group, k.Subscription)
	sub.Job = rd.describeJob(v, v.Jobs.Get(name))
	sub.ServedBy, sub.Serving = firstIDs(v.Peers.Serving(k.Group, k.Subscription))
	sub.OtherBy, sub.Other = firstIDs(v.Peers.FormerlyServing(k.Group, k.Subscription))
	if x := v.Placements.Get(name); x != nil && !x.Retired {
		sub.Placement = new(rd.DescribePlacement(v, x))
		if x.Phase == model.PhaseServing {
			sub.RunningSince = x.Since
		}
	}
	sub.RunningSince = cmp.Or(sub.RunningSince, runningSince(v, k))
	for _, id := range sub.ServedBy {
		if p := v.Peers.LookUp(k.Group, id); p != nil && p.Waits {
			sub.Waiting = append(sub.Waiting, id)
		}
	}
	if sub.Placement == nil && sub.Serving == 0 {
		sub.Ended = rd.findEnd(v, k)
	}
	if p := cmp.Or(v.Peers.LastToLeave(k.Group, k.Subscription, model.StatusTerminated),
		v.Peers.LastToLeave(k.Group, k.Subscription, model.StatusDraining)); p != nil {
		sub.Leaving = new(rd.describePeer(v, p))
	}
	if r := v.Claims.Get(name); r.Active() {
		claim := rd.DescribeClaim(v, r)
		sub.Claim = &claim
	}
	if p := v.Peers.OrphanOwner(k.Group, k.Subscription); p != nil {
		o := p.Episode.Find(k.Subscription)
		if o.State != model.OrphanResolved {
			orphan := rd.DescribeOrphan(v, p.RefTo(o))
			sub.Orphan = &orphan
		}
	}
	return sub
}

// findEnd returns a subscription's newest orphan, if that was dismissed or retired.
func (rd *Reader) findEnd(v *state.State, k model.SubscriptionKey) *Orphan {
	for _, o := range v.OrphansOfSubscription(k.Group, k.Subscription, func(state.OrphanRef) bool { return true }).First(1) {
		if o.Resolution == model.ResolvedDismissed || o.Resolution == model.ResolvedRetired {
			return new(rd.DescribeOrphan(v, o))
		}
	}
	return nil
}

// Subscriptions returns one page of the subscriptions that peers serve, or served when they left, sorted by group and
// name.
func (rd *Reader) Subscriptions(q SubscriptionQuery) (model.List[Subscription], error) {
	v := rd.view()
	list := listing[model.SubscriptionKey, Subscription]{
		kind: "s", of: v.Peers.Subscriptions(q.Group), bounded: true,
		show: func(k model.SubscriptionKey) Subscription { return rd.describeSubscription(v, k) },
	}
	if q.Dashboard && list.of.Len <= MaxExamined {
		byKey := make(map[string]model.SubscriptionKey, list.of.Len)
		for _, k := range list.of.From("") {
			byKey[state.Name(k.Group, ranges.SortKey(k.Subscription))] = k
		}
		for _, x := range v.Placements.Select(q.Group, state.Unserved, state.Missing, state.Paused).First(MaxExamined) {
			k := model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription}
			byKey[state.Name(k.Group, ranges.SortKey(k.Subscription))] = k
		}
		for _, job := range v.Jobs.In(q.Group).First(MaxExamined) { // the record of its last run may be gone
			k := model.SubscriptionKey{Group: job.Group, Subscription: job.Subscription}
			byKey[state.Name(k.Group, ranges.SortKey(k.Subscription))] = k
		}
		list.of = state.Sorted(byKey)
	}
	if q.Q == "" {
		return list.page(q.Page)
	}
	list.matches = func(k model.SubscriptionKey) bool { return containsFold(k.Subscription, q.Q) }
	if list.of.Len > MaxExamined {
		hits := map[string]model.SubscriptionKey{}
		for _, p := range peersOf(v, q.Group, q.Q).From("") {
			hits[state.Name(p.Group, q.Q)] = model.SubscriptionKey{Group: p.Group, Subscription: q.Q}
		}
		list.of = exactFirst(list.of, hits, ownKey)
	}
	return list.page(q.Page)
}

// OrphanedSubscriptions maps each draining, terminated or stale peer of a group to the subscriptions that it had. It
// includes those that were taken over.
func (rd *Reader) OrphanedSubscriptions(group string) map[string][]string {
	gone := map[string][]string{}
	for _, p := range rd.view().Peers.Select(group, "", "", (*state.Peer).Gone).From("") {
		if len(p.Serves) > 0 && !p.IsJobRun() {
			gone[p.ID] = p.Serves
		}
	}
	return gone
}
