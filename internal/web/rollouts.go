package web

import (
	"fmt"
	"time"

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
			left := when(r.Left != "", below(r.Left))
			return row("rollout-"+decimal(r.Number), all(versionName(r.Version), from, left),
				views.Badge(status(keys[r.Verdict], capital(string(r.Verdict)))),
				p.clock(r.BeganAt), took, r.Moves, fmt.Sprintf("%.1f s", r.LongestGap.Seconds()))
		}))
}

// rolloutStalls is how long a rollout may go without a drain or a new worker.
const rolloutStalls = 2 * time.Minute

// progress is how far the last of several versions has come.
type progress struct {
	newest query.VersionReport
	older  []string
	// workers and subscriptions are those of all versions.
	workers, subscriptions int
}

func progressOf(versions []query.VersionReport) progress {
	last := len(versions) - 1
	r := progress{newest: versions[last]}
	r.older = each(versions[:last], func(v query.VersionReport) string { return v.Name })
	for i := range versions {
		r.workers += versions[i].Workers
		r.subscriptions += versions[i].Subscriptions
	}
	return r
}

func (r *progress) direction() node {
	return say("{} → {}", few(r.older, len(r.older), namesShown, versionName), versionName(r.newest.Name))
}

func (r *progress) bar() node {
	return bar(r.newest.Workers, r.workers, r.newest.Stale > 0 || len(r.newest.Failing) > 0)
}

// versionCell is a group's version, or its rollout in two lines.
func versionCell(versions []query.VersionReport) node {
	switch len(versions) {
	case 0:
		return nil
	case 1:
		return name(versions[0].Name)
	}
	r := progressOf(versions)
	return all(span("tail", span("", r.direction())),
		below(r.bar(), say("{} of {} workers", r.newest.Workers, r.workers)))
}

// runningRollout is nil unless a group has several versions.
func (p *screen) runningRollout(b *query.Board) node {
	if len(b.Versions) < 2 {
		return nil
	}
	r := progressOf(b.Versions)
	subs := max(r.subscriptions, b.Health.Total-b.Paused) // with those that are down
	return &panel{views.Panel{
		ID: "rollout", Title: say("Rollout {}", r.direction()),
		Form: block("progress", r.bar(), block("", join(" · ", nodes(
			span("name", say("{} of {} workers", r.newest.Workers, r.workers)),
			say("{} of {} subscriptions", r.newest.Subscriptions, subs), say("began {}", p.ago(r.newest.Began)),
			when(b.LongestGap > 0, say("longest gap {}", length(b.LongestGap))), p.rolloutWaits(b, &r.newest))))),
	}}
}

func (p *screen) rolloutWaits(b *query.Board, newest *query.VersionReport) node {
	late, err := p.Reader.Peers(query.PeerQuery{Page: model.Page{Limit: namesShown}, Group: b.Group, Overdue: true})
	p.failed(err)
	ids := each(late.Items, func(x query.Peer) string { return x.InstanceID })
	g, _ := p.counts(b.Group)
	draining := g.Peers[model.StatusDraining]
	idle := b.Verdict == query.VerdictProgressing && draining+late.Total == 0
	return join(" · ", nodes(
		when(b.Verdict == query.VerdictFailing, span("late", "It is failing. Do not go on.")),
		p.linkTo(p.beside("/drains"), plural(draining, "1 worker drains", "{} workers drain")),
		span("late", plural(late.Total, "1 is past its deadline: {}", "{} are past their deadline: {}",
			p.peerLinks(b.Group, ids, late.Total))),
		span("late", plural(newest.Stale, "1 new worker is stale", "{} new workers are stale")),
		when(idle && p.now.Sub(newest.LastStart) > rolloutStalls,
			mark(amber, say("No new worker has started for {}.", p.age(newest.LastStart)))),
	))
}
