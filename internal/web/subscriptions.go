package web

import (
	"cmp"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const subscriptionsPerPage = 50

// subscriptions renders the list of subscriptions and their workers. Those that are not running come first.
func (p *screen) subscriptions() []node {
	list, err := p.Reader.Subscriptions(query.SubscriptionQuery{
		Page: p.page(subscriptionsPerPage), Group: p.group(), Q: p.get(paramQ), Dashboard: true,
	})
	p.failed(err)
	parts := []node{p.filter("Search subscriptions")}
	if !p.has(paramQ, paramCursor) {
		parts = append(parts, p.worstProblems(p.groups(), true), p.lagTable(nil))
	}
	t := table(p, "subscriptions", "Subscriptions", subscriptionColumns(), list,
		func(s *query.Subscription) views.Row {
			r := row(elementID("s", s.Group, s.Name), all(p.subscriptionLink(s.Group, s.Name), p.inGroup(s.Group)),
				pick(s.Ended == nil, p.state(&s.Status), views.Badge(subscriptionStatus(s))),
				p.servedBy(s), p.whyNotServed(s))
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
