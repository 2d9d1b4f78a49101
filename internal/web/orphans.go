package web

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const orphansListed = 50

// orphanList renders the page of orphans.
func (p *screen) orphanList() []node {
	list, err := p.Reader.Orphans(p.orphanQuery())
	p.failed(err)
	t := table(p, "orphans", "Orphans", orphanColumns(), list, p.orphanRow).
		ifEmpty(p.emptyListText("No orphan matches.", "No open orphans.")).
		note(when(p.get(paramState) != stateDismissed, p.dismissedNote(p.get(paramInstance))))
	if shown := p.get(paramState); shown != string(model.OrphanResolved) && shown != stateDismissed && list.Total > 0 {
		t.Bulk = p.bulkForm(paramOrphan, list.Total, "dismiss", "Dismiss")
	}
	claimable := func(o query.Orphan) bool {
		return o.State != model.OrphanResolved && p.hadClaims(o.Group) && p.placementOf(&o) == nil
	}
	if i := slices.IndexFunc(list.Items, claimable); i >= 0 {
		t.links(p.actionLink("Plan takeovers", "plan", paramGroup, list.Items[i].Group)...)
	}
	controls := []string{paramWork, paramState, paramCause}
	if p.hadClaims(p.group()) || p.has(paramClaim) {
		controls = append(controls, paramClaim)
	}
	return []node{p.filter("Search subscriptions", controls...), t}
}

func orphanColumns() []views.Column {
	return []views.Column{
		{Name: "Subscription"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Age", Width: views.WidthAge},
		{Name: "Left by", Width: views.WidthFate, Wide: true},
		{Name: "What follows", Width: views.WidthFate, Wide: true},
	}
}

// placementOf returns the subscription of an unresolved orphan if it is part of a workload, so that the service chooses
// its next owner. Otherwise it returns nil.
func (p *screen) placementOf(o *query.Orphan) *query.Placement {
	if o.State == model.OrphanResolved {
		return nil
	}
	x, err := p.Reader.Placement(model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription})
	if err != nil || !x.Placed {
		return nil
	}
	return &x
}

// orphans renders the side panel with one worker's orphans.
func (p *screen) orphans(id string) node {
	list, err := p.Reader.Orphans(query.OrphanQuery{
		Page: model.Page{Limit: orphansPerPage}, Group: p.group(), InstanceID: id, MostUrgent: true,
		State: pick(p.has(paramOrphans), nil, unresolved()),
	})
	p.failed(err)
	t := tableExcerpt(p, "orphans", "Orphans", nil, list, func(o *query.Orphan) views.Row {
		return styleOrphanRow(o, row(
			elementID("o", o.ID),
			all(
				span("name", p.subscriptionLink(o.Group, o.Subscription)),
				p.inGroup(o.Group),
				span("when", cmp.Or(textf("drains {}", p.orphanDeadline(o)), p.orphanAge(o))),
			),
			all(views.Badge(causeOf(o)), p.peerLink(o.Group, o.InstanceID)),
			all(p.orphanOutcome(o), p.orphanActions(o)),
		))
	})
	more := p.inSameGroup("/orphans", paramInstance, id, paramState, p.get(paramOrphans))
	return t.links(p.toggle(paramOrphans, "with resolved", "open only")).
		ifEmpty("This worker has no open orphans.").note(p.dismissedNote(id)).
		note(p.linkTo(more, plural(list.Total-len(list.Items), "and 1 more", "and {} more")))
}

func unresolved() []model.OrphanState {
	return []model.OrphanState{model.OrphanOpen, model.OrphanDelayed}
}

// dismissed counts the subscriptions whose orphans were dismissed, and that no worker runs.
func (p *screen) dismissed(instance string) int {
	list, _ := p.Reader.Orphans(query.OrphanQuery{ // the only error is an invalid cursor
		Page: model.Page{Limit: 1}, Group: p.group(), InstanceID: instance, Unattended: true,
	})
	return list.Total
}

func (p *screen) dismissedNote(instance string) node {
	return p.linkTo(p.inSameGroup("/orphans", paramState, stateDismissed, paramInstance, instance),
		coloured(toneNeutral, plural(p.dismissed(instance), "1 dismissed subscription", "{} dismissed subscriptions")))
}

func causeOf(o *query.Orphan) views.Status {
	if o.HandsBack {
		return status(toneNeutral, "Hand-back")
	}
	return leavingStatus(o.Cause, o.Intent, o.EndUncertain, o.Overdue)
}

func orphanStatus(o *query.Orphan) views.Status {
	if o.Resolution == model.ResolvedDismissed {
		return status(toneNeutral, "Dismissed")
	}
	return pick(o.State == model.OrphanResolved, status(toneGood, "Resolved"), stateStatus(&o.Status))
}

