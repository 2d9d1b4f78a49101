package web

import (
	"maps"
	"net/http"
	"net/url"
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
func (s *site) overview(r *http.Request, v view) (templ.Component, error) {
	sum := s.Service.Glance(v.group)
	switch part := partName(r); part {
	case "":
		o, err := s.overviewModel(r, v, sum)
		return views.OverviewPage(o), err
	case "body":
		o, err := s.overviewModel(r, v, sum)
		return views.BodyPart(o), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, productTitle)), nil
	case "glance":
		return views.GlancePart(s.glance(v, sum, productTitle)), nil
	case "peers":
		t, err := s.peers(v, sum)
		return views.PeersPart(t), err
	case "orphans":
		l, err := s.orphans(v, sum, "")
		return views.OrphansPart(l), err
	case "events":
		l, err := s.events(v, sum, eventsOf{})
		return views.EventsPart(l), err
	default:
		return nil, unknownPart(part)
	}
}

func unknownPart(part string) error {
	return model.Invalid("/"+paramPart, "this page has no part "+part)
}

func (s *site) overviewModel(r *http.Request, v view, sum coordinator.Summary) (views.Overview, error) {
	o := views.Overview{
		Page: s.page(r, v, sum, productTitle), Glance: s.glance(v, sum, productTitle), Filter: s.filter(v),
	}
	if sum.TotalPeers == 0 && sum.OpenOrphans == 0 && v.group == "" && v.q == "" && v.status == "" && v.flag == "" {
		o.Empty = &views.Empty{Part: s.partURL(v, "body"), Curl: s.curl(r)}
		return o, nil
	}
	var err error
	if o.Peers, err = s.peers(v, sum); err != nil {
		return o, err
	}
	if o.Orphans, err = s.orphans(v, sum, ""); err != nil {
		return o, err
	}
	o.Events, err = s.events(v, sum, eventsOf{})
	return o, err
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
		g = coordinator.GroupSummary{
			Peers: sum.Peers, Due: sum.Due, Overdue: sum.Overdue, OpenOrphans: sum.OpenOrphans, Stuck: sum.Stuck,
			Flapping: sum.Flapping, OpenClaims: sum.OpenClaims,
		}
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

func (s *site) glance(v view, sum coordinator.Summary, title string) views.Glance {
	c := scopeOf(sum, v.group)
	g := views.Glance{
		Part: s.partURL(v, "glance"), DocTitle: docTitle(sum.OpenOrphans, title), OpenOrphans: sum.OpenOrphans,
		Summary: summaryText(c), Banners: s.banners(sum, v.group),
	}
	all := view{route: v.route, group: v.group, localTime: v.localTime}
	ended := c.peers[model.StatusTerminated]
	g.Tiles = append(g.Tiles, tile("all", "Peers", c.total-ended, s.url(all), v.status == "" && v.flag == ""))
	if ended > 0 {
		g.Tiles[0].Note = "+" + grouped(ended) + " ended"
	}
	for _, st := range statuses() {
		to := all
		to.status = st
		g.Tiles = append(g.Tiles, tile(string(st), statusLabel(st), c.peers[st], s.url(to), v.status == st))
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
	return g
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

func statusLabel(st model.Status) string {
	switch st {
	case model.StatusHealthy:
		return "Healthy"
	case model.StatusDraining:
		return "Draining"
	case model.StatusStale:
		return "Stale"
	case model.StatusTerminated:
		return "Terminated"
	case model.StatusUnknown: // no peer has it
	case model.CauseDropped:
		return "Dropped"
	}
	return string(st)
}

// filter is the form for peers, with their statuses.
func (s *site) filter(v view) views.Filter {
	f := s.groupFilter(v, "Search peers, or name a subscription")
	f.Selects = append(f.Selects, selectOf(paramStatus, "Status", string(v.status), statusOptions()))
	return f
}

// groupFilter is the form for what has a name in a group; placeholder says what is searched.
func (s *site) groupFilter(v view, placeholder string) views.Filter {
	f := views.Filter{Action: s.BasePath + v.route, Q: v.q, Placeholder: placeholder}
	rest := view{allOrphans: v.allOrphans, showAll: v.showAll, localTime: v.localTime}
	rest.label, rest.instance = v.label, v.instance
	rest.group = v.group
	f.Keep = hidden(rest.values())
	if v.narrowed() {
		f.Clear = s.plainURL(v)
	}
	return f
}

// hidden carries the values of an address through a form, in an order that does not change.
func hidden(q url.Values) []views.Hidden {
	var list []views.Hidden
	for _, name := range slices.Sorted(maps.Keys(q)) {
		list = append(list, views.Hidden{Name: name, Value: q.Get(name)})
	}
	return list
}

// curl is a command that makes the first peer appear.
func (s *site) curl(r *http.Request) string {
	return s.curlPost(r, "/v1/heartbeats", `{"instance_id": "worker-1", "subscriptions": ["orders"]}`)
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

// safeHost lets only characters of a host and port into a command that somebody will paste into a shell.
func safeHost(host string) string {
	if host == "" {
		return "127.0.0.1:8080"
	}
	for _, c := range host {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '.', c == '-', c == ':', c == '[',
			c == ']':
		default:
			return "127.0.0.1:8080"
		}
	}
	return host
}
