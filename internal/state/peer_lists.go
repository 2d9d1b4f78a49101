package state

import (
	"iter"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
)

// class encodes the peer's status and flags as one string. It is part of the index keys, so a list can filter by status
// without reading records.
func (p *Peer) class() string {
	return string(p.Status) + flags(p.Leaving(), p.Overdue, p.Stuck != nil, p.Flapping, p.HasOrphans())
}

// classKeys indexes a peer once for each of its labels, and once more for lists without a label filter.
func (p *Peer) classKeys(list func(key ...string)) {
	class := p.class()
	list("", "", class)
	for label, value := range p.Labels {
		list(label, value, class)
	}
}

// Classes splits a group's peers with label=value into classes, and yields each as an example peer and a sorted list.
// The peers of a class have the same status and the same flags, such as Overdue and Stuck. An empty group or label
// matches all peers.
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

// Select lists a group's peers with label=value that pass a filter, sorted by name. The filter is called with only one
// example of each class, so it may test only the status and the flags.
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

// Urgency returns the sort keys that put the peers which need attention first: a rank, and for some ranks also a time.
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

// MostUrgent lists a group's peers that pass a filter, the most urgent first.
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

// Serving lists the healthy peers that serve a subscription. An empty group selects all groups.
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
