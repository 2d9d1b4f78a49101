package coordinator

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxNamed bounds how many peers are named for one subscription.
const maxNamed = 20

// named are the ids of the first peers of a list, and the length of the list.
func named(peers state.List[*state.Peer]) (ids []string, n int) {
	for _, p := range peers.From("") {
		if ids = append(ids, p.ID); len(ids) == maxNamed {
			break
		}
	}
	return ids, peers.Len
}

// orphan is one as readers see it.
func (c *Coordinator) orphan(v *state.State, o state.OrphanRef) Orphan {
	a := o.Episode
	view := Orphan{
		ID: o.ID, Group: o.Group, Subscription: o.Subscription, InstanceID: o.InstanceID, Episode: a.Number,
		Cause: a.CauseOf(o.Orphan), Intent: a.Intent, State: o.State, Resolution: o.Resolution, OpenedAt: o.OpenedAt,
		ResolvedAt: o.ResolvedAt, Deadline: a.Deadline, LastSeen: a.LastSeen, DismissReason: o.Reason,
	}
	view.CoveredBy, _ = named(v.Peers.Serving(o.Group, o.Subscription))
	if p := o.Peer; p != nil { // it may be heard still
		view.LastSeen = latest(a.LastSeen, c.presence.LastSeen(p.Name()).UTC())
	}
	if o.State == model.OrphanDelayed {
		view.DelayedUntil = a.DelayedUntil
	}
	if r := v.Claims.Get(state.Name(o.Group, o.Subscription)); r.Active() {
		claim := c.watchedClaim(v, r)
		view.Claim = &claim
	}
	if o.Running() {
		view.EndUncertain, view.Overdue = o.Peer.EndUncertain(), o.Peer.Overdue
	} else {
		view.StoppedAt = stoppedAt(o)
	}
	if asked := c.rules.Awaited(v, c.opts.Now(), o.Group, o.Subscription); asked != nil {
		view.Assignment = asked
	}
	return view
}

// Orphan reads one orphan.
func (c *Coordinator) Orphan(id string) (Orphan, error) {
	v := c.View()
	o, known := v.Orphan(id)
	if !known {
		return Orphan{}, model.NotFound("orphan", id)
	}
	return c.orphan(v, o), nil
}

// Orphans pages orphans, newest first unless the query asks for the most urgent.
func (c *Coordinator) Orphans(q OrphanQuery) (model.List[Orphan], error) {
	v := c.View()
	inClass := func(o state.OrphanRef) bool { return matchesOrphanClass(&q, v, o) }
	list := listing[state.OrphanRef, Orphan]{
		kind: "o", show: func(o state.OrphanRef) Orphan { return c.orphan(v, o) },
	}
	switch {
	case q.InstanceID != "":
		list.of = v.OrphansOfInstance(q.Group, q.InstanceID)
	case q.Unattended:
		list.kind, list.of = "o/unserved", v.UnattendedOrphans(q.Group)
	case q.Subscription != "":
		list.of = v.OrphansOfSubscription(q.Group, q.Subscription, inClass)
	case q.MostUrgent:
		list.kind, list.of = "o/urgency", mostUrgentOrphans(v, q.Group, inClass)
	default:
		list.of = v.Orphans(q.Group, inClass)
	}
	if q.Q != "" && q.InstanceID == "" && list.of.Len > maxExamined {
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
	return list.page(q.Page)
}

// mostUrgentOrphans lists the work that stands still, then that of peers past their deadlines, then that of draining
// peers, each oldest first. The resolved follow, newest first.
func mostUrgentOrphans(v *state.State, group string, keep func(state.OrphanRef) bool) state.List[state.OrphanRef] {
	ranked := func(rank string) func(state.OrphanRef) bool {
		return func(o state.OrphanRef) bool { return keep(o) && orphanRank(o) == rank }
	}
	lists := []state.List[state.OrphanRef]{v.Orphans(group, ranked(rankResolved)).Ranked(rankResolved)}
	for _, rank := range []string{rankStopped, rankOverdue, rankDraining} {
		lists = append(lists, v.OldestOrphans(group, ranked(rank)).Ranked(rank))
	}
	return state.Union(lists...)
}

const rankStopped, rankOverdue, rankDraining, rankResolved = "0", "1", "2", "3"

func orphanRank(o state.OrphanRef) string {
	switch {
	case o.State == model.OrphanResolved:
		return rankResolved
	case !o.Running():
		return rankStopped
	case o.Episode.Cause == model.StatusTerminated:
		return rankOverdue
	}
	return rankDraining
}

func matchesOrphanClass(q *OrphanQuery, v *state.State, o state.OrphanRef) bool {
	switch {
	case len(q.State) > 0 && !slices.Contains(q.State, o.State),
		q.Cause != "" && q.Cause != o.Episode.CauseOf(o.Orphan),
		q.Claimable && (o.State != model.OrphanOpen || v.IsClaimed(o)),
		q.Claimed && !v.IsClaimed(o),
		q.Running && !o.Running(), q.Stopped && o.Running():
		return false
	}
	return true
}

// PeerOrphans reads what a peer that is gone left behind, the unresolved first.
func (c *Coordinator) PeerOrphans(k model.PeerKey, limit int) model.List[Orphan] {
	v, list := c.View(), model.List[Orphan]{Items: []Orphan{}}
	p := v.Peers.Get(state.Name(k.Group, k.InstanceID))
	if p == nil || p.Episode == nil {
		return list
	}
	list.Total = len(p.Episode.Orphans)
	for _, resolved := range []bool{false, true} {
		for i := range p.Episode.Orphans {
			o := &p.Episode.Orphans[i]
			if (o.State == model.OrphanResolved) == resolved && len(list.Items) < limit {
				list.Items = append(list.Items, c.orphan(v, p.RefTo(o)))
			}
		}
	}
	return list
}

// AwaitOrphans is Orphans that waits, where there are none, until there are or ctx ends.
func (c *Coordinator) AwaitOrphans(ctx context.Context, q OrphanQuery) (model.List[Orphan], error) {
	for {
		changed := c.signals.handovers.on(q.Group)
		list, err := c.Orphans(q)
		if err != nil || list.Total > 0 && VersionOf(list) != q.Version || ctx.Err() != nil {
			return list, err
		}
		awaitChange(ctx, changed)
	}
}

// DismissOrphan ends an open orphan because somebody says so; doing so again answers the same.
func (c *Coordinator) DismissOrphan(ctx context.Context, id, reason string) (Orphan, error) {
	if err := checkReason(reason); err != nil {
		return Orphan{}, err
	}
	seen, _ := c.View().Orphan(id)
	return do(ctx, c, cmp.Or(seen.Group, operatorLane), func(d *state.Draft) (Orphan, error) {
		o, known := d.Orphan(id)
		if !known {
			return Orphan{}, model.NotFound("orphan", id)
		}
		switch {
		case o.Resolution == model.ResolvedDismissed:
		case o.State == model.OrphanResolved:
			return Orphan{}, model.ErrEnded
		default:
			if refused := c.rules.Dismiss(d, state.Name(o.Group, o.InstanceID), id, reason); refused != nil {
				return Orphan{}, refused
			}
			o, _ = d.Orphan(id)
		}
		return c.orphan(&d.State, o), nil
	})
}
