package query

import (
	"context"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Orphan is a subscription that a peer left behind, in the form that readers see.
type Orphan struct {
	ID           string
	Group        string
	Subscription string
	// InstanceID is the peer that left the subscription behind.
	InstanceID string
	Episode    uint64
	Cause      model.Status
	Intent     model.Intent
	HandsBack  bool
	State      model.OrphanState
	Resolution model.Resolution
	OpenedAt   time.Time
	ResolvedAt time.Time
	// Deadline is the drain deadline, zero for a stale peer.
	Deadline     time.Time
	LastSeen     time.Time
	CoveredBy    []string
	DelayedUntil time.Time
	// Claim is the active claim on the subscription.
	Claim *Claim
	// Assignment is an assignment of the subscription whose target may still start it, or nil.
	Assignment *state.Assignment
	// StoppedAt is when the former owner stopped working on the subscription. It is zero while that peer may still
	// work.
	StoppedAt time.Time
	// EndUncertain and Overdue describe the former owner while it may still work: see Peer.
	EndUncertain, Overdue bool
	// Status is the status of the orphan's subscription. It is zero once the orphan is resolved.
	Status health.Status
	// DismissReason is the text that the operator gave when dismissing the orphan, and DismissedBy their name.
	DismissReason, DismissedBy string
}

// OrphanQuery filters and pages orphans, newest episode first.
type OrphanQuery struct {
	model.Page
	Team         model.Team
	Group        string
	State        []model.OrphanState
	Cause        model.Status
	Subscription string
	InstanceID   string
	// Q matches a substring of the subscription, case-insensitively.
	Q string
	// Claimable keeps only the open orphans without an active claim, and adds those whose work a replacement has.
	Claimable bool
	// Claimed keeps only the unresolved orphans with an active claim.
	Claimed bool
	// Running keeps only the orphans whose work a draining peer still does. Stopped keeps only the others.
	Running, Stopped bool
	// Unattended keeps only the dismissed orphans whose subscriptions no peer serves. It can be combined only with
	// filters by name.
	Unattended bool
	// Unplaced leaves out the orphans of subscriptions that the service places. It can be combined only with Group,
	// State and MostUrgent.
	Unplaced bool
	// MostUrgent lists the orphans on which no peer works first, oldest first.
	MostUrgent bool
	// Version is the VersionOf a page that the caller already has. AwaitOrphans keeps waiting while the page is
	// unchanged.
	Version string
}

// VersionOf returns a hash of a page's total and of its orphans' ids.
func VersionOf(list model.List[Orphan]) string {
	h := fnv.New64a()
	for i := range list.Items {
		h.Write([]byte(list.Items[i].ID))
	}
	return fmt.Sprintf("%d-%x", list.Total, h.Sum64())
}

// maxNamed limits how many peers are listed for one subscription.
const maxNamed = 20

// firstIDs returns the instance ids of the first maxNamed peers of a list, and the length of the whole list.
func firstIDs(peers state.List[*state.Peer]) (ids []string, n int) {
	for _, p := range peers.From("") {
		ids = append(ids, p.InstanceID())
		if len(ids) == maxNamed {
			break
		}
	}
	return ids, peers.Len
}

// DescribeOrphan converts a stored orphan into the form that readers see.
func (rd *Reader) DescribeOrphan(v *state.State, o state.OrphanRef) Orphan {
	a := o.Episode
	view := Orphan{
		ID: o.ID, Group: o.Group, Subscription: o.Subscription, InstanceID: o.InstanceID, Episode: a.Number,
		Cause: a.CauseOf(o.Orphan), Intent: a.Intent, State: o.State, Resolution: o.Resolution, OpenedAt: o.OpenedAt,
		ResolvedAt: o.ResolvedAt, Deadline: a.Deadline, LastSeen: a.LastSeen, DismissReason: o.Reason,
		DismissedBy: o.By, HandsBack: a.HandsBack,
	}
	view.CoveredBy, _ = firstIDs(v.Peers.Serving(o.Group, o.Subscription))
	if p := o.Peer; p != nil { // the peer may still send heartbeats
		view.LastSeen = model.Later(a.LastSeen, rd.monitor.Presence.LastSeen(p.Name()).UTC())
	}
	if o.State != model.OrphanResolved {
		view.Status = health.Of(v, rd.now(), model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription})
	}
	if o.State == model.OrphanDelayed {
		view.DelayedUntil = a.DelayedUntil
	}
	if r := v.Claims.Get(state.Name(o.Group, o.Subscription)); r.Active() {
		claim := rd.claimWithTimes(v, r)
		view.Claim = &claim
	}
	if o.Running() {
		view.EndUncertain = o.Peer.EndUncertain()
		view.Overdue = o.Peer.Overdue
	} else {
		view.StoppedAt = o.StoppedAt()
	}
	if asked := rd.rules.Takeover().AwaitedAssignment(v, rd.now(), o.Group, o.Subscription); asked != nil {
		view.Assignment = asked
	}
	return view
}