func styleOrphanRow(o *query.Orphan, r views.Row) views.Row {
	r.Key = orphanStatus(o).Key
	r.Done = o.State == model.OrphanResolved
	r.Urgent = !r.Done
	r.Pick = pick(r.Done, "", o.ID)
	r.Name = o.Subscription
	return r
}

func (m renderTime) orphanAge(o *query.Orphan) node { return m.age(cmp.Or(o.Status.Since, o.OpenedAt)) }

func (m renderTime) orphanDeadline(o *query.Orphan) node {
	running := o.State != model.OrphanResolved && (o.Cause == model.StatusDraining || o.Overdue)
	return when(running, m.countdown(o.Deadline, o.Overdue))
}

func (p *screen) orphanRow(o *query.Orphan) views.Row {
	intent := when(!o.HandsBack, intentNote(o.Intent, false, o.Cause != model.StatusDraining))
	return styleOrphanRow(
		o,
		row(elementID("o", o.ID), all(p.subscriptionLink(o.Group, o.Subscription), p.inGroup(o.Group)),
			views.Badge(orphanStatus(o)), p.orphanAge(o),
			all(p.peerLink(o.Group, o.InstanceID),
				subline(causeOf(o).Label, intent, p.orphanDeadline(o))),
			all(p.orphanOutcome(o), p.orphanActions(o))),
	)
}

func (p *screen) orphanActions(o *query.Orphan) node {
	remedies := slices.Concat(p.unassignAction(o.Assignment), p.actionLink("Assign", "assign", paramOrphan, o.ID))
	if x := p.placementOf(o); x != nil {
		remedies = p.remediesOf(x)
	}
	return when(o.State != model.OrphanResolved, rowActions(
		slices.Concat(p.releaseAction(o.Claim), remedies, p.actionLink("Dismiss", "dismiss", paramOrphan, o.ID)),
		o.Subscription))
}

// orphanOutcome renders what has become of an orphan, or who is taking it over.
func (p *screen) orphanOutcome(o *query.Orphan) node {
	covered := p.peerLinks(o.Group, o.CoveredBy, len(o.CoveredBy))
	var fate node
	c := o.Claim
	a := o.Assignment
	x := p.placementOf(o)
	switch {
	case o.Resolution == model.ResolvedDismissed:
		fate = all(coloured(toneGood, enumWords(o.Resolution)), textf("by {}", o.DismissedBy), p.ago(o.ResolvedAt),
			subline(name(o.DismissReason)))
	case o.Resolution == model.ResolvedTakenOver:
		next := p.takeoverOf(o)
		fate = all(coloured(toneGood, pick(o.HandsBack, "handed back", "taken over")), cmp.Or(
			textf(pick(o.HandsBack, "to {} {}", "by {} {}"), p.peerLink(o.Group, next.ID), p.ago(next.GrantedAt)),
			when(!o.HandsBack, p.ago(o.ResolvedAt), textf("now runs on {}", covered))))
	case o.State == model.OrphanResolved:
		fate = all(coloured(toneGood, enumWords(o.Resolution)), p.ago(o.ResolvedAt))
	case o.State == model.OrphanDelayed && p.hadClaims(o.Group):
		fate = coloured(
			toneAttention,
			cmp.Or(textf("claims wait until {}", p.clock(o.DelayedUntil)), textf("claims wait")),
		)
	case c != nil:
		fate = all(
			textf("claimed by {}", p.peerLink(o.Group, c.Holder)),
			p.claimProgress(c),
			dim(textf("token {}", c.Token)),
		)
	case a != nil:
		fate = all(coloured(toneAttention, "asked"), p.peerLink(o.Group, a.Target),
			when(a.EndedAt.IsZero(), dim(textf("valid {}", p.countdown(a.ExpiresAt, false)))))
	case x != nil:
		fate = cmp.Or(p.cause(x), textf("It moves when another worker has room."))
	case !p.hadClaims(o.Group):
		fate = cmp.Or(textf("covered by {}", covered), dim("no successor yet"))
	default:
		fate = all(coloured(orphanStatus(o).Key, "unclaimed"), textf("covered by {}", covered))
	}
	return span("fate", fate)
}

// isIdle reports whether a worker has claimed an orphan, but has not started it in the expected time.
func (m renderTime) isIdle(c *query.Claim) bool {
	return !c.IdleAt.IsZero() && !m.now.Before(c.IdleAt)
}

func (m renderTime) claimProgress(c *query.Claim) node {
	switch {
	case m.isIdle(c):
		return coloured(toneAttention, textf("has not started for {}", m.age(c.ReadyAt)))
	case c.Ready:
		return coloured(toneGood, "ready")
	}
	return dim(cmp.Or(textf("not before {}", m.clock(c.NotBefore)), textf("waits for the old owner")))
}
