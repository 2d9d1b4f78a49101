package web

import (
	"cmp"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// headline says what stands still and what is being handed over. Below it are the oldest names, and other trouble.
func (p *screen) headline() node {
	s := p.standing
	key := pick(p.standing.Moving > 0, blue, green)
	still := say("Nothing stands still.")
	counts, _ := p.counts(p.group())
	if missing := counts.Subscriptions.Missing; missing > 0 && s.Moving == 0 { // no alarm is raised yet
		key = blue
		still = plural(missing, "1 subscription is not served.", "{} subscriptions are not served.")
	}
	if counts.Stalled+len(s.Failing) > 0 {
		key = amber
	}
	var oldest []node
	for _, x := range s.Oldest {
		oldest = append(oldest, p.subscriptionLink(x.Group, x.Subscription))
	}
	if oldest != nil {
		key = red
		still = plural(s.Still, "1 subscription stands still in {}, for {}.",
			"{} subscriptions stand still. The oldest is in {}, for {}.", p.groupLink(s.Oldest[0].Group),
			p.age(s.Oldest[0].Since))
		oldest = append(oldest, p.linkTo(p.stillList(s), plural(s.Still-len(oldest), "1 more", "{} more")))
	}
	moving := plural(s.Moving, "1 subscription is being handed over, by {}.",
		"{} subscriptions are being handed over, the last by {}.", p.clock(s.LastDeadline))
	if s.LastDeadline.IsZero() {
		moving = plural(s.Moving, "1 subscription waits for a worker that is past its deadline.",
			"{} subscriptions wait for workers that are past their deadline.")
	}
	return views.Headline(
		key,
		all(mark(key, still), moving),
		block("details", span("oldest", join(", ", oldest)), p.troubles()),
	)
}

// stillList is the page that lists what stands still. Declared subscriptions may do so without an orphan.
func (v view) stillList(s query.Standing) view {
	if s.Still > s.Stopped {
		return v.beside("/subscriptions")
	}
	return v.beside("/orphans", paramWork, workStill)
}

// troubles link what needs attention on other pages.
func (p *screen) troubles() node {
	leaderless, _ := p.Reader.Elections(query.ElectionQuery{ // only a cursor can be refused
		Page: model.Page{Limit: 1}, Group: p.group(), State: []model.ElectionState{model.ElectionExpired},
	})
	elsewhere := 0
	stalled := 0
	var stalls view
	if p.has(paramGroup) {
		elsewhere = max(p.Reader.Standing("").Still-p.standing.Still, 0)
	}
	for _, g := range p.groups() {
		stalled += g.Stalled
		if g.Stalled > 0 {
			stalls = pick(stalled == g.Stalled, p.groupView(g.Group), p.beside("/subscriptions"))
		}
	}
	counts, _ := p.counts(p.group())
	chip := func(key string, to view, n int, one, many string) node {
		return span("trouble", p.linkTo(to, mark(key, plural(n, one, many))))
	}
	failing := each(p.standing.Failing, func(v query.FailingVersion) node {
		sentence := say("{} is failing in {}", versionName(v.Version), v.Group)
		return span("trouble", p.linkTo(p.groupView(v.Group), mark(amber, sentence)))
	})
	return all(
		join(" ", failing),
		chip(red, p.at("/"), elsewhere, "1 stands still in another group", "{} stand still in other groups"),
		chip(amber, p.beside("/subscriptions"), p.dismissed(""),
			"1 dismissed, not served", "{} dismissed, not served"),
		chip(amber, stalls, stalled, "1 subscription is stalled", "{} subscriptions are stalled"),
		chip(
			amber,
			p.beside("/elections"),
			leaderless.Total,
			"1 election has no leader",
			"{} elections have no leader",
		),
		chip(amber, p.beside("/peers", paramFlag, flagOverdue), counts.Overdue,
			"1 worker is overdue", "{} workers are overdue"),
		chip(amber, p.at("/webhooks"), p.Webhooks.Failing(), "1 webhook is failing", "{} webhooks are failing"),
	)
}

func banner(id, tone string, title, text node) node { return views.Banner("b-"+id, tone, title, text) }

// whileDown says what goes on and what waits while a part is unavailable.
func whileDown(part string) string {
	return map[string]string{ //nolint:gosec // sentences, not credentials
		"bus":         "HTTP still works. Peers that send heartbeats over the bus do not turn stale until it is back.",
		"store":       "Changes such as shutdowns and claims get 503 until it is back.",
		"elector":     "No leader can be elected until it is back.",
		"certificate": "The TLS certificate is invalid or has expired. The last valid one stays in use.",
		"keys":        "The last valid keys stay in use. Repair the file before a replica restarts.",
		"tokens":      "The last valid file stays in force, with the entries that were removed since.",
	}[part]
}

// banners are what a reader must know before the numbers.
func (p *screen) banners() (list []node) {
	add := func(id string, title, text node) { list = append(list, banner(id, views.ToneWarn, title, text)) }
	if p.sum.Leader.Identity == "" {
		add(
			"leader",
			say("No leader"),
			say("Workers keep working, and their requests wait. This is the state at {}.",
				p.clock(cmp.Or(p.AsOf(), p.sum.Now))),
		)
	}
	for _, part := range p.sum.Parts {
		if !part.Ready {
			title := capital(part.Name) + pick(part.Name == "bus", " ("+part.Kind+")", "")
			add(part.Name, say("{} unavailable", title), all(whileDown(part.Name), dim(name(part.Reason))))
		}
	}
	for _, g := range p.groups() {
		if !g.MassStaleUntil.IsZero() {
			add(
				elementID("mass", g.Group),
				say("Mass staleness in {}", g.Group),
				say(
					"At least half of its peers timed out together, so check the network. Orphan events wait until {}.",
					p.clock(g.MassStaleUntil),
				),
			)
		}
		if g.Conflicts > 0 {
			add(elementID("conflict", g.Group), plural(g.Conflicts, "1 subscription processed twice in {}",
				"{} subscriptions processed twice in {}", g.Group),
				join("; ", each(p.Reader.Conflicts(g.Group, namesShown), func(c query.Conflict) node {
					return say("{} by {}", p.subscriptionLink(c.Group, c.Subscription),
						p.peerLinks(c.Group, c.Peers, len(c.Peers)))
				})))
		}
	}
	silences := p.Webhooks.ActiveSilences()
	for _, s := range silences[:min(len(silences), namesShown)] {
		add(elementID("silence", s.ID), say("Deliveries are silenced"),
			all(say("for {} until {}", silenceScope(&s), p.clock(s.Until)), dim(name(s.Reason))))
	}
	if more := len(silences) - namesShown; more > 0 {
		add("silences", plural(more, "1 more silence", "{} more silences"), p.linkTo(p.at("/webhooks"), "Show all"))
	}
	if p.sum.GraceUntil.After(p.sum.Now) {
		list = append(list, banner("grace", views.ToneInfo, say("The service was interrupted"),
			say("Peers that could not reach it do not turn stale before {}.", p.clock(p.sum.GraceUntil))))
	}
	return list
}
