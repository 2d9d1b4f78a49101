package coordinator

import (
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// peer is one as readers see it: what is recorded, and what its heartbeats say.
func (c *Coordinator) peer(v *state.State, r *state.Peer) Peer {
	now, seen := c.opts.Now(), c.presence.Sighting(r.Name())
	p := Peer{
		Group: r.Group, InstanceID: r.ID, Status: r.Status, Overdue: r.Overdue,
		LastSeen:      latest(r.LastSeen, seen.LastSeen),
		Subscriptions: r.Serves, Labels: r.Labels, Incarnation: r.Incarnation, FirstSeen: r.FirstSeen,
		Intervals: seen.Intervals, Stuck: r.Stuck != nil, Flapping: r.Flapping,
		EndUncertain: r.EndUncertain(), Assigned: v.Assignments.CountFor(r.Group, r.ID),
		HeartbeatTimeout: c.rules.Timeout(r.Group), Directives: c.directives(v, r.Group, r.ID),
		IDConflict: rules.HasIDConflict(r, now, c.rules.Timeout(r.Group)) && r.IDConflict.Confirmed,
	}
	if !seen.ReceivedAt.IsZero() {
		p.LastHeartbeat = &HeartbeatView{
			Timestamp: seen.Timestamp, ReceivedAt: seen.ReceivedAt, Subscriptions: r.Reported,
			InFlightCount: seen.InFlightCount, IsLeader: seen.IsLeader, LoadFactor: seen.LoadFactor,
		}
		if seen.HasProgress {
			p.LastHeartbeat.Progress = &seen.Progress
			if seen.InFlightCount > 0 {
				p.ProgressAt = seen.ProgressAt
			}
		}
	}
	if seen.Known {
		skew := -seen.Offset
		p.ClockSkew = &skew
	}
	if r.Flapping {
		p.FlappingUntil = r.Swings[len(r.Swings)-1].Add(model.FlappingWindow)
	}
	for range r.Episode.Open() {
		p.OpenOrphans++
	}
	if r.Drain != nil {
		left := time.Duration(0)
		if r.Status == model.StatusDraining {
			left = max(r.Drain.Deadline.Sub(now), 0)
		}
		p.Shutdown, p.TimeRemaining = shutdown(r), &left
		if r.Overdue {
			p.OverdueSince = r.Drain.Deadline
		}
	}
	return p
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// Peer reads one peer.
func (c *Coordinator) Peer(k model.PeerKey) (Peer, error) {
	v := c.View()
	if r := v.Peers.Get(state.Name(k.Group, k.InstanceID)); r != nil {
		return c.peer(v, r), nil
	}
	return Peer{}, model.NotFound("peer", k.Group+"/"+k.InstanceID)
}

// Peers pages peers by group, then instance id, or in the order that the query asks for.
func (c *Coordinator) Peers(q PeerQuery) (model.List[Peer], error) {
	v := c.View()
	inClass := func(r *state.Peer) bool { return matchesPeerClass(&q, r) }
	list := listing[*state.Peer, Peer]{
		kind: "p", of: candidates(v, &q, inClass), bounded: true,
		show: func(r *state.Peer) Peer { return c.peer(v, r) },
	}
	indexed := q.Q == "" && q.Subscription == "" && len(q.Labels) <= 1
	switch {
	case q.Order == OrderUrgency && indexed && len(q.Labels) == 0:
		list.kind, list.of = "p/"+string(q.Order), v.Peers.MostUrgent(q.Group, inClass)
	case q.Order != "" && list.of.Len <= maxExamined:
		list.kind, list.of = "p/"+string(q.Order), c.sorted(&q, list.of)
	case !indexed:
		list.matches = func(r *state.Peer) bool { return matchesPeer(&q, r) }
		if q.Q != "" && list.of.Len > maxExamined {
			list.of = exactFirst(list.of, exactPeers(v, &q), byPlace)
		}
	}
	return list.page(q.Page)
}

// candidates lists the peers that a query can be about, by name, from the index that leaves the fewest.
func candidates(v *state.State, q *PeerQuery, inClass func(*state.Peer) bool) state.List[*state.Peer] {
	lists := []state.List[*state.Peer]{v.Peers.Select(q.Group, "", "", inClass)}
	for label, value := range q.Labels {
		if label == "" { // no peer has it, and the index takes it for any
			return state.Union[*state.Peer]()
		}
		lists = append(lists, v.Peers.Select(q.Group, label, value, inClass))
	}
	if q.Subscription != "" {
		lists = append(lists, peersOf(v, q.Group, q.Subscription))
	}
	return slices.MinFunc(lists, func(a, b state.List[*state.Peer]) int { return a.Len - b.Len })
}

func peersOf(v *state.State, group, subscription string) state.List[*state.Peer] {
	return state.Union(v.Peers.Serving(group, subscription), v.Peers.FormerlyServing(group, subscription))
}

// exactPeers are those whose id is the searched text, by name.
func exactPeers(v *state.State, q *PeerQuery) map[string]*state.Peer {
	hits := map[string]*state.Peer{}
	for group := range groupsOf(v, q.Group) {
		if p := v.Peers.Get(state.Name(group, q.Q)); p != nil {
			hits[p.Name()] = p
		}
	}
	return hits
}

// groupsOf yields one group, or all for "".
func groupsOf(v *state.State, group string) iter.Seq[string] {
	if group == "" {
		return groupNames(v)
	}
	return slices.Values([]string{group})
}

func groupNames(v *state.State) iter.Seq[string] {
	return func(yield func(string) bool) { v.Groups().From("")(func(name, _ string) bool { return yield(name) }) }
}

func matchesPeerClass(q *PeerQuery, r *state.Peer) bool {
	switch {
	case q.Overdue && !r.Overdue,
		q.Leaving && !r.Leaving(),
		q.HideEnded && r.Status == model.StatusTerminated && !r.Leaving() && !r.HasOrphans(),
		q.Stuck && r.Stuck == nil,
		q.Flapping && !r.Flapping:
		return false
	}
	status := r.Status
	if q.Dashboard {
		status = shownStatus(r)
	}
	return len(q.Status) == 0 || slices.Contains(q.Status, status)
}

// shownStatus does not call a peer terminated that may still work.
func shownStatus(r *state.Peer) model.Status {
	switch {
	case r.EndUncertain():
		return model.StatusDraining
	case r.Overdue:
		return ""
	}
	return r.Status
}

func matchesPeer(q *PeerQuery, r *state.Peer) bool {
	switch {
	case q.Group != "" && q.Group != r.Group,
		!matchesPeerClass(q, r),
		q.Subscription != "" && !slices.Contains(r.Serves, q.Subscription),
		!containsFold(r.ID, q.Q) && (!q.Dashboard || !slices.Contains(r.Serves, q.Q)):
		return false
	}
	for label, value := range q.Labels {
		if got, is := r.Labels[label]; !is || got != value {
			return false
		}
	}
	return true
}

// OrphanedSubscriptions are those of the peers of a group that are gone, covered or not.
func (c *Coordinator) OrphanedSubscriptions(group string) map[string][]string {
	gone := map[string][]string{}
	for _, p := range c.View().Peers.Select(group, "", "", (*state.Peer).Gone).From("") {
		if len(p.Serves) > 0 {
			gone[p.ID] = p.Serves
		}
	}
	return gone
}

// Conflicts lists the first subscriptions that more than one healthy peer serves for longer than a timeout.
func (c *Coordinator) Conflicts(group string, limit int) (list []Conflict) {
	v := c.View()
	for _, r := range v.Conflicts.Announced(group).From("") {
		if len(list) == limit {
			break
		}
		by, _ := named(v.Peers.Serving(r.Group, r.Subscription))
		list = append(list, Conflict{Group: r.Group, Subscription: r.Subscription, Peers: by, Since: r.Since})
	}
	return list
}
