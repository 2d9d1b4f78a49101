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

// These page sizes keep the first load of a page below 150 KiB, including its assets.
const peersPerPage, orphansPerPage, eventsPerPage, groupsShown = 40, 12, 15, 40

// peersInOverview limits the workers on the overview, so that the groups get most of the space.
const peersInOverview = 12

// leftWorkersInOverview is how many rows fit into the panel "Without a worker", whose height is fixed in app.css.
const leftWorkersInOverview = 3

// overview renders the start page. Its rows and side panels have fixed heights, and panels that come and go stand below
// them, so that nothing jumps during a rollout.
func (p *screen) overview() []node {
	if p.sum.TotalGroups == 0 && !p.has(filterParams()...) {
		return p.firstSteps()
	}
	p.isOverview = true
	troubles := p.worstProblems(p.groups(), false)
	if table, is := troubles.(*panel); is {
		table.Columns = nil // a list fits the narrow column
	}
	lead := []node{p.tiles(), p.groupTable(), p.filter(searchPeers, paramStatus), p.peers(peersInOverview)}
	return []node{views.Block("overview", columns(lead, p.withoutWorker(leftWorkersInOverview), p.nextDeadlines(),
		p.massStaleness(), troubles, p.events(eventFilter{types: "peer.* group.* leader.* store.*"}))...)}
}

// firstSteps renders instructions for the first heartbeat, while there is nothing else to show.
func (p *screen) firstSteps() []node {
	return []node{block("empty", section("No heartbeats yet",
		block("text", "A worker appears here with its first heartbeat. Send one by hand:"),
		p.curlPost("/v1/heartbeats", `{"instance_id": "worker-1", "subscriptions": ["orders"]}`),
		block("text dim", "It turns stale unless you repeat that within the heartbeat timeout.")))}
}

// summaryOf returns the summary of a group, or of all groups for "". It reads one that the page's summary lacks.
func (p *screen) summaryOf(group string) query.GroupSummary {
	if group == "" {
		return p.sum.GroupSummary
	}
	if i := slices.IndexFunc(p.sum.Groups, func(g query.GroupSummary) bool { return g.Group == group }); i >= 0 {
		return p.sum.Groups[i]
	}
	g, known := p.readLater[group]
	if !known && len(p.sum.Groups) < p.sum.TotalGroups {
		list, err := p.Reader.Groups(query.GroupQuery{Group: group, Page: model.Page{Limit: 1}})
		if !p.failed(err) && len(list.Items) > 0 {
			g = list.Items[0]
		}
		p.readLater[group] = g
	}
	return g
}

// counts is like summaryOf, with the statuses that the pages show, and the number of all workers.
func (p *screen) counts(group string) (g query.GroupSummary, total int) {
	return withShownStatuses(p.summaryOf(group))
}

// withShownStatuses does not count a terminated worker as terminated if it may still be working.
func withShownStatuses(g query.GroupSummary) (_ query.GroupSummary, total int) {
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

// countWorking returns the number that the pages show as "workers". g must come from screen.counts.
func countWorking(g *query.GroupSummary) int {
	return g.Peers[model.StatusHealthy] + g.Peers[model.StatusDraining] + g.Overdue
}

// countStale returns the number of stale workers that have not been replaced. countWorking does not include them.
func countStale(g *query.GroupSummary) int { return g.Peers[model.StatusStale] - g.Replaced }

func statuses() []model.Status {
	return []model.Status{model.StatusHealthy, model.StatusDraining, model.StatusStale, model.StatusTerminated}
}

func (p *screen) tiles() node {
	g, _ := p.counts(p.group())
	var tiles []views.Tile
	add := func(key, label string, n int, to view, note string) {
		filter := p.get(paramStatus) + p.get(paramFlag)
		active := to.get(paramStatus)+to.get(paramFlag) == filter
		if n > 0 || active || !to.has(paramFlag) { // the tiles of the four statuses always show
			tiles = append(tiles, views.Tile{
				Status: status(key, label), Count: formatThousands(n), Href: p.url(to), Active: active, Note: note,
			})
		}
	}
	only := func(param, value string, n int) {
		add(value, capitalise(value), n, p.inSameGroup(p.route, param, value), "")
	}
	stale := countStale(&g)
	add("all", "Workers", countWorking(&g), p.inSameGroup(p.route),
		pick(stale > 0, "+"+formatThousands(stale)+" stale", ""))
	only(paramStatus, string(model.StatusHealthy), g.Peers[model.StatusHealthy])
	only(paramStatus, string(model.StatusDraining), g.Peers[model.StatusDraining])
	add(toneAttention, "Stale", stale, p.inSameGroup(p.route, paramStatus, string(model.StatusStale)),
		pick(g.Replaced > 0, "+"+formatThousands(g.Replaced)+" without work", ""))
	add(toneNeutral, "Ended", g.Peers[model.StatusTerminated],
		p.inSameGroup(p.route, paramStatus, string(model.StatusTerminated)), "")
	only(paramFlag, flagOverdue, g.Overdue)
	only(paramFlag, flagStuck, g.Stuck)
	only(paramFlag, flagFlapping, g.Flapping)
	return views.Tiles(tiles)
}

// plainHost matches the host names that are safe to put into a command that the user pastes into a shell.
var plainHost = regexp.MustCompile(`^[a-zA-Z0-9.:\[\]-]+$`)

// curlPost renders a curl command that posts body, which must not contain a single quote.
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
