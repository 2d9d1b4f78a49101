package query

import (
	"cmp"
	"slices"
	"strconv"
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
	// Dashboard puts those that don't work first, and adds the declared ones that no peer lists. It puts a-2 before
	// a-10, unless the list is longer than MaxExamined.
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
	if sub.Placement == nil && sub.Job == nil && sub.Serving == 0 {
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
	inAnyState := func(state.OrphanRef) bool { return true }
	for _, o := range v.OrphansOfSubscription(k.Group, k.Subscription, inAnyState).First(1) {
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
	if q.Dashboard {
		list.of = troubleFirst(v, q.Group, list.of)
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
		list.of = exactFirst(list.of, hits, nameOfSubscription)
	}
	return list.page(q.Page)
}

func nameOfSubscription(_ string, k model.SubscriptionKey) string {
	return state.Name(k.Group, k.Subscription)
}

// troubleFirst sorts the subscriptions that peers list by their condition, and adds those that only other records
// have. Of a very long list, it sorts only those.
func troubleFirst(
	v *state.State, group string, listed state.List[model.SubscriptionKey],
) state.List[model.SubscriptionKey] {
	known := map[model.SubscriptionKey]bool{}
	add := func(group, sub string) { known[model.SubscriptionKey{Group: group, Subscription: sub}] = true }
	for _, x := range v.Placements.Select(group, state.Unserved, state.Missing, state.Paused).First(MaxExamined) {
		add(x.Group, x.Subscription)
	}
	for _, job := range v.Jobs.In(group).First(MaxExamined) { // the record of its last run may be gone
		add(job.Group, job.Subscription)
	}
	unresolved := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved }
	for _, o := range state.Union(v.OldestOrphans(group, unresolved), v.UnattendedOrphans(group)).First(MaxExamined) {
		add(o.Group, o.Subscription)
	}
	rest := state.Union[model.SubscriptionKey]()
	if listed.Len <= MaxExamined {
		for _, k := range listed.From("") {
			known[k] = true
		}
	} else {
		rest = without(listed, func(_ string, k model.SubscriptionKey) bool { return known[k] })
		rest.Len -= min(len(known), rest.Len) // an estimate, because some of those are not listed
	}
	mostUrgentFirst := []state.Row{
		state.RowUnserved, state.RowCrashLoop, state.RowStalled, state.RowWithoutWorker, state.RowHandingOver,
		state.RowPaused, state.NoRow, state.RowRunning, state.RowIdle,
	}
	byKey := make(map[string]model.SubscriptionKey, len(known))
	for k := range known {
		rank := slices.Index(mostUrgentFirst, v.Row(k.Group, k.Subscription))
		byKey[state.Name(strconv.Itoa(rank), k.Group, ranges.SortKey(k.Subscription))] = k
	}
	return state.Union(state.Sorted(byKey).WithRank("0"), rest.WithRank("1"))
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
