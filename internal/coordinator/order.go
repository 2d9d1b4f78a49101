package coordinator

import (
	"fmt"
	"math"

	"github.com/coordsvc/coordsvc/internal/state"
)

// PeerOrder is how a list of peers is ordered.
type PeerOrder string

// The orders; the zero value is by group, then instance id, which also decides between equals in the others.
const (
	// OrderUrgency is: gone with open orphans (oldest first), leaving (earliest deadline first), stuck, stale,
	// healthy, terminated.
	OrderUrgency PeerOrder = "urgency"
	// OrderLastSeen begins with the longest silence.
	OrderLastSeen PeerOrder = "last_seen"
	// OrderLoad begins with the highest load factor.
	OrderLoad PeerOrder = "load"
	// OrderLabel is by the value of one label, then by urgency; peers without it come last.
	OrderLabel PeerOrder = "label"
)

// sorted lists the matching peers in the order that a query asks for.
func (c *Coordinator) sorted(q *PeerQuery, peers state.List[*state.Peer]) state.List[*state.Peer] {
	byPlace := map[string]*state.Peer{}
	for name, r := range peers.From("") {
		if matchesPeer(q, r) {
			byPlace[c.place(q, r)+name] = r
		}
	}
	return state.Sorted(byPlace)
}

// place is where a peer stands in the order of a query, before its name decides.
func (c *Coordinator) place(q *PeerQuery, r *state.Peer) string {
	switch q.Order {
	case OrderUrgency:
		return urgency(r)
	case OrderLastSeen:
		lastSeen := latest(r.LastSeen, c.presence.LastSeen(r.Name()))
		if lastSeen.IsZero() {
			return fmt.Sprintf("%020d", int64(math.MaxInt64)) // those that were never heard come last
		}
		return fmt.Sprintf("%020d", lastSeen.UnixNano())
	case OrderLoad:
		const most = 1e12
		return fmt.Sprintf("%020d", int64((most-min(max(c.presence.Newest(r.Name()).LoadFactor, 0), most))*1e6))
	case OrderLabel:
		if value, is := r.Labels[q.OrderLabel]; is {
			return "0" + value + "\x00" + urgency(r)
		}
		return "1" + urgency(r)
	}
	return ""
}

func urgency(r *state.Peer) string {
	rank, since := r.Urgency()
	return rank + since
}