// Orphan returns one orphan, or ErrNotFound.
func (rd *Reader) Orphan(id string) (Orphan, error) {
	v := rd.view()
	o, known := v.Orphan(id)
	if !known {
		return Orphan{}, model.NotFound("orphan", id)
	}
	return rd.DescribeOrphan(v, o), nil
}

// Orphans returns one page of orphans: newest first, or by urgency if the query asks for that.
func (rd *Reader) Orphans(q OrphanQuery) (model.List[Orphan], error) {
	v := rd.view()
	list := rd.orphanListing(v, q)
	if q.Group == "" && q.Team.Restricted() {
		list.of = mergeTeamLists(v, q.Team, q.Group, func(group string) state.List[state.OrphanRef] {
			one := q
			one.Group = group
			return rd.orphanListing(v, one).of
		})
	}
	return list.page(q.Page)
}

func (rd *Reader) orphanListing(v *state.State, q OrphanQuery) listing[state.OrphanRef, Orphan] {
	inClass := func(o state.OrphanRef) bool { return matchesOrphanClass(&q, v, o) }
	list := listing[state.OrphanRef, Orphan]{
		kind: "o", show: func(o state.OrphanRef) Orphan { return rd.DescribeOrphan(v, o) },
	}
	switch {
	case q.Unplaced && v.Placements.CountIn(q.Group, "") > 0:
		list.kind = "o/unplaced"
		list.of = watchedOrphans(v, q.Group, inClass)
		list.bounded = true
		list.matches = func(o state.OrphanRef) bool {
			x := v.Placements.Get(state.Name(o.Group, o.Subscription))
			return x == nil || !isPlaced(v, x)
		}
	case q.InstanceID != "":
		list.of = v.OrphansOfInstance(q.Group, q.InstanceID)
	case q.Unattended:
		list.kind = "o/unattended"
		list.of = v.UnattendedOrphans(q.Group)
	case q.Subscription != "":
		list.of = v.OrphansOfSubscription(q.Group, q.Subscription, inClass)
	case q.MostUrgent:
		list.kind = "o/urgency"
		list.of = mostUrgentOrphans(v, q.Group, inClass)
	default:
		list.of = v.Orphans(q.Group, inClass)
	}
	if q.Claimable && q.InstanceID == "" {
		list.of = state.Union(list.of, replacedOrphans(v, &q))
	}
	if q.Q != "" && q.InstanceID == "" && list.of.Len > MaxExamined {
		hits := maps.Collect(v.OrphansOfSubscription(q.Group, q.Q, inClass).From(""))
		list.of = exactFirst(list.of, hits, func(_ string, o state.OrphanRef) string { return state.SortKey(o.ID) })
	}
	if q.InstanceID != "" || q.Q != "" || q.Unattended && q.Subscription != "" {
		list.bounded = q.Q != ""
		list.matches = func(o state.OrphanRef) bool {
			return (q.Subscription == "" || q.Subscription == o.Subscription) && containsFold(o.Subscription, q.Q) &&
				inClass(o) && (!q.Unattended || v.IsUnattended(o))
		}
	}
	return list
}

