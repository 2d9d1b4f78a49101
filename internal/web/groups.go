package web

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// groupFigure is what the overview says of a group.
type groupFigure struct {
	query.GroupSummary
	query.Standing
	query.Rollout

	workers int
}

// groupFigures are in the order of their trouble. A bound reader has no view of all groups, so it always gets them all.
func (p *screen) groupFigures() []groupFigure {
	list := each(pick(p.reader.bound(), p.sum.Groups, p.groups()), func(g query.GroupSummary) groupFigure {
		counts, _ := p.counts(g.Group)
		workers := counts.Peers[model.StatusHealthy] + counts.Peers[model.StatusDraining] + counts.Overdue
		return groupFigure{counts, p.Reader.Standing(g.Group), p.Reader.Rollout(g.Group), workers}
	})
	slices.SortStableFunc(list, func(a, b groupFigure) int {
		return -cmp.Or(a.Still-b.Still, a.Overdue-b.Overdue, len(a.Failing)-len(b.Failing), a.Stalled-b.Stalled,
			a.Moving-b.Moving)
	})
	return list
}

func (p *screen) groupTable(groups []groupFigure) node {
	list := listOf(groups, pick(p.has(paramShow), len(groups), groupsShown))
	t := extract(p, "fleet", "Groups", groupColumns(), list, func(g *groupFigure) views.Row {
		var behind node
		if lags := p.Reader.Lags(g.Group, 1); len(lags) > 0 && lags[0].BehindSeconds > 0 {
			behind = all(behindText(lags[0].BehindSeconds), dim(p.subscriptionLink(g.Group, lags[0].Subscription)))
		}
		versions := each(g.Versions, func(v query.Version) string { return v.Name })
		served, total := p.running(g.Group, g.Subscriptions, &g.Standing)
		r := row(elementID("g", g.Group), p.groupLink(g.Group),
			when(total > 0, say("{} of {}", served, total)), g.workers, few(versions, len(versions), namesShown, name),
			p.linkTo(p.groupView(g.Group), tally(red, g.Still)), behind,
			all(p.countdown(g.LastDeadline, false), below(mark(warning, plural(g.Overdue, "1 overdue", "{} overdue")))))
		r.Key = pick(g.Still > 0, red, "")
		r.Urgent = g.Still > 0
		return r
	})
	if len(groups) > groupsShown {
		t.links(p.toggle(paramShow, "all groups", "fewer groups"))
	}
	return when(len(groups) > 0, t)
}

func groupColumns() []views.Column {
	return []views.Column{
		{Name: "Group"},
		{Name: "Served", Width: views.WidthState},
		{Name: "Workers", Width: views.WidthCount},
		{Name: "Versions", Width: views.WidthEvents, Wide: true},
		{Name: "Standing still", Width: views.WidthShare},
		{Name: "Furthest behind", Width: views.WidthEvents, Wide: true},
		{Name: "Last drain ends", Width: views.WidthState},
	}
}

// rolloutStalls is how long a rollout may go without a drain or a new worker.
const rolloutStalls = 2 * time.Minute

// rollouts lists the groups that run several versions.
func (p *screen) rollouts(groups []groupFigure) node {
	groups = slices.DeleteFunc(slices.Clone(groups), func(g groupFigure) bool { return len(g.Versions) < 2 })
	t := extract(p, "rollouts", "Rollouts", rolloutColumns(),
		listOf(groups, groupsShown), func(g *groupFigure) views.Row {
			newest := g.Versions[len(g.Versions)-1]
			workers := 0
			subs := 0
			for _, v := range g.Versions {
				workers += v.Peers
				subs += v.Subscriptions
			}
			subs = max(subs, g.Subscriptions.Declared-g.Subscriptions.Paused) // with those that are down
			unlabelled := max(g.workers-g.Peers[model.StatusStale]-workers, 0)
			older := each(g.Versions[:len(g.Versions)-1], func(v query.Version) string { return v.Name })
			return row(elementID("v", g.Group),
				all(p.groupLink(g.Group),
					below(say("{} → {}", few(older, len(older), namesShown, name), newest.Name))),
				all(say("{} of {} workers", newest.Peers, workers), bar(newest.Peers, workers, false),
					below(say("began {}", p.ago(newest.Began))),
					below(plural(unlabelled, "1 more has no version", "{} more have no version"))),
				all(say("{} of {} subscriptions", newest.Subscriptions, subs),
					when(g.LongestGap > 0, below(say("longest gap {}", length(g.LongestGap))))),
				p.rolloutWaits(g, newest))
		})
	return when(len(groups) > 0, t)
}

func rolloutColumns() []views.Column {
	return []views.Column{
		{Name: "Group"},
		{Name: "Progress", Width: views.WidthEvents, Wide: true},
		{Name: "Moved", Width: views.WidthEvents, Wide: true},
		{Name: "Waiting for", Width: views.WidthFate, Wide: true},
	}
}

func (p *screen) rolloutWaits(g *groupFigure, newest query.Version) node {
	late, err := p.Reader.Peers(
		query.PeerQuery{Page: model.Page{Limit: namesShown}, Group: g.Group, Overdue: true},
	)
	p.failed(err)
	ids := each(
		late.Items,
		func(x query.Peer) string { return x.InstanceID },
	)
	draining := g.Peers[model.StatusDraining]
	return all(
		when(len(g.Failing) > 0, block("late", say("{} is failing. Do not go on.", newest.Name))),
		block(
			"",
			p.linkTo(p.at("/drains", paramGroup, g.Group), plural(draining, "1 worker drains", "{} workers drain")),
		),
		block("late", plural(late.Total, "1 is past its deadline: {}", "{} are past their deadline: {}",
			p.peerLinks(g.Group, ids, late.Total))),
		block("late", plural(newest.Stale, "1 new worker is stale", "{} new workers are stale")),
		when(draining+late.Total == 0 && p.sum.Now.Sub(newest.LastStart) > rolloutStalls,
			mark(amber, say("No new worker has started for {}.", p.age(newest.LastStart)))),
	)
}
