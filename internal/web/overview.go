package web

import (
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// Page sizes keep a first paint, everything included, below 150 KiB.
const (
	peersPerPage   = 40
	orphansPerPage = 20
	eventsPerPage  = 15
)

// productTitle is the title of a page without one of its own.
const productTitle = "coordsvc"

// overview is the page at /.
func (s *site) overview(p *screen) (templ.Component, error) {
	p.title = ""
	filter := s.filter(p.v, searchPeers, selectOf(paramStatus, "Status", p.v.status, statusOptions()))
	peers := views.Box("lead", filter, p.part("peers", s.peers))
	return s.fleet(p, views.Body("cols", peers, p.part("orphans", s.orphans), s.events(p, eventsOf{}))), nil
}

// fleet shows the tiles and the lists, or how to begin while there is no peer.
func (s *site) fleet(p *screen, lists templ.Component) templ.Component {
	if p.tiles = true; p.sum.TotalPeers == 0 && !p.v.narrowed() {
		curl := s.curlPost(p.r, "/v1/heartbeats", `{"instance_id": "worker-1", "subscriptions": ["orders"]}`)
		lists = views.EmptyBody(s.partURL(p.v, "body"), curl)
	}
	return p.fixed("body", lists)
}

// scope is what the counts cover: one group, or all. Peers that may still work are not among the terminated.
type scope struct {
	peers                   map[model.Status]int
	total, overdue, orphans int
	stuck, flapping, claims int
}

func scopeOf(sum coordinator.Summary, group string) scope {
	var g coordinator.GroupSummary
	if group == "" {
		g = sum.GroupSummary
	} else if i := slices.IndexFunc(sum.Groups,
		func(g coordinator.GroupSummary) bool { return g.Group == group }); i >= 0 {
		g = sum.Groups[i]
	}
	c := scope{map[model.Status]int{}, 0, g.Overdue, g.OpenOrphans, g.Stuck, g.Flapping, g.OpenClaims}
	for status, n := range g.Peers {
		c.peers[status], c.total = n, c.total+n
	}
	c.peers[model.StatusDraining] += g.Due
	c.peers[model.StatusTerminated] -= g.Due + g.Overdue
	return c
}

func (s *site) glance(p *screen, title string) templ.Component {
	v, sum := p.v, p.sum
	g := views.Glance{
		Part: s.partURL(v, "glance"), DocTitle: docTitle(sum.OpenOrphans, title), OpenOrphans: sum.OpenOrphans,
		Banners: s.banners(sum, v.group),
	}
	if !p.tiles {
		return views.GlancePart(g)
	}
	c, all := scopeOf(sum, v.group), v.listAt(v.route, "")
	g.Summary = summaryText(c)
	ended := c.peers[model.StatusTerminated]
	g.Tiles = append(g.Tiles, tile("all", "Peers", c.total-ended, s.url(all), v.status == "" && v.flag == ""))
	if ended > 0 {
		g.Tiles[0].Note = "+" + grouped(ended) + " ended"
	}
	for _, st := range statuses() {
		to := all
		to.status = string(st)
		g.Tiles = append(g.Tiles, tile(string(st), statusLabel(st), c.peers[st], s.url(to), v.status == to.status))
	}
	for _, f := range []struct {
		flag, label string
		count       int
	}{{flagOverdue, "Overdue", c.overdue}, {flagStuck, "Stuck", c.stuck}, {flagFlapping, "Flapping", c.flapping}} {
		to := all
		to.flag = f.flag
		g.Tiles = append(g.Tiles, tile(f.flag, f.label, f.count, s.url(to), v.flag == f.flag))
	}
	all.route = "/orphans"
	orphans := tile("orphan", "Orphans", c.orphans, s.url(all), false)
	running := s.countOrphans(coordinator.OrphanQuery{Group: v.group, State: unresolved(), Running: true})
	if running > 0 {
		orphans.Note = grouped(max(c.orphans-running, 0)) + " stopped"
	} else if c.claims > 0 {
		orphans.Note = grouped(c.claims) + " claimed"
	}
	g.Tiles = append(g.Tiles, orphans)
	return views.GlancePart(g)
}

func tile(key, label string, n int, href string, active bool) views.Tile {
	return views.Tile{Key: key, Label: label, Count: grouped(n), Zero: n == 0, Href: href, Active: active}
}

// summaryText is for a reader who hears the page.
func summaryText(c scope) string {
	text := counted(c.total, "peer", "peers") + ": " +
		grouped(c.peers[model.StatusHealthy]) + " healthy, " +
		grouped(c.peers[model.StatusDraining]) + " draining, " +
		grouped(c.peers[model.StatusStale]) + " stale. "
	if c.stuck+c.flapping > 0 {
		text += grouped(c.stuck) + " stuck, " + grouped(c.flapping) + " flapping. "
	}
	return text + counted(c.orphans, "open orphan", "open orphans") + "."
}

func statusLabel(st model.Status) string { return capital(string(st)) }

// hidden carries the values of an address through a form, in an order that does not change.
func hidden(q url.Values) []views.Hidden {
	var list []views.Hidden
	for _, name := range slices.Sorted(maps.Keys(q)) {
		list = append(list, views.Hidden{Name: name, Value: q.Get(name)})
	}
	return list
}

// curlPost is a command that posts body, which must not hold a single quote.
func (s *site) curlPost(r *http.Request, path, body string) string {
	scheme := "http"
	if auth.OverTLS(r) {
		scheme = "https"
	}
	return "curl -X POST " + scheme + "://" + safeHost(r.Host) + s.BasePath + path + " \\\n" +
		"  -H 'Content-Type: application/json' \\\n" +
		"  -d '" + body + "'"
}

// plainHost matches what may stand in a command that a reader pastes into a shell.
var plainHost = regexp.MustCompile(`^[a-zA-Z0-9.:\[\]-]+$`)

func safeHost(host string) string { return pick(plainHost.MatchString(host), host, "127.0.0.1:8080") }
