package state

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
)

// UnservedOrphans lists the orphans of a group ("" for all) for which IsUnserved holds, by subscription.
func (s *State) UnservedOrphans(group string) List[Left] {
	return listOf(span{keys: s.unserved}.inGroup(group), func(name string) (string, Left) {
		in, sub, _ := strings.Cut(name, sep)
		p := s.Peers.OrphanOwner(in, sub)
		return name, p.Left(p.Episode.Find(sub))
	})
}

// IsUnserved reports whether a dismissed orphan is the latest of a subscription that no peer works on.
func (s *State) IsUnserved(o Left) bool {
	return o.Resolution == model.ResolvedDismissed && o.Peer != nil && !o.Running() &&
		s.Peers.OrphanOwner(o.Group, o.Subscription) == o.Peer && !s.Peers.Served(o.Group, o.Subscription, "")
}

func (p *Peer) hasDismissed() bool {
	return p != nil && p.Episode != nil && slices.ContainsFunc(p.Episode.Orphans, func(o Orphan) bool {
		return o.Resolution == model.ResolvedDismissed
	})
}

// indexUnserved updates the index after a peer's record was replaced. A group without dismissals pays nothing.
func (s *State) indexUnserved(old, now *Peer) {
	group := cmp.Or(old, now).Group
	if !old.hasDismissed() && s.Peers.counted(countStanding, group, dismissed) == 0 {
		return
	}
	for sub := range Set(slices.Concat(old.subscriptions(), now.subscriptions())) {
		if p := s.Peers.OrphanOwner(group, sub); p != nil && s.IsUnserved(p.Left(p.Episode.Find(sub))) {
			s.unserved.Insert(Name(group, sub))
		} else {
			s.unserved.Delete(Name(group, sub))
		}
	}
}

// subscriptions are those that a record lists or has orphans of, some twice.
func (p *Peer) subscriptions() []string {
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
