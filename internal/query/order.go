package query

import (
	"math"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// PeerOrder is how a list of peers is ordered.
type PeerOrder string

// These are the sort orders for peers. The default is by group and instance id, which also breaks ties in the others.
const (
	// OrderUrgency lists departed peers with open orphans first (oldest first), and then draining peers (earliest
	// deadline first). Stuck, stale, healthy and terminated peers follow.
	OrderUrgency PeerOrder = "urgency"
	// OrderLastSeen lists the peer with the oldest last heartbeat first.
	OrderLastSeen PeerOrder = "last_seen"
	// OrderLoad begins with the highest load factor.
	OrderLoad PeerOrder = "load"
	// OrderLabel sorts by the value of one label, and then by urgency. Peers without the label come last.
	OrderLabel PeerOrder = "label"
)

// sortPeers reads all matching peers, and sorts them in the query's order.
func (rd *Reader) sortPeers(v *state.State, q *PeerQuery, peers state.List[*state.Peer]) state.List[*state.Peer] {
	candidates := peers.From("")
	if 2*peers.Len > v.Peers.Len() { // for most of the table, a scan is faster than a lookup for each index key
		candidates = v.Peers.All()
	}
	matching := make([]state.Keyed[*state.Peer], 0, peers.Len)
	for name, r := range candidates {
		if q.Matches(r) {
			matching = append(matching, state.Keyed[*state.Peer]{SortKey: rd.sortKey(q, name, r) + name, Record: r})
		}
	}
	return state.SortedByKey(matching)
}

// In the order by label, peers with the label sort before those without it.
const (
	rankLabelled   = "0"
	rankUnlabelled = "1"
)

// sortKey returns a peer's key in the query's order. The caller appends the peer's name to break ties.
func (rd *Reader) sortKey(q *PeerQuery, name string, r *state.Peer) string {
	switch q.Order {
	case OrderUrgency:
		return urgency(r)
	case OrderLastSeen:
		lastSeen := model.Later(r.LastSeen, rd.monitor.Presence.LastSeen(name))
		if lastSeen.IsZero() {
			return state.SortableUint(math.MaxInt64) // peers without any heartbeat come last
		}
		return state.SortableUint(uint64(lastSeen.UnixNano()))
	case OrderLoad:
		const most = 1e12
		load := min(max(rd.monitor.Presence.Newest(name).LoadFactor, 0), most)
		return state.SortableUint(uint64((most - load) * 1e6))
	case OrderLabel:
		if value, is := r.Labels[q.OrderLabel]; is {
			return rankLabelled + value + "\x00" + urgency(r)
		}
		return rankUnlabelled + urgency(r)
	}
	return ""
}

func urgency(r *state.Peer) string {
	rank, since := r.Urgency()
	return rank + since
}
