package web

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// urgentShown bounds the orphaned and contested ones that stand above the first page.
const subscriptionsPerPage, urgentShown = 50, 25

// subscriptions lists who runs what, by name. Trouble stands above the first page, and first in a search.
func (p *screen) subscriptions() []node {
	list, err := p.Reader.Subscriptions(query.SubscriptionQuery{
		Page: p.page(subscriptionsPerPage), Group: p.group(), Q: p.get(paramQ), Numeric: true,
	})
	p.failed(err)
	parts := []node{p.filter("Search subscriptions")}
	if p.has(paramQ) {
		slices.SortStableFunc(list.Items, byUrgency)
	} else if !p.has(paramCursor) {
		urgent := p.urgentSubscriptions()
		list.Items = slices.Concat(urgent, slices.DeleteFunc(list.Items, func(a query.Subscription) bool {
			return slices.ContainsFunc(
				urgent,
				func(b query.Subscription) bool { return a.Group == b.Group && a.Name == b.Name },
			)
		}))
		list.Total = max(list.Total, len(list.Items))
		parts = append(parts, p.declared(), p.notRunning(), p.behind())
	}
	t := table(p, "subscriptions", "Subscriptions", subscriptionColumns(), list,
		func(s *query.Subscription) views.Row {
			st, since := p.subscriptionStatus(s)
			left := p.peerLinks(s.Group, s.OtherBy, s.Other)
			if o := s.Orphan; o != nil {
				left = all(p.peerLink(o.Group, o.InstanceID), dim(causeOf(o).Label), p.fate(o))
			}
			r := row(elementID("s", s.Group, s.Name), all(p.subscriptionLink(s.Group, s.Name), p.inGroup(s.Group)),
				all(views.Badge(st), below(since)), p.servedBy(s), left)
			r.Key = st.Key
			r.Urgent = st.Key != green && st.Key != grey
			return r
		})
	return append(parts, t.or(p.unmatched("No subscription matches.", "No peer reports a subscription.")))
}

func subscriptionColumns() []views.Column {
	return []views.Column{
		{Name: "Subscription"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Served by", Width: views.WidthFate, Wide: true},
		{Name: "Left by", Width: views.WidthOwner, Wide: true},
	}
}

// urgentSubscriptions have an unresolved orphan or a dismissed one, or are served twice.
func (p *screen) urgentSubscriptions() (list []query.Subscription) {
	seen := map[model.SubscriptionKey]bool{}
	add := func(group, name string) {
		key := model.SubscriptionKey{Group: group, Subscription: name}
		if s, err := p.Reader.Subscription(key); err == nil && !seen[key] { // it may have gone meanwhile
			list = append(list, s)
			seen[key] = true
		}
	}
	for _, q := range []query.OrphanQuery{{State: unresolved(), MostUrgent: true}, {Unattended: true}} {
		q.Limit = urgentShown
		q.Group = p.group()
		orphans, err := p.Reader.Orphans(q)
		p.failed(err)
		for i := range orphans.Items {
			add(orphans.Items[i].Group, orphans.Items[i].Subscription)
		}
	}
	for _, c := range p.Reader.Conflicts(p.group(), urgentShown) {
		add(c.Group, c.Subscription)
	}
	slices.SortStableFunc(list, byUrgency)
	return list
}

// The conditions of a subscription, the most urgent first.
const (
	isOrphaned = iota
	isContested
	isUnserved
	isHandedOver
	isServed
)

func conditionOf(s *query.Subscription) int {
	switch {
	case s.Orphan != nil && !s.Orphan.StoppedAt.IsZero():
		return isOrphaned
	case s.Serving == 0 && s.Leaving != nil:
		return isHandedOver
	case !s.ConflictSince.IsZero():
		return isContested
	}
	troubled := s.Placement != nil && s.Placement.State != query.StateServed && s.Placement.State != query.StatePaused
	return pick(s.Serving == 0 || troubled, isUnserved, isServed)
}

func byUrgency(a, b query.Subscription) int { return conditionOf(&a) - conditionOf(&b) }

func (m moment) subscriptionStatus(s *query.Subscription) (st views.Status, since node) {
	if x := s.Placement; x != nil && conditionOf(s) != isContested && (x.Placed || conditionOf(s) == isUnserved) {
		return stateStatus(x), m.stateAge(x)
	}
	if s.Orphan != nil {
		since = m.orphanAge(s.Orphan)
	}
	switch conditionOf(s) {
	case isOrphaned:
		return status(red, "Standing still"), since
	case isContested:
		return status("conflict", "Conflict"), m.age(s.ConflictSince)
	case isUnserved:
		return status(amber, "Unserved"), nil
	case isHandedOver:
		return peerStatus(s.Leaving), since
	}
	return status(green, "Served"), nil
}

func (p *screen) servedBy(s *query.Subscription) node {
	if x := s.Leaving; x != nil && s.Serving == 0 {
		return all(p.peerLink(s.Group, x.InstanceID), below(p.drainTime(x)))
	}
	return cmp.Or(p.peerLinks(s.Group, s.ServedBy, s.Serving), dim("none"))
}
