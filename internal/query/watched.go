package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A watched worker's subscription has no stored record of its own, unless a workload declares it. The functions in this
// file derive its state from the workers' records.

// isWatched reports whether a group's workers choose their own work, so that the service only watches it.
func isWatched(v *state.State, group string) bool {
	switch {
	case v.Workloads.Of(group).WatchOnly:
		return true
	case v.Peers.Workers(group) > 0, v.Rollouts.Current(group) != nil:
		return false
	case !v.UsesClaims(group): // a rollout can outlast the records of its workers
		return v.WatchedRollouts.Current(group) != nil
	}
	// A sidecar without work must not make a group count as watched while its placed workers are all down.
	return v.Fleets.Get(group) == nil ||
		slices.ContainsFunc(
			healthyIn(v, group).First(maxSampled),
			func(p *state.Peer) bool { return len(p.Serves) > 0 },
		)
}

func healthyIn(v *state.State, group string) state.List[*state.Peer] {
	return v.Peers.Select(group, "", "", func(p *state.Peer) bool { return p.Status == model.StatusHealthy })
}

// isUndeclared reports whether a subscription has no placement, but is running or needs an owner.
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

// AnyWorkload is like Workload, but also works for a watched group without a declaration, and counts undeclared
// subscriptions too.
func (rd *Reader) AnyWorkload(group string) (Workload, error) {
	v := rd.view()
	if err := checkGroup(v, group); err != nil {
		return Workload{}, err
	}
	w := rd.DescribeWorkload(v, group)
	w.Counts = countsOf(w.Health.Tally)
	return w, nil
}

// AnyPlacement returns a subscription and its runs, whether it is placed or watched.
func (rd *Reader) AnyPlacement(k model.SubscriptionKey) (Placement, []Run, error) {
	v := rd.view()
	if _, err := rd.Placement(k); err != nil && !isUndeclared(v, k) {
		return Placement{}, nil, err
	}
	return rd.describeAny(v, rd.now(), k), rd.Runs(k), nil
}

// AnyPlacements is like Placements, and also lists the undeclared subscriptions of watched workers, at the end.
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

// describeAny is like DescribePlacement, for a subscription that may have no stored placement.
func (rd *Reader) describeAny(v *state.State, now time.Time, k model.SubscriptionKey) Placement {
	if x := v.Placements.Get(state.Name(k.Group, k.Subscription)); x != nil {
		return rd.DescribePlacement(v, x)
	}
	p := Placement{Status: health.Of(v, now, k)}
	p.Undeclared = v.Workloads.Of(k.Group).Jobs[k.Subscription] == 0
	p.Group = k.Group
	p.Subscription = k.Subscription
	p.Phase = model.PhaseFree
	p.Since = cmp.Or(p.Status.Since, now)
	if row := v.Row(k.Group, k.Subscription); p.Status.State == health.Waiting || row == state.RowUnserved {
		p.DownSince = p.Since
		p.Placement = p.WithAlarm(p.Status.NeedsPerson)
	}
	rd.addPeers(v, &p)
	return p
}
