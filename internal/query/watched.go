package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// The service only watches the work that peers choose themselves. Unless a workload declares such a subscription, it
// has a row, but no record of its own.

// isWatched reports whether the service chooses no owner in a group.
func isWatched(v *state.State, group string) bool {
	switch {
	case v.Workloads.Of(group).WatchOnly:
		return true
	case !v.UsesClaims(group), v.Peers.Workers(group) > 0, v.Rollouts.Current(group) != nil:
		return false
	}
	// A sidecar without work does not change the kind of a group whose placed workers are all down.
	return v.Fleets.Get(group) == nil ||
		slices.ContainsFunc(
			healthyIn(v, group).First(maxSampled),
			func(p *state.Peer) bool { return len(p.Serves) > 0 },
		)
}

func healthyIn(v *state.State, group string) state.List[*state.Peer] {
	return v.Peers.Select(group, "", "", func(p *state.Peer) bool { return p.Status == model.StatusHealthy })
}

// isUndeclared reports whether a subscription without a record runs, or needs an owner.
func isUndeclared(v *state.State, k model.SubscriptionKey) bool {
	return v.Placements.Get(state.Name(k.Group, k.Subscription)) == nil && v.Row(k.Group, k.Subscription) != state.NoRow
}

// leftBy returns the peer that has an unresolved orphan of a subscription, or nil.
func leftBy(v *state.State, k model.SubscriptionKey) *state.Peer {
	p := v.Peers.OrphanOwner(k.Group, k.Subscription)
	if p != nil && p.Episode.Find(k.Subscription).State != model.OrphanResolved {
		return p
	}
	return nil
}

// checkGroup returns ErrNotFound unless a group has a peer, a subscription or a workload.
func checkGroup(v *state.State, group string) error {
	if group == "" || !v.HasGroup(group) && v.Workloads.Get(group) == nil && v.Fleets.Get(group) == nil {
		return model.NotFound("group", group)
	}
	return nil
}

// AnyWorkload is Workload for a group of either kind.
func (rd *Reader) AnyWorkload(group string) (Workload, error) {
	v := rd.view()
	if err := checkGroup(v, group); err != nil {
		return Workload{}, err
	}
	w := rd.DescribeWorkload(v, group)
	w.Counts = countsOf(w.Health.Tally)
	return w, nil
}

// AnyPlacement is Placement together with Runs, for a subscription of either kind.
func (rd *Reader) AnyPlacement(k model.SubscriptionKey) (Placement, []Run, error) {
	v := rd.view()
	if _, err := rd.Placement(k); err != nil && !isUndeclared(v, k) {
		return Placement{}, nil, err
	}
	return rd.describeAny(v, rd.now(), k), rd.Runs(k), nil
}

// AnyPlacements is Placements, followed by the undeclared subscriptions that peers have chosen.
func (rd *Reader) AnyPlacements(group string, p model.Page) (model.List[Placement], error) {
	v := rd.view()
	if err := checkGroup(v, group); err != nil {
		return model.List[Placement]{}, err
	}
	declared := mapped(v.Placements.Select(group), func(x *state.Placement) model.SubscriptionKey {
		return model.SubscriptionKey{Group: group, Subscription: x.Subscription}
	})
	list := listing[model.SubscriptionKey, Placement]{
		kind: "g", of: state.Union(declared.WithRank("0"), v.Undeclared(group).WithRank("1")),
		show: func(k model.SubscriptionKey) Placement { return rd.describeAny(v, rd.now(), k) },
	}
	return list.page(p)
}

// describeAny is DescribePlacement for a subscription that may have no record.
func (rd *Reader) describeAny(v *state.State, now time.Time, k model.SubscriptionKey) Placement {
	if x := v.Placements.Get(state.Name(k.Group, k.Subscription)); x != nil {
		return rd.DescribePlacement(v, x)
	}
	p := Placement{Status: health.Of(v, now, k), Undeclared: true}
	p.Group = k.Group
	p.Subscription = k.Subscription
	p.Phase = model.PhaseFree
	p.Since = cmp.Or(p.Status.Since, now)
	if p.Status.State == health.Waiting {
		p.DownSince = p.Since
		p.Unserved = p.Status.NeedsPerson
	}
	rd.addPeers(v, &p)
	return p
}
