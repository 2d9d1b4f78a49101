package peers

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// UpdateConflicts records a conflict for each subscription that several healthy peers serve, and ends it once only one
// does. Jobs and shared subscriptions have no conflicts.
func (r Rules) UpdateConflicts(d *state.Draft, group string, subs []string) {
	shared := r.Settings(d, group).Shared
	for _, sub := range subs {
		var by []string
		if !shared && d.Jobs.Of(group, sub) == nil {
			by = rivalIDs(d, group, sub)
		}
		name := state.Name(group, sub)
		c := d.Conflicts.Get(name)
		switch {
		case c == nil && len(by) > 1:
			d.PutConflict(&state.Conflict{
				Group: group, Subscription: sub, Since: d.Now.UTC(),
				AnnounceAt: d.Now.Add(r.Timeout(d, group) + 1).UTC(),
			})
		case c != nil && len(by) < 2:
			d.EndConflict(name)
			if c.Announced {
				d.Emit(model.EventSubscriptionConflictResolved, model.EventData{
					Group: group, Incident: c.Incident, Subscription: sub, Peers: by,
				})
			}
		}
	}
}

// rivalIDs returns the ids of the ordinary workers that serve a subscription.
func rivalIDs(d *state.Draft, group, sub string) (ids []string) {
	for _, p := range ordinaryOwners(&d.State, group, sub, maxNamed) {
		ids = append(ids, p.ID)
	}
	return ids
}

// AnnounceConflicts emits subscription.conflict once two of a conflict's peers have both sent heartbeats for a whole
// timeout. A killed process counts as healthy for a while, but it sends nothing, so it conflicts with no successor.
func (r Rules) AnnounceConflicts(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Conflicts.Unannounced(d.Now)) {
		c := *old
		c.Announced = longestOverlap(d, &c) >= r.Timeout(d, c.Group)
		if c.Announced {
			c.InIncident = incidents.Join(d, &c)
		} else {
			c.AnnounceAt = r.afterNextHeartbeat(d, c.Group)
		}
		d.PutConflict(&c)
		if c.Announced {
			d.Emit(model.EventSubscriptionConflict, model.EventData{
				Group: c.Group, Incident: c.Incident, Subscription: c.Subscription,
				Peers: rivalIDs(d, c.Group, c.Subscription),
			})
		}
	}
}

// longestOverlap returns the longest time in a conflict during which two of its peers have both sent heartbeats.
func longestOverlap(d *state.Draft, c *state.Conflict) (longest time.Duration) {
	runners := ordinaryOwners(&d.State, c.Group, c.Subscription, maxRunners)
	began := make(map[*state.Peer]time.Time, len(runners))
	for _, p := range runners {
		began[p] = model.Later(c.Since, p.FirstSeen)
		if len(p.Earlier) == 0 { // a restart under the same id does not interrupt a conflict
			runs := p.OpenRuns()
			began[p] = model.Later(began[p], runs.Began(c.Subscription))
		}
	}
	slices.SortFunc(runners, func(a, b *state.Peer) int { return began[a].Compare(began[b]) })
	var earlierUntil time.Time
	for i, p := range runners {
		heard := d.LastHeard(p)
		if i > 0 {
			longest = max(longest, model.Earlier(earlierUntil, heard).Sub(began[p]))
		}
		earlierUntil = model.Later(earlierUntil, heard)
	}
	return longest
}
