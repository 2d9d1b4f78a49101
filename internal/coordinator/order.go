package coordinator

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/coordination"
	"github.com/coordsvc/coordsvc/internal/service"
	"github.com/coordsvc/coordsvc/internal/state"
)

// The ranks of OrderUrgency: those with open orphans first, and among them as among the others the overdue. rest
// is the last one.
const (
	rankOverdue = iota
	rankDraining
	rankStale
	rankOther
	notOrphaned
	rest = notOrphaned + rankOther
)

func rankOf(r *state.Peer) int {
	rank := rankOther
	switch {
	case !r.Gone(): // also with orphans that it dropped: the peer itself is well
		return rest
	case r.Overdue:
		rank = rankOverdue
	case r.Status == coordination.StatusDraining:
		rank = rankDraining
	case r.Status == coordination.StatusStale:
		rank = rankStale
	}
	for range r.Episode.Open() {
		return rank
	}
	return rank + notOrphaned
}

// placed is a peer with its place in an order.
type placed struct {
	place string
	*state.Peer
}

func sortedPlaces(peers []placed) iter.Seq2[string, *state.Peer] {
	slices.SortFunc(peers, func(a, b placed) int { return cmp.Compare(a.place, b.place) })
	return func(yield func(string, *state.Peer) bool) {
		for _, p := range peers {
			if !yield(p.place, p.Peer) {
				return
			}
		}
	}
}

// sorted are peers in the order that a query asks for.
func (c *Coordinator) sorted(
	v *state.State, q *service.PeerQuery, names []string,
) func(string) iter.Seq2[string, *state.Peer] {
	return func(string) iter.Seq2[string, *state.Peer] {
		var peers []placed
		for _, name := range names {
			if r := v.Peers.Get(name); matchesPeer(q, r) {
				peers = append(peers, placed{c.place(q, r) + name, r})
			}
		}
		return sortedPlaces(peers)
	}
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

func urgency(r *state.Peer) string { return strconv.Itoa(rankOf(r)) }

// inTrouble are the names of the peers of a group that are not healthy; few: there are no more than one
// request looks at.
func inTrouble(v *state.State, group string) (names []string, few bool) {
	return candidates(v, &service.PeerQuery{
		Group: group,
		Status: slices.DeleteFunc(coordination.Statuses(), func(s coordination.Status) bool {
			return s == coordination.StatusHealthy
		}),
	})
}

// mostUrgent begins with those in trouble, so that it touches little more than the page; the rest follow
// by their names.
func mostUrgent(v *state.State, group string, troubled []string) func(string) iter.Seq2[string, *state.Peer] {
	last := strconv.Itoa(rest)
	return func(place string) iter.Seq2[string, *state.Peer] {
		return func(yield func(string, *state.Peer) bool) {
			var urgent []placed
			for _, name := range troubled {
				if r := v.Peers.Get(name); rankOf(r) != rest {
					urgent = append(urgent, placed{urgency(r) + name, r})
				}
			}
			for at, r := range sortedPlaces(urgent) {
				if at >= place && !yield(at, r) {
					return
				}
			}
			from, _ := strings.CutPrefix(place, last)
			if from == place { // not there yet
				from = ""
			}
			for name, r := range v.Peers.From(from, within(group)...) {
				if rankOf(r) == rest && !yield(last+name, r) {
					return
				}
			}
		}
	}
}
