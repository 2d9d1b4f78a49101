package web

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/coordsvc/coordsvc/internal/web/views"
)

// route is a page. One without a label shows a single record, whose id follows the path.
type route struct {
	path, label string
	parts       func(*screen) []node
}

// routes are the pages in the order of the navigation.
func routes() []route {
	return []route{
		{"/", "Overview", (*screen).overview},
		{"/groups", "Group", (*screen).groupPage},
		{"/peers", "Peers", (*screen).peerList},
		{"/subscriptions", "Subscriptions", (*screen).subscriptions},
		{"/drains", "Drains", (*screen).drains},
		{"/orphans", "Orphans", (*screen).orphanList},
		{"/assignments", "Assignments", (*screen).assignments},
		{"/elections", "Elections", (*screen).elections},
		{"/events", "Events", (*screen).journal},
		{"/audit", "Audit", (*screen).audit},
		{"/webhooks", "Webhooks", (*screen).webhooks},
		{"/system", "System", (*screen).system},
		{"/groups/", "", (*screen).groupPage},
		{"/peers/", "", (*screen).peer},
		{"/subscriptions/", "", (*screen).subscription},
		{"/plans/", "", (*screen).plan},
		{"/webhooks/deliveries/", "", (*screen).delivery},
		{"/webhooks/", "", (*screen).endpoint},
	}
}

// dispatch finds the page by the escaped path, because an id may hold a slash.
func (s *site) dispatch(w http.ResponseWriter, r *http.Request, path string) {
	for _, page := range routes() {
		rest, found := strings.CutPrefix(cmp.Or(path, "/"), page.path)
		if id, err := url.PathUnescape(rest); err == nil && found && (id == "") == (page.label != "") {
			s.show(w, r, page, id)
			return
		}
	}
	switch {
	case path == "/live":
		s.live(w, r)
	case path == "/icon.svg":
		s.icon(w, r)
	case strings.HasPrefix(path, "/static/") && s.assets.serve(w, r, strings.TrimPrefix(path, "/static/")):
	default:
		s.fail(w, r, http.StatusNotFound, "There is no such page", "Check the address.")
	}
}

// isUpdate reports whether an open page fetches itself again. Its answer is shared between readers.
func isUpdate(r *http.Request) bool { return r.Header.Get("X-Live") != "" }

func (s *site) show(w http.ResponseWriter, r *http.Request, page route, id string) {
	reader := s.readerOf(r)
	if reader.refusesPage(page, r.URL.Query().Get(paramGroup)) ||
		page.path == "/groups/" && reader.refusesPage(page, id) {
		s.refuseUnbound(w, r)
		return
	}
	v, err := parseView(page.path+url.PathEscape(id), r.URL.Query())
	if err != nil {
		s.failWith(w, r, err)
		return
	}
	if s.switchTheme(w, r, v) {
		return
	}
	render := func(ctx context.Context) picture {
		p := s.screen(r, v)
		if reader.bound() && id == "" && !v.has(paramGroup) { // its lists show one group at a time
			p.look(v.set(paramGroup, p.firstGroup()))
		}
		p.id = id
		p.title = pick(page.path == "/", "", p.label(page))
		parts := page.parts(p)
		if p.err != nil {
			return picture{err: p.err}
		}
		return draw(ctx, p.frame(append([]node{pick(id == "", views.Heading(p.label(page)), p.crumb)}, parts...)...))
	}
	var p picture
	if isUpdate(r) {
		p = s.sharing.get(r.Context(), s.shareKey(r), render)
	} else {
		p = render(r.Context())
		s.dropResult(w, r)
	}
	if p.err == nil {
		s.send(w, r, http.StatusOK, p)
	} else if r.Context().Err() == nil {
		s.failWith(w, r, p.err)
	}
}

func (p *screen) label(page route) string {
	return pick(page.path == "/webhooks" && p.reader.bound(), "Silences", page.label)
}

// navigation carries the group along, unless it does not exist.
func (p *screen) navigation() (links []views.Link) {
	group := pick(len(p.groups()) > 0, p.group(), "")
	for _, page := range routes() {
		to := pick(page.path == "/groups", p.groupView(group), p.at(page.path, paramGroup, group))
		if page.label != "" && (page.path != "/groups" || group != "") && !p.reader.refusesPage(page, "") {
			l := p.to(p.label(page), to)
			l.Current = p.under(page.path)
			links = append(links, l)
		}
	}
	return links
}
