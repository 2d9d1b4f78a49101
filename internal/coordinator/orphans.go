package coordinator

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordination"
	"github.com/coordsvc/coordsvc/internal/service"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxNamed bounds how many peers are named for one subscription.
const maxNamed = 20

// orphan is one as readers see it.
func (c *Coordinator) orphan(v *state.State, o state.Left) service.Orphan {
	a := o.Episode
	view := service.Orphan{
		ID: o.ID, Group: o.Group, Subscription: o.Subscription, InstanceID: o.InstanceID, Episode: a.Number,
		Cause: a.CauseOf(o.Orphan), Intent: a.Intent, State: o.State, Resolution: o.Resolution, OpenedAt: o.OpenedAt,
		ResolvedAt: o.ResolvedAt, Deadline: a.Deadline, LastSeen: a.Heard, DismissReason: o.Reason,
	}
	view.CoveredBy, _ = named(v.Peers.ServedBy(o.Group, o.Subscription))
	if p := v.Peers.Get(state.Name(o.Group, o.InstanceID)); p != nil && p.Episode == a { // it may be heard still
		view.LastSeen = latest(a.Heard, c.presence.Heard(p.Name()).UTC())
	}
	if o.State == coordination.OrphanHeld {
		view.HeldUntil = a.HeldUntil
	}
	if r := v.Claims.Get(state.Name(o.Group, o.Subscription)); r.Active() {
		claim := c.claim(v, r)
		view.Claim = &claim
	}
	return view
}

// Orphan reads one orphan.
func (c *Coordinator) Orphan(id string) (service.Orphan, error) {
	v := c.View()
	o, known := v.Orphan(id)
	if !known {
		return service.Orphan{}, coordination.NotFound("orphan", id)
	}
	return c.orphan(v, o), nil
}

// Orphans pages orphans, newest first.
func (c *Coordinator) Orphans(q service.OrphanQuery) (service.List[service.Orphan], error) {
	v := c.View()
	states := q.State
	switch {
	case q.Claimable:
		states = []coordination.OrphanState{coordination.OrphanOpen}
	case q.Claimed && len(states) == 0:
		states = []coordination.OrphanState{coordination.OrphanOpen, coordination.OrphanHeld}
	case len(states) == 0:
		states = []coordination.OrphanState{
			coordination.OrphanOpen, coordination.OrphanHeld, coordination.OrphanResolved,
		}
	}
	states = slices.Compact(slices.Sorted(slices.Values(states)))
	list := listing[state.Left, service.Orphan]{
		kind:    "o",
		from:    func(place string) iter.Seq2[string, state.Left] { return v.OrphansIn(q.Group, place, states...) },
		matches: func(o state.Left) bool { return matchesOrphan(&q, v, &o) },
		show:    func(o state.Left) service.Orphan { return c.orphan(v, o) },
	}
	return list.page(q.Page)
}

func matchesOrphan(q *service.OrphanQuery, v *state.State, o *state.Left) bool {
	switch {
	case q.InstanceID != "" && q.InstanceID != o.InstanceID,
		q.Subscription != "" && q.Subscription != o.Subscription,
		q.Cause != "" && q.Cause != o.Episode.CauseOf(o.Orphan),
		q.Claimable && len(q.State) > 0 && !slices.Contains(q.State, o.State),
		q.Q != "" && !strings.Contains(strings.ToLower(o.Subscription), strings.ToLower(q.Q)):
		return false
	case q.Claimed || q.Claimable:
		return q.Claimed == v.Claims.Get(state.Name(o.Group, o.Subscription)).Active()
	}
	return true
}

// PeerOrphans reads what a peer that is gone left behind, the unresolved first.
func (c *Coordinator) PeerOrphans(k coordination.PeerKey, limit int) service.List[service.Orphan] {
	v, list := c.View(), service.List[service.Orphan]{Items: []service.Orphan{}}
	p := v.Peers.Get(state.Name(k.Group, k.InstanceID))
	if p == nil || p.Episode == nil {
		return list
	}
	list.Total = len(p.Episode.Orphans)
	for _, resolved := range []bool{false, true} {
		for i := range p.Episode.Orphans {
			o := &p.Episode.Orphans[i]
			if (o.State == coordination.OrphanResolved) == resolved && len(list.Items) < limit {
				list.Items = append(list.Items,
					c.orphan(v, state.Left{Group: p.Group, InstanceID: p.ID, Episode: p.Episode, Orphan: o}))
			}
		}
	}
	return list
}

// lookAgain is how often who waits for something looks at the most: a mass event is many entries.
const lookAgain = 100 * time.Millisecond

// AwaitOrphans is Orphans that waits, where there are none, until there are or ctx ends.
func (c *Coordinator) AwaitOrphans(ctx context.Context, q service.OrphanQuery) (service.List[service.Orphan], error) {
	for {
		_, newer := c.ledger.Watch()
		list, err := c.Orphans(q)
		if err != nil || list.Total > 0 && service.VersionOf(list) != q.Version || ctx.Err() != nil {
			return list, err
		}
		awaitChange(ctx, newer)
	}
}

// awaitChange waits for a newer view, and at least for lookAgain. After a quiet time it returns with the first change.
func awaitChange(ctx context.Context, newer <-chan struct{}) {
	select {
	case <-ctx.Done():
	case <-time.After(lookAgain):
	}
	select {
	case <-ctx.Done():
	case <-newer:
	}
}

// DismissOrphan ends an open orphan because somebody says so; doing so again answers the same.
func (c *Coordinator) DismissOrphan(ctx context.Context, id, reason string) (service.Orphan, error) {
	if err := checkReason(reason); err != nil {
		return service.Orphan{}, err
	}
	return do(ctx, c, func(d *state.Draft) (service.Orphan, error) {
		o, known := d.Orphan(id)
		if !known {
			return service.Orphan{}, coordination.NotFound("orphan", id)
		}
		switch {
		case o.Resolution == coordination.ResolvedDismissed:
		case o.State == coordination.OrphanResolved:
			return service.Orphan{}, coordination.ErrEnded
		default:
			if refused := c.rules.Dismiss(d, state.Name(o.Group, o.InstanceID), id, reason); refused != nil {
				return service.Orphan{}, refused
			}
			o, _ = d.Orphan(id)
		}
		return c.orphan(&d.State, o), nil
	})
}
