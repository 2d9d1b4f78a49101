package web

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// Page sizes keep a first paint, everything included, below 150 KiB.
const peersPerPage, orphansPerPage, eventsPerPage, groupsShown = 40, 12, 15, 12

func (p *screen) overview() []node {
	return p.withPeers(func() []node {
		groups := p.groupFigures()
		return append([]node{p.groupTable(groups), p.rollouts(groups)},
			columns([]node{p.filter(searchPeers, paramStatus), p.peers()}, p.orphans(""), p.events(eventsOf{}))...)
	})
}

// withPeers shows the tiles and the parts, or how to begin while there is no peer.
func (p *screen) withPeers(parts func() []node) []node {
	if p.sum.TotalPeers > 0 || p.has(narrowing()...) {
		return append([]node{p.tiles()}, parts()...)
	}
	return []node{p.tiles(), block("empty", section("No heartbeats yet",
		block("text", "A worker appears here with its first heartbeat. Send one by hand:"),
		p.curlPost("/v1/heartbeats", `{"instance_id": "worker-1", "subscriptions": ["orders"]}`),
		block("text dim", "It turns stale unless you repeat that within the heartbeat timeout.")))}
}

// counts are those of a group, or of all for "". Peers that may still work do not count as terminated.
func (p *screen) counts(group string) (g query.GroupSummary, total int) {
	i := slices.IndexFunc(p.sum.Groups, func(g query.GroupSummary) bool { return g.Group == group })
	if group == "" {
		g = p.sum.GroupSummary
	} else if i >= 0 {
		g = p.sum.Groups[i]
	}
	peers := map[model.Status]int{
		model.StatusDraining: g.EndUncertain, model.StatusTerminated: -g.EndUncertain - g.Overdue,
	}
	for status, n := range g.Peers {
		peers[status] += n
		total += n
	}
	g.Peers = peers
	return g, total
}

func statuses() []model.Status {
	return []model.Status{model.StatusHealthy, model.StatusDraining, model.StatusStale, model.StatusTerminated}
}

func (p *screen) tiles() node {
	g, total := p.counts(p.group())
	var tiles []views.Tile
	add := func(key, label string, n int, to view, note string, noted int) {
		filter := p.get(paramStatus) + p.get(paramFlag)
		active := to.route == p.route && to.get(paramStatus)+to.get(paramFlag) == filter
		if n+noted > 0 || active && filter != "" {
			tiles = append(tiles, views.Tile{
				Status: status(key, label), Count: grouped(n), Href: p.url(to), Active: active,
				Note: pick(noted > 0, fmt.Sprintf(note, grouped(noted)), ""),
			})
		}
	}
	only := func(param, value string, n int) {
		add(value, capital(value), n, p.beside(p.route, param, value), "%s", 0)
	}
	if len(p.sum.Groups) <= query.MaxGroups || p.has(paramGroup) { // otherwise the sums lack some groups
		served, known := p.runningInAll()
		add("served", "Served", served, p.beside("/subscriptions"), "of %s", known)
	}
	claimed := pick(p.standing.Moving > 0 || p.standing.Still == 0, 0, g.OpenClaims) // they may belong to either
	add(red, "Standing still", p.standing.Still, p.stillList(p.standing), "%s claimed", claimed)
	add("moving", "Handing over", p.standing.Moving, p.beside("/orphans", paramWork, workMoving), "%s", 0)
	ended := g.Peers[model.StatusTerminated]
	add("all", "Peers", total-ended, p.beside(p.route), "+%s ended", ended)
	for _, st := range statuses() {
		only(paramStatus, string(st), g.Peers[st])
	}
	only(paramFlag, flagOverdue, g.Overdue)
	only(paramFlag, flagStuck, g.Stuck)
	only(paramFlag, flagFlapping, g.Flapping)
	return when(tiles != nil, views.Tiles(tiles))
}

// running counts a group's subscriptions that are served, and all that should be. It reads s only if the group has
// no declared or offered subscriptions.
func (p *screen) running(group string, c query.Counts, s *query.Standing) (served, total int) {
	if c.Declared > 0 {
		return c.Served, c.Declared
	}
	return max(s.Reported-s.Stopped-p.dismissedIn(group, ""), 0), s.Reported
}

// runningInAll adds up running for the groups that the view covers.
func (p *screen) runningInAll() (served, total int) {
	for _, g := range p.groups() {
		var s query.Standing
		if g.Subscriptions.Declared == 0 {
			s = p.Reader.Standing(g.Group)
		}
		n, of := p.running(g.Group, g.Subscriptions, &s)
		served += n
		total += of
	}
	return served, total
}

// plainHost matches what may stand in a command that a reader pastes into a shell.
var plainHost = regexp.MustCompile(`^[a-zA-Z0-9.:\[\]-]+$`)

// curlPost is a command that posts body, which must not hold a single quote.
func (p *screen) curlPost(path, body string) node {
	origin := pick(
		auth.OverTLS(p.r),
		"https://",
		"http://",
	) + pick(
		plainHost.MatchString(p.r.Host),
		p.r.Host,
		"127.0.0.1:8080",
	)
	return views.Snippet("curl", fmt.Sprintf("curl -X POST %s \\\n  -H 'Content-Type: application/json' \\\n  -d '%s'",
		origin+p.BasePath+path, body))
}
