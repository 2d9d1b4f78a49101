package web

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// route is a page with a fixed address.
type route struct {
	path, label string
	compose     compose
}

// compose makes the page of a view, or the one part of it that the address asks for.
type compose func(r *http.Request, v view) (templ.Component, error)

// routes are the pages in the order of the navigation.
func (s *site) routes() []route {
	list := []route{
		{"/", "Overview", s.overview},
		{"/peers", "Peers", s.peerList},
		{"/subscriptions", "Subscriptions", s.subscriptions},
		{"/drains", "Drains", s.drains},
		{"/orphans", "Orphans", s.orphanList},
		{"/assignments", "Assignments", s.assignments},
		{"/elections", "Elections", s.elections},
		{"/events", "Events", s.journal},
	}
	if s.Webhooks != nil {
		list = append(list, route{"/webhooks", "Webhooks", s.webhooks})
	}
	return append(list, route{"/system", "System", s.system})
}

// branch is the pages of one kind of thing, each named by the rest of its address.
type branch struct {
	prefix, noun string
	compose      func(r *http.Request, v view, id string) (templ.Component, error)
}

// branches are in the order in which they are looked up.
func (s *site) branches() []branch {
	list := []branch{{"/peers/", "peer", s.peer}, {"/plans/", "plan", s.plan}}
	if s.Webhooks != nil {
		list = append(list, branch{"/webhooks/deliveries/", "delivery", s.delivery},
			branch{"/webhooks/", "webhook", s.endpoint})
	}
	return list
}

// route finds the page by the escaped path, because an id may hold a slash.
func (s *site) route(w http.ResponseWriter, r *http.Request, p string) {
	if p == "" {
		p = "/"
	}
	for _, page := range s.pages {
		if page.path == p {
			s.show(w, r, page.path, page.compose)
			return
		}
	}
	for _, b := range s.things {
		rest, found := strings.CutPrefix(p, b.prefix)
		if !found || rest == "" {
			continue
		}
		id, err := url.PathUnescape(rest)
		if err != nil {
			s.fail(w, r, http.StatusBadRequest, "This address cannot be read",
				"The "+b.noun+"'s id is not percent-encoded as it must be.")
			return
		}
		s.show(w, r, b.prefix+url.PathEscape(id), func(r *http.Request, v view) (templ.Component, error) {
			return b.compose(r, v, id)
		})
		return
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

// show answers with the page that compose makes of the address.
func (s *site) show(w http.ResponseWriter, r *http.Request, path string, compose compose) {
	v, err := parseView(path, r.URL.Query())
	if err != nil {
		s.failWith(w, r, err)
		return
	}
	v.reader = s.readerOf(r)
	if s.switchTheme(w, r, v) {
		return
	}
	if part := partName(r); part != "" {
		if part == "groups" {
			compose = s.groups
		}
		s.renderShared(w, r, v, compose)
		return
	}
	c, err := compose(r, v)
	s.dropResult(w, r)
	if err != nil {
		s.failWith(w, r, err)
		return
	}
	s.render(w, r, http.StatusOK, c)
}

// groups is the part with the group switch, which is the same on every page that has one.
func (s *site) groups(_ *http.Request, v view) (templ.Component, error) {
	g := s.groupSwitch(v, s.Service.Glance(v.group))
	if g == nil {
		return nil, unknownPart("groups")
	}
	return views.GroupsPart(*g), nil
}

// partName is the part of the page that the address asks for, "" for all of it.
func partName(r *http.Request) string { return r.URL.Query().Get(paramPart) }

// navigation links every page, with the group and the modes of the view.
func (s *site) navigation(v view, sum coordinator.Summary) []views.NavLink {
	links := make([]views.NavLink, 0, len(s.pages))
	for _, page := range s.pages {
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
	for _, g := range sum.Groups {
		if g.Group == group {
			return true
		}
	}
	return false
}
