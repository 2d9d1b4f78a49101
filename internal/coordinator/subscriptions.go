package coordinator

import (
	"cmp"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Subscription reads who runs one subscription.
func (c *Coordinator) Subscription(k model.SubscriptionKey) (Subscription, error) {
	v := c.View()
	sub := c.subscription(v, k)
	if sub.Serving+sub.Other == 0 {
		return Subscription{}, model.NotFound("subscription", k.Group+"/"+k.Subscription)
	}
	return sub, nil
}

func (c *Coordinator) subscription(v *state.State, k model.SubscriptionKey) Subscription {
	sub, name := Subscription{Group: k.Group, Name: k.Subscription}, state.Name(k.Group, k.Subscription)
	sub.ServedBy, sub.Serving = named(v.Peers.Serving(k.Group, k.Subscription))
	sub.OtherBy, sub.Other = named(v.Peers.FormerlyServing(k.Group, k.Subscription))
	sub.Placement = v.Placements.Get(name)
	if p := cmp.Or(v.Peers.LastToLeave(k.Group, k.Subscription, model.StatusTerminated),
		v.Peers.LastToLeave(k.Group, k.Subscription, model.StatusDraining)); p != nil {
		sub.Leaving = new(c.peer(v, p))
	}
	if conflict := v.Conflicts.Get(name); conflict != nil && conflict.Announced {
		sub.ConflictSince = conflict.Since
	}
	if r := v.Claims.Get(name); r.Active() {
		claim := c.claim(v, r)
		sub.Claim = &claim
	}
	if p := v.Peers.OrphanOwner(k.Group, k.Subscription); p != nil {
		o := p.Episode.Find(k.Subscription)
		if o.State != model.OrphanResolved {
			orphan := c.orphan(v, p.RefTo(o))
			sub.Orphan = &orphan
		}
	}
	return sub
}

// Subscriptions pages those that peers serve, or did when they left, by group, then name.
func (c *Coordinator) Subscriptions(q SubscriptionQuery) (model.List[Subscription], error) {
	v := c.View()
	list := listing[model.SubscriptionKey, Subscription]{
		kind: "s", of: v.Peers.Subscriptions(q.Group), bounded: true,
		show: func(k model.SubscriptionKey) Subscription { return c.subscription(v, k) },
	}
	if q.Q == "" {
		return list.page(q.Page)
	}
	list.matches = func(k model.SubscriptionKey) bool { return containsFold(k.Subscription, q.Q) }
	if list.of.Len > maxExamined {
		hits := map[string]model.SubscriptionKey{}
		for _, p := range peersOf(v, q.Group, q.Q).From("") {
			hits[state.Name(p.Group, q.Q)] = model.SubscriptionKey{Group: p.Group, Subscription: q.Q}
		}
		list.of = exactFirst(list.of, hits, byPlace)
	}
	return list.page(q.Page)
}
