package web

import (
	"net/http"
	"slices"
	"strconv"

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
func (s *site) subscriptions(r *http.Request, v view) (templ.Component, error) {
	const title = "Subscriptions · " + productTitle
	sum := s.Service.Glance(v.group)
	switch part := partName(r); part {
	case "":
		t, err := s.subscriptionTable(v, sum)
		return views.SubscriptionsPage(views.Subscriptions{
			Page: s.page(r, v, sum, title), Glance: s.alerts(v, sum, title),
			Filter: s.groupFilter(v, "Search subscriptions"), Table: t,
		}), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(v, sum, title)), nil
	case "subscriptions":
		t, err := s.subscriptionTable(v, sum)
		return views.SubscriptionsPart(t), err
	default:
		return nil, unknownPart(part)
	}
}

// subscriptionTable is one page by name; what is orphaned or served twice stands above the first, whatever its name.
// A search orders its page by urgency instead: everything that is found is on it.
func (s *site) subscriptionTable(v view, sum coordinator.Summary) (views.SubscriptionTable, error) {
	list, err := s.Service.Subscriptions(coordinator.SubscriptionQuery{
		Page: model.Page{Limit: subscriptionsPerPage, Cursor: v.cursor}, Group: v.group, Q: v.q,
	})
	if err != nil {
		return views.SubscriptionTable{}, err
	}
	t := views.SubscriptionTable{
		Part: s.partURL(v, "subscriptions"), Shown: shown(len(list.Items), list.Total),
		ShowGroup: v.group == "" && len(sum.Groups) > 1, Partial: list.Partial,
	}
	var urgent []coordinator.Subscription
	if v.cursor == "" && v.q == "" {
		if urgent, err = s.urgentSubscriptions(v); err != nil {
			return t, err
		}
	}
	above := map[model.SubscriptionKey]bool{}
	for i := range urgent {
		above[subscriptionKey(&urgent[i])] = true
		t.Urgent = append(t.Urgent, s.subscriptionRow(v, sum, &urgent[i]))
	}
	if v.q != "" {
		slices.SortStableFunc(list.Items, byUrgency)
	}
	for i := range list.Items {
		if !above[subscriptionKey(&list.Items[i])] {
			t.Rows = append(t.Rows, s.subscriptionRow(v, sum, &list.Items[i]))
		}
	}
	first, next := v, v
	first.cursor, next.cursor = "", list.NextCursor
	if v.cursor != "" {
		t.First = s.url(first)
	}
	if list.NextCursor != "" {
		t.Next = s.url(next)
	}
	if v.q != "" || v.group != "" {
		t.Clear = s.plainURL(v)
	}
	return t, nil
}

func subscriptionKey(sub *coordinator.Subscription) model.SubscriptionKey {
	return model.SubscriptionKey{Group: sub.Group, Subscription: sub.Name}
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

func (s *site) subscriptionRow(v view, sum coordinator.Summary, sub *coordinator.Subscription) views.SubscriptionRow {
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
		row.Since = optional(ageOf(sum.Now, sub.ConflictSince), sub.ConflictSince)
	case 2:
		row.Status = views.Status{Key: "stale", Label: "Unserved"}
	default:
		row.Status = views.Status{Key: "healthy", Label: "Served"}
	}
	if p := sub.Leaving; p != nil && sub.Serving == 0 {
		row.Status, row.Until = peerStatus(p), drain(sum.Now, p)
		row.ServedBy = s.owners(v, sub.Group, []string{p.InstanceID}, 1)
	}
	if sub.Orphan != nil {
		o := s.orphanRow(v, sum.Now, sub.Orphan)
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
