package web

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// urgentShown limits the orphaned subscriptions that are listed before the first page.
const subscriptionsPerPage, urgentShown = 50, 25

// subscriptions renders the list of subscriptions and their workers. Those that are not running come first.
func (p *screen) subscriptions() []node {
	list, err := p.Reader.Subscriptions(query.SubscriptionQuery{
		Page: p.page(subscriptionsPerPage), Group: p.group(), Q: p.get(paramQ), Dashboard: true,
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
		parts = append(parts, p.worstProblems(p.groups(), true), p.lagTable(nil))
	}
	t := table(p, "subscriptions", "Subscriptions", subscriptionColumns(), list,
		func(s *query.Subscription) views.Row {
			r := row(elementID("s", s.Group, s.Name), all(p.subscriptionLink(s.Group, s.Name), p.inGroup(s.Group)),
				pick(s.Ended == nil, p.state(&s.Status), views.Badge(subscriptionStatus(s))), p.servedBy(s), p.whyNotServed(s))
			r.Key = subscriptionStatus(s).Key
			r.Urgent = r.Key != toneGood && r.Key != toneNeutral
			return r
		})
	return append(parts, t.ifEmpty(p.emptyListText("No subscription matches.", "No worker reports a subscription.")))
}

func subscriptionColumns() []views.Column {
	return []views.Column{
		{Name: "Subscription"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Runs on", Width: views.WidthFate, Wide: true},
		{Name: "Cause", Width: views.WidthOwner, Wide: true},
	}
}

// urgentSubscriptions returns the watched subscriptions that have an unresolved or a dismissed orphan.
func (p *screen) urgentSubscriptions() (list []query.Subscription) {
	seen := map[model.SubscriptionKey]bool{}
	add := func(group, name string) {
		key := model.SubscriptionKey{Group: group, Subscription: name}
		if s, err := p.Reader.Subscription(key); err == nil && !seen[key] { // it may have gone meanwhile
			list = append(list, s)
			seen[key] = true
		}
	}
	for _, q := range []query.OrphanQuery{{State: unresolved(), MostUrgent: true, Unplaced: true}, {Unattended: true}} {
		q.Limit = urgentShown
		q.Group = p.group()
		orphans, err := p.Reader.Orphans(q)
		p.failed(err)
		for i := range orphans.Items {
			add(orphans.Items[i].Group, orphans.Items[i].Subscription)
		}
	}
	slices.SortStableFunc(list, byUrgency)
	return list
}

// byUrgency compares subscriptions by state. Within a state, those that need an operator come first.
func byUrgency(a, b query.Subscription) int {
	rank := func(s *health.Status) int {
		return 2*slices.Index(health.States(), s.State) + pick(s.NeedsPerson, 0, 1)
	}
	return rank(&a.Status) - rank(&b.Status)
}

func subscriptionStatus(s *query.Subscription) views.Status {
	if s.Ended != nil {
		return status(toneNeutral, capitalise(string(s.Ended.Resolution)))
	}
	return stateStatus(&s.Status)
}

// whyNotServed renders why a subscription does not run. For watched work, it names the worker that has left it.
func (p *screen) whyNotServed(s *query.Subscription) node {
	switch o, end := s.Orphan, s.Ended; {
	case end != nil:
		how := name(capitalise(model.DescribeDismissal(end.DismissedBy, end.DismissReason)))
		return all(when(end.Resolution == model.ResolvedDismissed, how), subline(p.clock(end.ResolvedAt)))
	case o != nil && (s.Placement == nil || !s.Placement.Placed):
		return all(
			sentence(s.Status.Cause),
			subline(textf("left by {}", p.peerLink(o.Group, o.InstanceID)), "·", p.orphanOutcome(o)),
		)
	case s.Placement != nil:
		return p.cause(s.Placement)
	}
	return sentence(s.Status.Cause)
}

func (p *screen) servedBy(s *query.Subscription) node {
	running := state.Without(s.ServedBy, s.Waiting)
	waiting := subline(textf("{} waits for the hand-back", p.peerLinks(s.Group, s.Waiting, len(s.Waiting))))
	if x := s.Leaving; x != nil && len(running) == 0 {
		return all(p.peerLink(s.Group, x.InstanceID), subline(p.drainTime(x)), waiting)
	}
	return all(cmp.Or(p.peerLinks(s.Group, running, s.Serving-len(s.Waiting)), dim("none")), waiting)
}
