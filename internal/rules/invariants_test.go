package rules

import (
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// checkInvariants checks what the comments of the records' fields promise. It runs after every entry of every test in
// this package, unless the fleet is large.
func checkInvariants(t require.TestingT, s *state.State) {
	if s.Peers.Len()+s.Placements.Len() > 100 {
		return
	}
	check := func(record any, invariants map[string]bool) {
		for invariant, holds := range invariants {
			require.True(t, holds, "%s: %+v", invariant, record)
		}
	}
	for _, x := range s.Placements.All() {
		check(x, placementInvariants(x))
	}
	require.Equal(t, tallyOfRows(s), s.Tally(""))
	for _, p := range s.Peers.All() {
		check(p, peerInvariants(p))
		if p.Episode != nil {
			for _, o := range p.Episode.Orphans {
				check(o, orphanInvariants(&o))
			}
		}
	}
}

// tallyOfRows counts without the index.
func tallyOfRows(s *state.State) (tally state.Tally) {
	names := map[model.SubscriptionKey]bool{}
	for _, x := range s.Placements.All() {
		names[model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription}] = true
	}
	for _, job := range s.Jobs.All() {
		names[model.SubscriptionKey{Group: job.Group, Subscription: job.Subscription}] = true
	}
	for _, k := range s.Peers.Subscriptions("").From("") {
		names[k] = true
	}
	for _, p := range s.Peers.All() {
		for _, drop := range p.Drops {
			names[model.SubscriptionKey{Group: p.Group, Subscription: drop.Subscription}] = true
		}
		for o := range p.Episode.Open() {
			names[model.SubscriptionKey{Group: p.Group, Subscription: o.Subscription}] = true
		}
	}
	for k := range names {
		if row := s.Row(k.Group, k.Subscription); row != state.NoRow {
			tally[row]++
		}
	}
	return tally
}

func placementInvariants(x *state.Placement) map[string]bool {
	free := x.Phase == model.PhaseFree
	stopping := x.Phase == model.PhaseStopping
	return map[string]bool{
		"an owner unless free":                                free == (x.Owner == state.Process{}),
		"no successor while it runs, unless that prepares it": x.Next == x.Preparer() || free || stopping,
		"no wait for a grant while it runs":                   x.NotBefore.IsZero() || free || stopping,
		"StoppedBy only while stopping":                       x.StoppedBy.IsZero() || stopping,
		"Returns and Retired only while free":                 (!x.AwaitsReturn && !x.Retired) || free,
		"a streak of known bad runs":                          0 <= x.Streak && x.Streak <= len(x.BadRuns),
		"few bad runs":                                        len(x.BadRuns) <= maxBadRuns,
		"no run while free":                                   !free || x.Run == state.RunState{},
		"an alarm only while it is down":                      !x.IsUnserved() || !x.DownSince.IsZero(),
	}
}

func peerInvariants(p *state.Peer) map[string]bool {
	terminated := p.Status == model.StatusTerminated
	draining := p.Status == model.StatusDraining
	finished := p.Drain != nil && !p.Drain.FinishedAt.IsZero()
	return map[string]bool{
		"a drain if draining or terminated":           (p.Drain != nil) == (terminated || draining),
		"Overdue and WorkFinished only if terminated": (!p.Overdue && !p.WorkFinished) || terminated,
		"HandsOver only in a drain":                   !p.HandsOver || p.Drain != nil,
		"a finished drain is terminated":              !finished || terminated,
		"a final drain is finished":                   p.Drain == nil || !p.Drain.Final || finished,
	}
}

func orphanInvariants(o *state.Orphan) map[string]bool {
	resolved := o.State == model.OrphanResolved
	return map[string]bool{
		"a resolution if resolved":    (o.Resolution != "") == resolved,
		"ResolvedAt if resolved":      !o.ResolvedAt.IsZero() == resolved,
		"a reason only for dismissal": o.Reason == "" || o.Resolution == model.ResolvedDismissed,
	}
}
