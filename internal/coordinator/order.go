package coordinator

import (
	"fmt"
	"math"

	"github.com/coordsvc/coordsvc/internal/service"
	"github.com/coordsvc/coordsvc/internal/state"
)

// sorted lists the matching peers in the order that a query asks for.
func (c *Coordinator) sorted(q *service.PeerQuery, peers state.List[*state.Peer]) state.List[*state.Peer] {
	byPlace := map[string]*state.Peer{}
	for name, r := range peers.From("") {
		if matchesPeer(q, r) {
			byPlace[c.place(q, r)+name] = r
		}
	}
	return state.Sorted(byPlace)
}

// place is where a peer stands in the order of a query, before its name decides.
func (c *Coordinator) place(q *service.PeerQuery, r *state.Peer) string {
	switch q.Order {
	case service.OrderUrgency:
		return urgency(r)
	case service.OrderLastSeen:
		heard := latest(r.Heard, c.presence.Heard(r.Name()))
		if heard.IsZero() {
			return fmt.Sprintf("%020d", int64(math.MaxInt64)) // those that were never heard come last
		}
		return fmt.Sprintf("%020d", heard.UnixNano())
	case service.OrderLoad:
		const most = 1e12
		return fmt.Sprintf("%020d", int64((most-min(max(c.presence.Newest(r.Name()).LoadFactor, 0), most))*1e6))
	case service.OrderLabel:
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
