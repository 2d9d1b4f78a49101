package web

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// route is a page. One without a label shows a single record, whose id follows the path.
type route struct {
	path, label string
	compose     compose
}

// routes are the pages in the order of the navigation.
func (s *site) routes() []route {
	return []route{
		{"/", "Overview", s.overview},
		{"/peers", "Peers", s.peerList},
		{"/subscriptions", "Subscriptions", s.subscriptions},
		{"/drains", "Drains", s.drains},
		{"/orphans", "Orphans", s.orphanList},
		{"/assignments", "Assignments", s.assignments},
		{"/elections", "Elections", s.elections},
		{"/events", "Events", s.journal},
		{"/webhooks", "Webhooks", s.webhooks},
		{"/system", "System", s.system},
		{"/peers/", "", s.peer},
		{"/plans/", "", s.plan},
		{"/webhooks/deliveries/", "", s.delivery},
		{"/webhooks/", "", s.endpoint},
	}
}

// route finds the page by the escaped path, because an id may hold a slash.
func (s *site) route(w http.ResponseWriter, r *http.Request, p string) {
	for i, page := range s.pages {
		rest, found := strings.CutPrefix(cmp.Or(p, "/"), page.path)
		if id, err := url.PathUnescape(rest); err == nil && found && (id == "") == (page.label != "") {
			s.show(w, r, &s.pages[i], id)
			return
		}
	}
	switch {
	case p == "/live":
		s.live(w, r)
	case p == "/icon.svg":
		s.icon(w, r)
	case strings.HasPrefix(p, "/static/") && s.assets.serve(w, r, strings.TrimPrefix(p, "/static/")):
	default:
		s.fail(w, r, http.StatusNotFound, "There is no such page", "The address may be mistyped.")
	}
}

// show answers with the page, or with one of its parts.
func (s *site) show(w http.ResponseWriter, r *http.Request, page *route, id string) {
	v, err := parseView(page.path+url.PathEscape(id), r.URL.Query())
	if err != nil {
		s.failWith(w, r, err)
		return
	}
	v.reader = s.readerOf(r)
	if s.switchTheme(w, r, v) {
		return
	}
	render := func(ctx context.Context) picture { return s.drawScreen(ctx, r, v, page, id) }
	var p picture
	if partName(r) != "" { // many readers want it at once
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

// partName is the part of the page that the address asks for, "" for all of it.
func partName(r *http.Request) string { return r.URL.Query().Get(paramPart) }

// navigation links every page, with the group and the modes of the view.
func (s *site) navigation(v view, sum coordinator.Summary) []views.NavLink {
	links := make([]views.NavLink, 0, len(s.pages))
	for _, page := range s.pages {
		if page.label == "" {
			continue
		}
		to := view{route: page.path, localTime: v.localTime}
		if known(sum, v.group) {
			to.group = v.group
		}
		links = append(links, views.NavLink{Label: page.label, Href: s.url(to), Current: v.under(page.path)})
	}
	return links
}

// under reports whether the view is the page at path, or of a thing that the page lists.
func (v view) under(path string) bool {
	return v.route == path || (path != "/" && strings.HasPrefix(v.route, path+"/"))
}

// known reports whether there is such a group: one from a mistyped address is not carried along.
func known(sum coordinator.Summary, group string) bool {
	return slices.ContainsFunc(sum.Groups, func(g coordinator.GroupSummary) bool { return g.Group == group })
}
