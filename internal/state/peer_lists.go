package state

import (
	"iter"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
)

// class is what the peers of one branch of an index have in common.
func (p *Peer) class() string {
	return string(p.Status) + flags(p.Leaving(), p.Overdue, p.Stuck != nil, p.Flapping, p.HasOrphans())
}

// classKeys lists a peer under each of its labels, and under the empty one.
func (p *Peer) classKeys(list func(key ...string)) {
	class := p.class()
	list("", "", class)
	for label, value := range p.Labels {
		list(label, value, class)
	}
}

// Classes splits the peers of a group ("" for all) that have a label ("" and "" for any) into lists by name. The peers
// of a list agree in Status, Leaving, Overdue, Stuck, Flapping and HasOrphans. It yields the first peer with each.
func (t *Peers) Classes(group, label, value string) iter.Seq2[*Peer, List[*Peer]] {
	return func(yield func(*Peer, List[*Peer]) bool) {
		for _, in := range t.span(byClass, label, value).branches() {
			in = in.inGroup(group)
			if name, found := in.first(""); found && !yield(t.Get(name), listOf(in, t.byName)) {
				return
			}
		}
	}
}

// Select merges the Classes that keep accepts.
func (t *Peers) Select(group, label, value string, keep func(*Peer) bool) List[*Peer] {
	var lists []List[*Peer]
	for p, list := range t.Classes(group, label, value) {
		if keep(p) {
			lists = append(lists, list)
		}
	}
	return Union(lists...)
}

// LabelValues are the values of a label in all groups, in order.
func (t *Peers) LabelValues(label string) iter.Seq[string] { return t.span(byClass, label).parts() }

// Urgency orders peers for an operator. The rank follows from the class. Peers of a rank are ordered by since, if they
// have one.
func (p *Peer) Urgency() (rank, since string) {
	switch {
	case p.Leaving() && p.Drain != nil: // the overdue come first, by their deadlines
		return "1", dueKey(p.Drain.Deadline)
	case p.Gone() && p.HasOrphans():
		return "0", dueKey(p.Episode.OpenedAt)
	case p.Stuck != nil:
		return "2", ""
	case p.Status == model.StatusStale:
		return "3", ""
	case p.Status == model.StatusTerminated:
		return "5", ""
	}
	return "4", ""
}

func (p *Peer) urgencyKeys(list func(key ...string)) {
	if _, since := p.Urgency(); since != "" {
		list("", p.class(), since)
		list(p.Group, p.class(), since)
	}
}

// MostUrgent is Select in the order of Urgency.
func (t *Peers) MostUrgent(group string, keep func(*Peer) bool) List[*Peer] {
	var lists []List[*Peer]
	for p, list := range t.Classes(group, "", "") {
		if !keep(p) {
			continue
		}
		rank, since := p.Urgency()
		if since != "" {
			list = listOf(t.span(byUrgency, group, p.class()), func(key string) (string, *Peer) {
				_, listed := t.byPlace(key)
				return key, listed
			})
		}
		lists = append(lists, list.Ranked(rank))
	}
	return Union(lists...)
}

// Serving lists the healthy peers that serve a subscription, in a group or, for "", in all.
func (t *Peers) Serving(group, subscription string) List[*Peer] {
	return listOf(t.span(byServed, subscription, serving).inGroup(group), t.byName)
}

// FormerlyServing lists the peers that list a subscription and are not healthy, or that dropped it.
func (t *Peers) FormerlyServing(group, subscription string) List[*Peer] {
	return listOf(t.span(byServed, subscription, served).inGroup(group), t.byName)
}

// Subscriptions lists what the peers of a group ("" for all) serve, or did when they left.
func (t *Peers) Subscriptions(group string) List[model.SubscriptionKey] {
	all := t.countedKeys(countSubscriptions)
	return listOf(all.inGroup(group), func(name string) (string, model.SubscriptionKey) {
		in, sub, _ := strings.Cut(name, sep)
		return name, model.SubscriptionKey{Group: in, Subscription: sub}
	})
}
