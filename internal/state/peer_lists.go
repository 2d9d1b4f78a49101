package state

import (
	"iter"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// class returns a key part that encodes the peer's status and whether it is leaving, overdue, stuck, flapping, has
// orphans, was replaced or is a job's run.
func (p *Peer) class() string {
	return string(p.Status) +
		flags(p.Leaving(), p.Overdue, p.Stuck != nil, p.Flapping, p.HasOrphans(), p.WasReplaced(), p.IsJobRun())
}

// WasReplaced reports whether the peer is stale, and all of its subscriptions have been taken over or dismissed.
func (p *Peer) WasReplaced() bool {
	return p.Status == model.StatusStale && len(p.Serves) > 0 && !p.HasOrphans() && !p.IsJobRun()
}

// classKeys indexes a peer by its status and flags. It generates one key for each of the peer's labels, and one for
// queries without a label filter.
func (p *Peer) classKeys(keys *table.Keys) {
	class := p.class()
	keys.Add("", "", class)
	for label, value := range p.Labels {
		keys.Add(label, value, class)
	}
}

// Classes yields one sorted list of peers for each combination of status and flags. Each list comes with one of its
// peers as a sample. The group and the label are filters, and an empty one matches every peer.
func (t *Peers) Classes(group, label, value string) iter.Seq2[*Peer, List[*Peer]] {
	return func(yield func(*Peer, List[*Peer]) bool) {
		for _, in := range t.Span(t.byClass, label, value).Branches() {
			in = in.InGroup(group)
			if name, found := in.First(""); found && !yield(t.Get(name), listOf(in, t.ReadName)) {
				return
			}
		}
	}
}

// Select lists the peers that match the given group and label, and for which keep returns true. They are sorted by
// name.
//
// For speed, keep is called for only one sample of each kind of peer. So keep may test only the status and the flags.
func (t *Peers) Select(group, label, value string, keep func(*Peer) bool) List[*Peer] {
	var lists []List[*Peer]
	for p, list := range t.Classes(group, label, value) {
		if keep(p) {
			lists = append(lists, list)
		}
	}
	return Union(lists...)
}

// LabelValues yields the distinct values that a label has in any group, sorted.
func (t *Peers) LabelValues(label string) iter.Seq[string] { return t.Span(t.byClass, label).Parts() }

// These are the ranks that Urgency returns, the most urgent first.
const (
	rankOrphaned   = "0"
	rankLeaving    = "1"
	rankStuck      = "2"
	rankStale      = "3"
	rankHealthy    = "4"
	rankTerminated = "5"
)

// Urgency returns two sort keys for the dashboard, which shows the most urgent peers first. The first key ranks the
// peer's condition. The second is a time that breaks ties, or "".
func (p *Peer) Urgency() (rank, since string) {
	switch {
	case p.Leaving() && p.Drain != nil:
		return rankLeaving, timeKey(p.Drain.Deadline)
	case p.Gone() && p.HasOrphans():
		return rankOrphaned, timeKey(p.Episode.OpenedAt)
	case p.Stuck != nil:
		return rankStuck, ""
	case p.Status == model.StatusStale:
		return rankStale, ""
	case p.Status == model.StatusTerminated:
		return rankTerminated, ""
	}
	return rankHealthy, ""
}

func (p *Peer) urgencyKeys(keys *table.Keys) {
	if _, since := p.Urgency(); since != "" {
		keys.Add("", p.class(), since)
		keys.Add(p.Group, p.class(), since)
	}
}

// MostUrgent lists a group's peers that pass a filter, the most urgent first.
func (t *Peers) MostUrgent(group string, keep func(*Peer) bool) List[*Peer] {
	var lists []List[*Peer]
	for p, list := range t.Classes(group, "", "") {
		if !keep(p) {
			continue
		}
		rank, since := p.Urgency()
		if since != "" {
			list = listOf(t.Span(t.byUrgency, group, p.class()), func(key string) (string, *Peer) {
				_, listed := t.ReadSortKey(key)
				return key, listed
			})
		}
		lists = append(lists, list.WithRank(rank))
	}
	return Union(lists...)
}

// Serving lists the healthy peers that serve a subscription. An empty group selects all groups.
func (t *Peers) Serving(group, subscription string) List[*Peer] {
	return listOf(t.Span(t.byServed, subscription, serving).InGroup(group), t.ReadName)
}

// FormerlyServing lists the peers that had a subscription when they left, or that dropped it.
func (t *Peers) FormerlyServing(group, subscription string) List[*Peer] {
	return listOf(t.Span(t.byServed, subscription, served).InGroup(group), t.ReadName)
}

// Subscriptions lists the subscriptions that the peers of a group ("" for all) serve, or served when they left.
func (t *Peers) Subscriptions(group string) List[model.SubscriptionKey] {
	return listOf(t.CountedKeys(t.subscriptionCounts).InGroup(group), readSubscriptionKey)
}
