package query

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Capacity says how many subscriptions a group's workers can take. A worker without a limit of its own has the
// service's limit.
type Capacity struct {
	// Workers counts the healthy workers that send can_serve and are not cordoned. Places adds up their capacities.
	Workers, Places int
	// Used counts the subscriptions that have an owner, even a draining one.
	Used int
	// ServiceLimit is --max-subscriptions if that limits a worker, and 0 if each has a lower capacity of its own.
	ServiceLimit int
	// CanLose is how many of the largest workers the group can lose before a subscription no longer fits. It is nil if
	// capacities alone cannot tell: without workers, if they offer different subscriptions, or if the group also has
	// watched workers.
	CanLose *int
}

func (rd *Reader) capacityOf(v *state.State, group string) Capacity {
	workers := v.Peers.CountWithStatus(group, model.StatusHealthy) -
		v.Peers.CountHealthyWatched(group) - v.Peers.Cordoned(group)
	return Capacity{
		Workers: workers, Places: v.Peers.TotalCapacity(group), Used: v.Placements.Owned(group),
		ServiceLimit: rd.rules.Placement().ServiceLimit(v, group), CanLose: losableWorkers(v, group),
	}
}

func losableWorkers(v *state.State, group string) *int {
	needed := v.Placements.CountIn(group, "") - v.Placements.CountIn(group, state.Paused)
	places := v.Peers.TotalCapacity(group)
	if needed == 0 || places == 0 || v.Peers.DifferentOffers(group) > 1 || v.Peers.CountHealthyWatched(group) > 0 ||
		v.Workloads.Of(group).WatchOnly {
		return nil
	}
	lost := 0
	spare := max(places-needed, 0)
	for capacity, workers := range v.Peers.Capacities(group) {
		n := min(workers, spare/max(capacity, 1))
		lost += n
		spare -= n * capacity
		if n < workers {
			break
		}
	}
	return &lost
}
