package query

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// LabelCount counts the peers with one value of a label.
type LabelCount struct {
	Value string
	// Without is true for the count of the peers that do not have the label.
	Without bool
	Peers   map[model.Status]int
	Total   int
	Overdue int
	// Orphaned counts peers with open orphans.
	Orphaned int
}

// LabelCounts counts the peers of a group ("" for all) by the values of a label, for at most limit values. The peers
// without the label come last. others counts the peers beyond the limit.
func (rd *Reader) LabelCounts(group, label string, limit int) (counts []LabelCount, others int) {
	v := rd.view()
	rest := LabelCount{Without: true, Peers: map[model.Status]int{}}
	for p, class := range v.Peers.Classes(group, "", "") {
		countClass(&rest, p, class.Len)
	}
	for value := range v.Peers.LabelValues(label) {
		n := LabelCount{Value: value, Peers: map[model.Status]int{}}
		for p, class := range v.Peers.Classes(group, label, value) {
			countClass(&n, p, class.Len)
			countClass(&rest, p, -class.Len)
		}
		if n.Total > 0 {
			counts = append(counts, n)
		}
		if len(counts) == limit || rest.Total == 0 {
			return counts, rest.Total
		}
	}
	if rest.Total > 0 {
		counts = append(counts, rest)
	}
	return counts, 0
}

// countClass adds n peers with the same status and flags as p to a count.
func countClass(to *LabelCount, p *state.Peer, n int) {
	if p.IsJobRun() {
		return
	}
	to.Total += n
	to.Peers[shownStatus(p)] += n
	if p.Overdue {
		to.Overdue += n
	}
	if p.HasOrphans() {
		to.Orphaned += n
	}
}
