package query

import (
	"iter"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// PeerQuery filters and pages peers.
type PeerQuery struct {
	model.Page
	Team         model.Team
	Group        string
	Status       []model.Status
	Subscription string
	// Q matches a substring of the instance id, case-insensitively.
	Q      string
	Labels map[string]string
	// Overdue keeps only the peers that still have work in flight after their drain deadline.
	Overdue bool
	// If Dashboard is true, the Status filter uses the statuses that the dashboard shows. The search text Q then also
	// matches a part of a subscription's name or of a label's value, and a whole label as key=value.
	Dashboard bool
	// Leaving keeps only the peers that announced their shutdown and may still be working.
	Leaving bool
	// HideEnded leaves out replaced peers, and terminated ones that have stopped and left no open orphan.
	HideEnded bool
	// Stuck and Flapping keep only the peers that are stuck, or flapping.
	Stuck, Flapping bool
	// Order is the sort order. If more than MaxExamined peers would have to be sorted, the list is sorted by name
	// instead.
	Order PeerOrder
	// OrderLabel is the label to sort by if Order is OrderLabel.
	OrderLabel string
}

// Peers returns one page of peers: by group and instance id, or in the query's order.
func (rd *Reader) Peers(q PeerQuery) (model.List[Peer], error) {
	v := rd.view()
	inClass := func(r *state.Peer) bool { return matchesPeerClass(&q, r) }
	ofGroup := func(group string) state.List[*state.Peer] { return candidates(v, group, &q, inClass) }
	list := listing[*state.Peer, Peer]{
		kind: "p", of: mergeTeamLists(v, q.Team, q.Group, ofGroup), bounded: true,
		show: func(r *state.Peer) Peer { return rd.describePeer(v, r) },
	}
	indexed := q.Q == "" && q.Subscription == "" && len(q.Labels) <= 1
	switch {
	case q.Order == OrderUrgency && indexed && len(q.Labels) == 0:
		list.kind = "p/" + string(q.Order)
		list.of = mergeTeamLists(v, q.Team, q.Group, func(group string) state.List[*state.Peer] {
			return v.Peers.MostUrgent(group, inClass)
		})
	case q.Order != "" && list.of.Len <= MaxExamined:
		list.kind = "p/" + string(q.Order)
		list.of = rd.sortPeers(v, &q, list.of)
	case !indexed:
		list.matches = q.Matches
		if q.Q != "" && list.of.Len > MaxExamined {
			list.of = exactFirst(list.of, exactPeers(v, &q), ownKey)
		}
	}
	return list.page(q.Page)
}

// HasPeer reports whether a peer has a record.
func (rd *Reader) HasPeer(k model.PeerKey) bool { return rd.view().Peers.Get(state.PeerName(k)) != nil }

// candidates returns a superset of the peers that match a query, sorted by name. It uses the most selective index.
func candidates(v *state.State, group string, q *PeerQuery, inClass func(*state.Peer) bool) state.List[*state.Peer] {
	lists := []state.List[*state.Peer]{v.Peers.Select(group, "", "", inClass)}
	for label, value := range q.Labels {
		// No peer has an empty label, but the index would treat it as "any".
		if label == "" {
			return state.Union[*state.Peer]()
		}
		lists = append(lists, v.Peers.Select(group, label, value, inClass))
	}
	if key, value, found := cutLabel(q.Q); found && q.Dashboard && lists[0].Len > MaxExamined {
		lists = append(lists, v.Peers.Select(group, key, value, inClass))
	}
	if q.Subscription != "" {
		lists = append(lists, peersOf(v, group, q.Subscription))
	}
	return slices.MinFunc(lists, func(a, b state.List[*state.Peer]) int { return a.Len - b.Len })
}

func peersOf(v *state.State, group, subscription string) state.List[*state.Peer] {
	return state.Union(v.Peers.Serving(group, subscription), v.Peers.FormerlyServing(group, subscription))
}

// exactPeers returns the peers whose instance id equals the search text, keyed by name.
func exactPeers(v *state.State, q *PeerQuery) map[string]*state.Peer {
	hits := map[string]*state.Peer{}
	for group := range groupsOf(v, q.Group) {
		if p := v.Peers.Get(state.Name(group, q.Q)); p != nil && q.Team.Has(group) {
			hits[p.Name()] = p
		}
	}
	return hits
}

// groupsOf yields the given group, or all groups for "".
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
	case r.IsJobRun() && !q.Stuck && !q.Overdue,
		q.Overdue && !r.Overdue,
		q.Leaving && !r.Leaving(),
		q.HideEnded && hasEnded(r),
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

func hasEnded(r *state.Peer) bool {
	return r.Status == model.StatusTerminated && !r.Leaving() && !r.HasOrphans() || r.WasReplaced()
}

// shownStatus returns the status that the dashboard shows. A terminated peer that may still work is shown as draining,
// or without a status if it is overdue.
func shownStatus(r *state.Peer) model.Status {
	switch {
	case r.EndUncertain():
		return model.StatusDraining
	case r.Overdue:
		return ""
	}
	return r.Status
}

// Matches reports whether a peer passes all filters of the query.
func (q *PeerQuery) Matches(r *state.Peer) bool {
	switch {
	case q.Group != "" && q.Group != r.Group,
		!matchesPeerClass(q, r),
		q.Subscription != "" && !slices.Contains(r.Serves, q.Subscription),
		!containsFold(r.ID, q.Q) && (!q.Dashboard || !matchesSearch(r, q.Q)):
		return false
	}
	for label, value := range q.Labels {
		if got, is := r.Labels[label]; !is || got != value {
			return false
		}
	}
	return true
}

// matchesSearch reports whether a search text matches a peer's labels, group or subscriptions.
func matchesSearch(p *state.Peer, text string) bool {
	key, wanted, isPair := cutLabel(text)
	for label, value := range p.Labels {
		if containsFold(value, text) || isPair && strings.EqualFold(label, key) && strings.EqualFold(value, wanted) {
			return true
		}
	}
	return containsFold(p.Group, text) ||
		slices.ContainsFunc(p.Serves, func(name string) bool { return containsFold(name, text) })
}

func cutLabel(text string) (key, value string, found bool) {
	key, value, found = strings.Cut(text, "=")
	return strings.TrimSpace(key), strings.TrimSpace(value), found && key != ""
}
