package web

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/web/views"
)

// route describes one page of the dashboard. A route without a label shows a single record, whose ID follows the path.
type route struct {
	tab, path, label string
	parts            func(*screen) []node
}

// The tabs.
const (
	tabGroups, tabWorkers, tabOrphans, tabEvents = "Groups", "Workers", "Orphans", "Events"
	tabAlarms, tabWebhooks, tabSystem            = "Alarms", "Webhooks", "System"
)

// routes returns the pages in the order of the navigation. A tab links to the first of its pages.
func routes() []route {
	return []route{
		{tabGroups, "/", "All groups", (*screen).overview},
		{tabGroups, "/groups", "Group", (*screen).groupPage},
		{tabGroups, "/subscriptions", "Subscriptions", (*screen).subscriptions},
		{tabGroups, "/rollouts", "Rollouts", (*screen).rolloutList},
		{tabGroups, "/elections", "Elections", (*screen).elections},
		{tabWorkers, "/peers", "All workers", (*screen).peerList},
		{tabWorkers, "/drains", "Drains", (*screen).drains},
		{tabOrphans, "/orphans", "Orphans", (*screen).orphanList},
		{tabOrphans, "/assignments", "Claims", (*screen).assignments},
		{tabEvents, "/events", "Journal", (*screen).journal},
		{tabEvents, "/audit", "Audit", (*screen).audit},
		{tabAlarms, "/alarms", "Incidents", (*screen).alarms},
		{tabWebhooks, "/webhooks", "Webhooks", (*screen).webhooks},
		{tabSystem, "/system", "System", (*screen).system},
		{tabGroups, "/groups/", "", (*screen).groupPage},
		{tabGroups, "/subscriptions/", "", (*screen).subscription},
		{tabGroups, "/rollouts/", "", (*screen).rolloutPage},
		{tabAlarms, "/incidents/", "", (*screen).incidentPage},
		{tabOrphans, "/plans/", "", (*screen).plan},
		{tabWorkers, "/peers/", "", (*screen).peer},
		{tabWebhooks, "/webhooks/deliveries/", "", (*screen).delivery},
		{tabWebhooks, "/webhooks/", "", (*screen).endpoint},
	}
}

// loginHandlers returns the handlers that begin and end sessions, by path.
func (s *site) loginHandlers() map[string]http.HandlerFunc {
	handlers := map[string]http.HandlerFunc{
		loginPath: s.login, logoutPath: s.logout, signOnPath: s.login, callbackPath: s.login,
	}
	if s.SignOn != nil {
		handlers[signOnPath] = s.beginSignOn
		handlers[callbackPath] = s.finishSignOn
	}
	return handlers
}

const livePath, iconPath, staticPrefix = "/live", "/icon.svg", "/static/"

// public reports whether a path needs no login.
func public(p string) bool {
	return slices.Contains([]string{loginPath, logoutPath, signOnPath, callbackPath, iconPath}, p) ||
		strings.HasPrefix(p, staticPrefix)
}

// Paths returns every path that the dashboard serves. A trailing slash means that an ID or a file name follows.
func Paths() []string {
	paths := []string{livePath, iconPath, groupNamesPath, staticPrefix}
	paths = slices.AppendSeq(paths, maps.Keys(new(site).loginHandlers()))
	for _, page := range routes() {
		paths = append(paths, page.path)
	}
	for name := range actions() {
		paths = append(paths, actionsPrefix+name)
	}
	return paths
}

// dispatch routes a request to its page. It uses the escaped path, because an ID may contain a slash.
func (s *site) dispatch(w http.ResponseWriter, r *http.Request, path string) {
	for _, page := range routes() {
		rest, found := strings.CutPrefix(cmp.Or(path, "/"), page.path)
		if id, err := url.PathUnescape(rest); err == nil && found && (id == "") == (page.label != "") {
			s.show(w, r, page, id)
			return
		}
	}
	switch {
	case path == livePath:
		s.live(w, r)
	case path == groupNamesPath:
		s.suggestGroups(w, r)
	case path == iconPath:
		s.icon(w, r)
	case strings.HasPrefix(path, staticPrefix) && s.assets.serve(w, r, strings.TrimPrefix(path, staticPrefix)):
	default:
		s.fail(w, r, http.StatusNotFound, "There is no such page", "Check the address.")
	}
}

// isUpdate reports whether a request is an open page's live update, whose rendering several users share.
func isUpdate(r *http.Request) bool { return r.Header.Get("X-Live") != "" }

func (s *site) show(w http.ResponseWriter, r *http.Request, page route, id string) {
	reader := s.viewerOf(r)
	if reader.refusesPage(page, r.URL.Query().Get(paramGroup)) ||
		page.path == "/groups/" && reader.refusesPage(page, id) {
		s.forbidGroup(w, r)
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
	render := func(ctx context.Context) renderedPage {
		p := s.screen(r, v)
		if reader.isLimited() && id == "" && !v.has(paramGroup) && !p.canShowWholeTeam() {
			p.setView(v.set(paramGroup, p.firstGroup()))
		}
		p.id = id
		p.tab = page.tab
		p.title = pick(page.path == "/", "", page.label)
		parts := page.parts(p)
		if p.err != nil {
			return renderedPage{err: p.err}
		}
		first := pick(id == "" && p.heading == nil, views.Heading(page.label), p.crumb)
		return draw(ctx, p.layout(append([]node{first}, parts...)...))
	}
	var p renderedPage
	if isUpdate(r) {
		p = s.coalescer.get(r.Context(), s.coalesceKey(r), render)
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
