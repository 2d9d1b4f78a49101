package web

import (
	"slices"
	"strconv"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const (
	subscriptionsPerPage = 50
	// urgentShown bounds the orphaned and contested ones that stand above the first page.
	urgentShown = 25
	ownersNamed = 3
)

// subscriptions is the page at /subscriptions: who runs what.
func (s *site) subscriptions(p *screen) (templ.Component, error) {
	workloads := p.part("workloads", s.workloads)
	if p.v.q != "" || p.v.cursor != "" {
		workloads = templ.NopComponent
	}
	filter := s.filter(p.v, "Search subscriptions")
	return templ.Join(filter, workloads, p.part("subscriptions", s.subscriptionTable)), nil
}

// subscriptionTable is one page by name; what is orphaned or served twice stands above the first, whatever its name.
// A search orders its page by urgency instead: everything that is found is on it.
func (s *site) subscriptionTable(p *screen) (templ.Component, error) {
	list, err := s.Service.Subscriptions(coordinator.SubscriptionQuery{
		Page: p.page(subscriptionsPerPage), Group: p.v.group, Q: p.v.q,
	})
	var urgent model.List[coordinator.Subscription]
	if p.v.q != "" {
		slices.SortStableFunc(list.Items, byUrgency)
	} else if p.v.cursor == "" && err == nil {
		urgent.Items, err = s.urgentSubscriptions(p.v)
	}
	t, above := table(s, p, "subscriptions", list, s.subscriptionRow), table(s, p, "", urgent, s.subscriptionRow).Rows
	t.Rows = slices.DeleteFunc(t.Rows, func(row views.SubscriptionRow) bool {
		return slices.ContainsFunc(above, func(other views.SubscriptionRow) bool { return other.ID == row.ID })
	})
	return views.SubscriptionsPart(t, above), err
}

// urgentSubscriptions are those with an unresolved orphan, those whose orphan was dismissed, and those served twice.
func (s *site) urgentSubscriptions(v view) ([]coordinator.Subscription, error) {
	var keys []model.SubscriptionKey
	for _, q := range []coordinator.OrphanQuery{{State: unresolved(), MostUrgent: true}, {Unserved: true}} {
		q.Limit, q.Group = urgentShown, v.group
		orphans, err := s.Service.Orphans(q)
		if err != nil {
			return nil, err
		}
		for i := range orphans.Items {
			o := &orphans.Items[i]
			keys = append(keys, model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription})
		}
	}
	for _, c := range s.Service.Conflicts(v.group, urgentShown) {
		keys = append(keys, model.SubscriptionKey{Group: c.Group, Subscription: c.Subscription})
	}
	var list []coordinator.Subscription
	seen := map[model.SubscriptionKey]bool{}
	for _, k := range keys {
		if seen[k] {
			continue
		}
		seen[k] = true
		// What went meanwhile is not listed.
		if sub, err := s.Service.Subscription(k); err == nil {
			list = append(list, sub)
		}
	}
	slices.SortStableFunc(list, byUrgency)
	return list, nil
}

// subscriptionUrgency orders a page: orphaned, served twice, served by nobody, being handed over, the rest.
func subscriptionUrgency(sub *coordinator.Subscription) int {
	switch {
	case sub.Serving == 0 && sub.Leaving != nil:
		return 3
	case sub.Orphan != nil:
		return 0
	case !sub.ConflictSince.IsZero():
		return 1
	case sub.Serving == 0:
		return 2
	}
	return 4
}

func byUrgency(a, b coordinator.Subscription) int {
	return subscriptionUrgency(&a) - subscriptionUrgency(&b)
}

func (s *site) subscriptionRow(v view, now time.Time, sub *coordinator.Subscription) views.SubscriptionRow {
	row := views.SubscriptionRow{
		ID: elementID("s", sub.Group, sub.Name), Name: sub.Name, Group: sub.Group,
		ServedBy: s.owners(v, sub.Group, sub.ServedBy, sub.Serving),
		OtherBy:  s.owners(v, sub.Group, sub.OtherBy, sub.Other),
	}
	switch subscriptionUrgency(sub) {
	case 0:
		row.Status = views.Status{Key: "orphan", Label: "Orphaned"}
	case 1:
		row.Status = views.Status{Key: "conflict", Label: "Conflict"}
		row.Since = optional(ageOf(now, sub.ConflictSince), sub.ConflictSince)
	case 2:
		row.Status = views.Status{Key: "stale", Label: "Unserved"}
	default:
		row.Status = views.Status{Key: "healthy", Label: "Served"}
	}
	if p := sub.Leaving; p != nil && sub.Serving == 0 {
		row.Status, row.Until = peerStatus(p), drain(now, p)
		row.ServedBy = s.owners(v, sub.Group, []string{p.InstanceID}, 1)
	}
	if x := sub.Placement; x != nil && x.Pause != nil && sub.Serving == 0 {
		row.Status = pausedStatus()
	}
	if sub.Orphan != nil {
		o := s.orphanRow(v, now, sub.Orphan)
		row.Orphan, row.Since = &o, &o.Opened
	}
	return row
}

// owners links peers of one group, a few of them.
func (s *site) owners(v view, group string, ids []string, total int) views.Owners {
	var o views.Owners
	for _, id := range ids[:min(ownersNamed, len(ids))] {
		o.Peers = append(o.Peers, views.Link{Label: id, Href: s.peerURL(v, group, id)})
	}
	if more := total - len(o.Peers); more > 0 {
		o.More = "+" + strconv.Itoa(more)
	}
	return o
}
