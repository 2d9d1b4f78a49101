package state

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// UnattendedOrphans lists the dismissed orphans of a group ("" for all) whose subscriptions no peer works on.
func (s *State) UnattendedOrphans(group string) List[OrphanRef] {
	return listOf(table.SpanOf(&s.unattended).InGroup(group), func(name string) (string, OrphanRef) {
		in, sub, _ := strings.Cut(name, sep)
		p := s.Peers.OrphanOwner(in, sub)
		return name, p.RefTo(p.Episode.Find(sub))
	})
}

// IsUnattended reports whether two things are true: an operator has dismissed this orphan, and its subscription is
// still not running anywhere. Only the subscription's newest orphan counts.
func (s *State) IsUnattended(o OrphanRef) bool {
	return o.Resolution == model.ResolvedDismissed && o.Peer != nil && !o.Covered() &&
		s.Peers.OrphanOwner(o.Group, o.Subscription) == o.Peer && !s.Peers.Served(o.Group, o.Subscription, "")
}

func (p *Peer) hasDismissed() bool {
	return p != nil && p.Episode != nil && slices.ContainsFunc(p.Episode.Orphans, func(o Orphan) bool {
		return o.Resolution == model.ResolvedDismissed
	})
}

// indexUnattended updates the set of subscriptions that have a dismissed orphan and no worker. It is called whenever a
// peer's record changes.
func (s *State) indexUnattended(old, now *Peer) {
	group := cmp.Or(old, now).Group
	if !old.hasDismissed() && s.Peers.Counter(s.Peers.conditionCounts, group, dismissed) == 0 {
		return
	}
	for sub := range Set(slices.Concat(old.allSubscriptions(), now.allSubscriptions())) {
		if p := s.Peers.OrphanOwner(group, sub); p != nil && s.IsUnattended(p.RefTo(p.Episode.Find(sub))) {
			s.unattended.Insert(Name(group, sub))
		} else {
			s.unattended.Delete(Name(group, sub))
		}
	}
}

// allSubscriptions returns the subscriptions that a peer serves or has orphaned. The result may have duplicates.
func (p *Peer) allSubscriptions() []string {
	if p == nil {
		return nil
	}
	all := slices.Clone(p.Serves)
	if p.Episode != nil {
		for i := range p.Episode.Orphans {
			all = append(all, p.Episode.Orphans[i].Subscription)
		}
	}
	return all
}
