package web

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// withoutWorker renders the panel of orphans that no worker runs. It has one row for each former owner, and the row
// whose alarm is due next comes first.
func (p *screen) withoutWorker(workers int) node {
	segments := p.Reader.Progress(p.group()).Segments
	list := p.Reader.LeftBehind(p.group(), workers)
	rest := int(segments.WithoutWorker)
	t := tableExcerpt(p, "orphans", "Without a worker", nil, listOf(list, workers),
		func(left *query.LeftBehind) views.Row {
			rest -= len(left.Names)
			return p.leftBehindRow(left)
		})
	t.Count = formatThousands(int(segments.WithoutWorker))
	if n := int(segments.HandingOver); n > 0 {
		t.links(p.to(formatThousands(n)+" handing over", p.inSameGroup("/drains")))
	}
	more := plural(max(rest, 0), "1 more subscription", "{} more subscriptions")
	if len(list) == 0 {
		more = plural(rest, "1 subscription", "{} subscriptions")
	}
	return t.ifEmpty(when(rest == 0, "No subscription is without a worker.")).
		note(p.linkTo(p.inSameGroup("/subscriptions"), more)).note(p.dismissedNote(""))
}

func (p *screen) leftBehindRow(left *query.LeftBehind) views.Row {
	o := &left.First
	how := "left by {}, which " + model.StatusTerminated.Word(o.Intent)
	switch {
	case o.EndUncertain:
		how = "left by {}, whose deadline has passed"
	case o.Cause == model.StatusStale:
		how = "left by {}, which went stale"
	case o.Cause == model.CauseDropped:
		how = "dropped by {}"
	}
	alarm := when(!left.Placed && !o.Status.NeedsPerson && left.AlarmAt.After(p.now),
		textf("· alarm in {}", timeOf("deadline", left.AlarmAt, coarseAge(left.AlarmAt.Sub(p.now)))))
	r := row(elementID("o", o.Group, o.InstanceID),
		all(span("names", p.subscriptionLinks(o.Group, left.Names, 1)), p.inGroup(o.Group), span("when", p.orphanAge(o))),
		all(
			span("by", textf(how, p.shortPeerLink(o.Group, o.InstanceID)), span("dim unbroken", alarm)),
			when(!left.Placed, p.takeoverActions(left)),
		),
	)
	r.Key = orphanStatus(o).Key
	r.Urgent = true
	return r
}

// takeoverActions renders the actions for a row of orphans. It offers claims and assignments only to a group that uses
// them, because other workers ignore both. The page of each orphan offers an assignment in any case.
func (p *screen) takeoverActions(left *query.LeftBehind) node {
	o := &left.First
	dismiss := p.actionLink("Dismiss", "dismiss",
		paramGroup, o.Group, paramInstance, o.InstanceID, paramWork, workStill, paramAll, "1")
	switch {
	case !p.hadClaims(o.Group):
		return when(o.Status.NeedsPerson, rowActions(dismiss, o.InstanceID))
	case len(left.Names) == 1:
		return all(p.orphanOutcome(o), p.orphanActions(o))
	}
	unclaimed := len(left.Names) - left.Claimed
	assign := pick(unclaimed > 0 && o.Claim == nil, p.actionLink("Assign", "assign", paramOrphan, o.ID), nil)
	return all(
		p.linkTo(p.at("/orphans", paramGroup, o.Group, paramInstance, o.InstanceID),
			pick(unclaimed > 0, coloured(orphanStatus(o).Key, textf("{} unclaimed", unclaimed)), textf("all claimed"))),
		rowActions(slices.Concat(assign, dismiss), o.InstanceID))
}

// hadClaims reports whether a group uses claims or assignments. For "", it reports whether any group does.
func (p *screen) hadClaims(group string) bool {
	had := func(g query.GroupSummary) bool { return g.HadClaims }
	return had(p.summaryOf(group)) || group == "" && slices.ContainsFunc(p.sum.Groups, had) // a team's total lacks it
}
