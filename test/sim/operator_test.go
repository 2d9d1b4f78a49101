package sim

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// steer moves a subscription, cordons or uncordons a worker, or changes a weight. The runs with faults are too short
// for a weighing, so the weight is queued directly.
func (f *fleet) steer(p *process) {
	sub := model.SubscriptionKey{Group: "g", Subscription: fmt.Sprint("s", 1+f.rnd.IntN(6))}
	who := model.PeerKey{Group: "g", InstanceID: p.ID}
	to := []string{"", p.ID}[f.rnd.IntN(2)]
	weight := []int{0, 5, 60, 300, 900}[f.rnd.IntN(5)]
	choice := f.rnd.IntN(10)
	f.logf("steer %d: %v, %v, %q, %d", choice, sub, who, to, weight)
	f.ask(&worker{}, func(ctx context.Context, r *replica) (err error) {
		switch {
		case choice < 3:
			_, err = r.Move(ctx, sub, to)
		case choice < 4:
			_, err = r.Cordon(ctx, who, "")
		case choice < 6:
			err = r.Uncordon(ctx, who)
		default:
			err = r.Change(ctx, func(d *state.Draft) error {
				d.QueueWeight(state.Name("g", sub.Subscription), weight)
				return nil
			})
		}
		return err
	})
}

func (f *fleet) uncordonAll() {
	for _, p := range f.stored().Peers.All() {
		if p.Cordoned() {
			f.operate(func(ctx context.Context, r *replica) error { return r.Uncordon(ctx, p.Key()) })
		}
	}
}

// checkCordon: a worker that was cordoned before and after an entry has got no subscription in it, except one that
// it was running.
func (f *fleet) checkCordon(before, after *state.State, old, x *state.Placement) {
	name := state.Name("g", x.Owner.ID)
	was, is := before.Peers.Get(name), after.Peers.Get(name)
	throughout := was.Cordoned() && is.Cordoned() && was.Cordon.Since.Equal(is.Cordon.Since)
	throughout = throughout && x.Reason != state.ForAdoption
	if throughout && (old == nil || old.Owner != x.Owner) {
		f.failf("the cordoned %v got %s", x.Owner, x.Subscription)
	}
}

// imbalance names a subscription that could move to the least loaded worker with room, or is "". Without weights, the
// counts may differ by one.
func (f *fleet) imbalance() string {
	s := f.stored()
	loads := map[string]int{}
	for _, p := range f.living() {
		loads[p.ID] = 0
		for sub := range p.running {
			loads[p.ID] += s.Placements.Get(state.Name("g", sub)).Weight()
		}
	}
	slack := state.AverageWeight
	if s.Placements.HasWeights("g") {
		slack = s.Placements.Weight("g") / len(loads) * 3 / 10
	} else if s.Fleets.Get("g").Relaxed {
		return ""
	}
	least := slices.Max(slices.Collect(maps.Values(loads)))
	for id, load := range loads {
		if p := s.Peers.Get(state.Name("g", id)); !p.Placed() || s.Placements.Count("g", id) < p.Placement.Capacity {
			least = min(least, load)
		}
	}
	for _, x := range s.Placements.All() {
		if least+x.Weight()+slack <= loads[x.Owner.ID] {
			return fmt.Sprintf("%s with the weight %d should move; the loads are %v", x.Subscription, x.Weight(), loads)
		}
	}
	return ""
}

// checkOwners: what a router gets from a leader is the stored map, at most 100 ms late.
func (f *fleet) checkOwners() {
	f.sleep(100 * time.Millisecond)
	for _, r := range f.replicas {
		if r.term.get() == "" || r.held {
			continue
		}
		got := map[string]string{}
		for _, owner := range r.Reader().Owners("g").Owners {
			for _, sub := range owner.Subscriptions {
				got[sub] = owner.InstanceID
			}
		}
		want := map[string]string{}
		for _, x := range r.View().Placements.All("g") {
			if id := x.ServingOn(); id != "" {
				want[x.Subscription] = id
			}
		}
		if !maps.Equal(got, want) {
			f.failf("a router gets %v instead of %v", got, want)
		}
	}
}

func TestScenarioARouterLearnsThatASubscriptionHasStopped(t *testing.T) {
	scenario(t, 2, 2, defaults, func(_ *testing.T, f *fleet) {
		f.checkOwners()
		f.remedy(model.RemedyRestart, "s1")
		f.checkOwners()
	})
}

func TestScenarioTheOwnersVersionGrowsAcrossLeaders(t *testing.T) {
	scenario(t, 2, 2, defaults, func(t *testing.T, f *fleet) {
		before := f.leader().Reader().Owners("g").Version
		f.elect()
		f.recover()
		f.kill(f.living()[0])
		f.pass(45 * time.Second)
		f.checkOwners()
		assert.Greater(t, f.leader().Reader().Owners("g").Version, before)
	})
}
