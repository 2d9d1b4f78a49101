package peers

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// UpdateConflicts records a conflict for each subscription that several healthy peers serve, and ends it once only one
// does. A group with shared subscriptions has no conflicts.
func (r Rules) UpdateConflicts(d *state.Draft, group string, subs []string) {
	shared := r.Shared(group)
	for _, sub := range subs {
		var by []string
		if !shared {
			by = ServingIDs(d, group, sub, "")
		}
		name := state.Name(group, sub)
		c := d.Conflicts.Get(name)
		switch {
		case c == nil && len(by) > 1:
			d.PutConflict(&state.Conflict{
				Group: group, Subscription: sub, Since: d.Now.UTC(), AnnounceAt: d.Now.Add(r.Timeout(group) + 1).UTC(),
			})
		case c != nil && len(by) < 2:
			d.EndConflict(name)
			if c.Announced {
				d.Emit(model.EventSubscriptionConflictResolved, model.EventData{
					Group: group, Subscription: sub, Peers: by,
				})
			}
		}
	}
}

// AnnounceConflicts emits subscription.conflict for each conflict that has lasted longer than the heartbeat timeout.
func AnnounceConflicts(d *state.Draft) {
	for c := range state.WhileRoom(d, d.Conflicts.Unannounced(d.Now)) {
		announced := *c
		announced.Announced = true
		d.PutConflict(&announced)
		d.Emit(model.EventSubscriptionConflict, model.EventData{
			Group: c.Group, Subscription: c.Subscription, Peers: ServingIDs(d, c.Group, c.Subscription, ""),
		})
	}
}
