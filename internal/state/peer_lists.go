package state

import (
	"iter"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
)

// class encodes the peer's status and flags as one key. The indexes group peers by it, so that lists can filter without
// reading them.
func (p *Peer) class() string {
	return string(p.Status) + flags(p.Leaving(), p.Overdue, p.Stuck != nil, p.Flapping, p.HasOrphans())
}

// classKeys indexes a peer by class under each of its labels, and under the empty label for lists without a label
// filter.
func (p *Peer) classKeys(list func(key ...string)) {
	class := p.class()
	list("", "", class)
	for label, value := range p.Labels {
		list(label, value, class)
	}
}

// Classes splits the peers of a group that have a label's value into lists, each sorted by name. "" matches any group,
// and an empty label any peer. The peers of one list agree in Status, Leaving, Overdue, Stuck, Flapping and HasOrphans.
// Each list comes with its first peer as an example.
func (t *Peers) Classes(group, label, value string) iter.Seq2[*Peer, List[*Peer]] {
	return func(yield func(*Peer, List[*Peer]) bool) {
		for _, in := range t.span(t.byClass, label, value).branches() {
			in = in.inGroup(group)
			if name, found := in.first(""); found && !yield(t.Get(name), listOf(in, t.readName)) {
				return
			}
		}
	}
}

// Select lists the peers of a group with a label's value that keep accepts, by name. keep is called with only one peer
// of each class: see Classes.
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
func (t *Peers) LabelValues(label string) iter.Seq[string] { return t.span(t.byClass, label).parts() }

// The ranks of Urgency, the most urgent first.
const (
	rankOrphaned   = "0"
	rankLeaving    = "1"
	rankStuck      = "2"
	rankStale      = "3"
	rankHealthy    = "4"
	rankTerminated = "5"
)

// Urgency returns the two keys by which peers are sorted for an operator: a rank, and within some ranks a time.
// All peers of one class have the same rank.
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

func (p *Peer) urgencyKeys(list func(key ...string)) {
	if _, since := p.Urgency(); since != "" {
		list("", p.class(), since)
		list(p.Group, p.class(), since)
	}
}

// MostUrgent lists the peers of a group that keep accepts, in the order of Urgency.
func (t *Peers) MostUrgent(group string, keep func(*Peer) bool) List[*Peer] {
	var lists []List[*Peer]
	for p, list := range t.Classes(group, "", "") {
		if !keep(p) {
			continue
		}
		rank, since := p.Urgency()
		if since != "" {
			list = listOf(t.span(t.byUrgency, group, p.class()), func(key string) (string, *Peer) {
				_, listed := t.readSortKey(key)
				return key, listed
			})
		}
		lists = append(lists, list.Ranked(rank))
	}
	return Union(lists...)
}

// Serving lists the healthy peers that serve a subscription, in a group or, for "", in all.
func (t *Peers) Serving(group, subscription string) List[*Peer] {
	return listOf(t.span(t.byServed, subscription, serving).inGroup(group), t.readName)
}

// FormerlyServing lists the peers that had a subscription when they left, or that dropped it.
func (t *Peers) FormerlyServing(group, subscription string) List[*Peer] {
	return listOf(t.span(t.byServed, subscription, served).inGroup(group), t.readName)
}

// Subscriptions lists the subscriptions that the peers of a group ("" for all) serve, or served when they left.
func (t *Peers) Subscriptions(group string) List[model.SubscriptionKey] {
	all := t.countedKeys(t.subscriptionCounts)
	return listOf(all.inGroup(group), func(name string) (string, model.SubscriptionKey) {
		in, sub, _ := strings.Cut(name, sep)
		return name, model.SubscriptionKey{Group: in, Subscription: sub}
	})
}