// replacedOrphans lists the work of replacements that matches a query for claimable orphans.
func replacedOrphans(v *state.State, q *OrphanQuery) state.List[state.OrphanRef] {
	found := maps.Collect(v.ReplacedOrphans(q.Group).From(""))
	maps.DeleteFunc(found, func(_ string, o state.OrphanRef) bool {
		return q.Subscription != "" && q.Subscription != o.Subscription ||
			q.Cause != "" && q.Cause != o.Episode.CauseOf(o.Orphan)
	})
	return state.Sorted(found)
}

// watchedOrphans is like mostUrgentOrphans, but skips the groups that have only placed workers.
func watchedOrphans(v *state.State, only string, keep func(state.OrphanRef) bool) state.List[state.OrphanRef] {
	var lists []state.List[state.OrphanRef]
	for group := range groupsOf(v, only) {
		if v.UsesClaims(group) {
			lists = append(lists, mostUrgentOrphans(v, group, keep))
		}
	}
	return state.Union(slices.DeleteFunc(lists, func(l state.List[state.OrphanRef]) bool { return l.Len == 0 })...)
}

// mostUrgentOrphans lists orphans by urgency. First come those on which no peer works, then those of peers past their
// drain deadline, then those of draining peers, each oldest first. Resolved orphans follow, newest first.
func mostUrgentOrphans(v *state.State, group string, keep func(state.OrphanRef) bool) state.List[state.OrphanRef] {
	ranked := func(rank string) func(state.OrphanRef) bool {
		return func(o state.OrphanRef) bool { return keep(o) && orphanRank(o) == rank }
	}
	lists := []state.List[state.OrphanRef]{v.Orphans(group, ranked(rankResolved)).WithRank(rankResolved)}
	for _, rank := range []string{rankStopped, rankPastDeadline, rankDraining} {
		lists = append(lists, v.OldestOrphans(group, ranked(rank)).WithRank(rank))
	}
	return state.Union(lists...)
}

// The ranks of orphans in a list by urgency, the most urgent first.
const (
	rankStopped      = "0"
	rankPastDeadline = "1"
	rankDraining     = "2"
	rankResolved     = "3"
)

func orphanRank(o state.OrphanRef) string {
	switch {
	case o.State == model.OrphanResolved:
		return rankResolved
	case !o.Running():
		return rankStopped
	case o.Episode.Cause == model.StatusTerminated:
		return rankPastDeadline
	}
	return rankDraining
}

func matchesOrphanClass(q *OrphanQuery, v *state.State, o state.OrphanRef) bool {
	switch {
	case len(q.State) > 0 && !slices.Contains(q.State, o.State),
		q.Cause != "" && q.Cause != o.Episode.CauseOf(o.Orphan),
		q.Claimable && (o.State != model.OrphanOpen || v.IsClaimed(o)),
		q.Claimed && !v.IsClaimed(o),
		q.Running && !o.Covered(), q.Stopped && o.Covered():
		return false
	}
	return true
}

// PeerOrphans returns up to limit of a peer's current orphans, the unresolved ones first.
func (rd *Reader) PeerOrphans(k model.PeerKey, limit int) model.List[Orphan] {
	v := rd.view()
	list := model.List[Orphan]{Items: []Orphan{}}
	p := v.Peers.Get(state.Name(k.Group, k.InstanceID))
	if p == nil || p.Episode == nil {
		return list
	}
	list.Total = len(p.Episode.Orphans)
	for _, resolved := range []bool{false, true} {
		for i := range p.Episode.Orphans {
			o := &p.Episode.Orphans[i]
			if (o.State == model.OrphanResolved) == resolved && len(list.Items) < limit {
				list.Items = append(list.Items, rd.DescribeOrphan(v, p.RefTo(o)))
			}
		}
	}
	return list
}

// AwaitOrphans is like Orphans, but waits while the page is empty or has the query's Version. It stops waiting when ctx
// ends.
func (rd *Reader) AwaitOrphans(ctx context.Context, q OrphanQuery) (model.List[Orphan], error) {
	for {
		changed := rd.signals.takeovers.on(q.Group)
		list, err := rd.Orphans(q)
		if err != nil || list.Total > 0 && VersionOf(list) != q.Version || ctx.Err() != nil {
			return list, err
		}
		awaitChange(ctx, changed)
	}
}
