package web

import (
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/health"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// rolloutHistory lists a group's current and ended rollouts.
func (p *screen) rolloutHistory(records []query.RolloutRecord) node {
	keys := map[query.Verdict]string{
		query.VerdictProgressing: blue, query.VerdictPaused: amber, query.VerdictFailing: red,
		query.VerdictComplete: green, query.VerdictAbandoned: grey,
	}
	columns := []views.Column{
		{Name: "Version"},
		{Name: "Verdict", Width: views.WidthState},
		{Name: "Began", Width: views.WidthWhen},
		{Name: "Took", Width: views.WidthShare, Wide: true},
		{Name: "Moves", Width: views.WidthShare, Wide: true},
		{Name: "Longest gap", Width: views.WidthWhen, Wide: true},
	}
	return when(len(records) > 0, extract(p, "rollouts", "Rollouts", columns, listOf(records, len(records)),
		func(r *query.RolloutRecord) views.Row {
			took := pick(r.End == "", p.age(r.BeganAt), nodeOf(length(r.EndedAt.Sub(r.BeganAt))))
			from := when(len(r.From) > 0, below("after", join(", ", each(r.From, versionName))))
			return row("rollout-"+decimal(r.Number), all(versionName(r.Version), from),
				views.Badge(status(keys[r.Verdict], capital(string(r.Verdict)))),
				p.clock(r.BeganAt), took, r.Moves, fmt.Sprintf("%.1f s", r.LongestGap.Seconds()))
		}))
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
	failing := func(t health.Trouble) bool { return t.Event == model.EventRolloutFailing }
	draining := g.Peers[model.StatusDraining]
	return all(
		when(slices.ContainsFunc(g.Health.Troubles, failing),
			block("late", say("{} is failing. Do not go on.", newest.Name))),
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
