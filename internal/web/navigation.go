package web

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// navigation returns the tabs, and the pages of the current one. The links carry the group along, if it exists.
func (p *screen) navigation() (tabs, pages []views.Link) {
	group := pick(len(p.groups()) > 0, p.group(), "")
	for _, page := range routes() {
		if page.label == "" || p.reader.refusesPage(page, "") {
			continue
		}
		href := p.url(pick(page.path == "/groups", p.groupView(group), p.at(page.path, paramGroup, group)))
		if len(tabs) == 0 || tabs[len(tabs)-1].Label != page.tab {
			tabs = append(tabs, views.Link{Label: page.tab, Href: href, Current: page.tab == p.tab})
		}
		if current := p.under(page.path); page.tab == p.tab && (current || p.hasUseFor(page.path)) {
			pages = append(pages, views.Link{Label: page.label, Href: href, Current: current})
		}
	}
	return tabs, pick(len(pages) > 1, pages, nil)
}

// hasUseFor reports whether a page can have something to show for the view's groups.
func (p *screen) hasUseFor(path string) bool {
	switch path {
	case "/groups":
		return p.has(paramGroup) && len(p.groups()) > 0
	case "/orphans", "/assignments":
		return p.usesClaims()
	case "/elections":
		return p.countElections() > 0
	}
	return true
}

// usesClaims reports whether some workers of the view's groups choose their own subscriptions.
func (p *screen) usesClaims() bool {
	uses := func(g query.GroupSummary) bool { return g.UsesClaims || g.OpenClaims > 0 }
	return !p.has(paramGroup) && uses(p.sum.GroupSummary) || slices.ContainsFunc(p.groups(), uses)
}

// countElections counts the view's elections in some states, or in any.
func (p *screen) countElections(in ...model.ElectionState) int {
	list, _ := p.Reader.Elections(query.ElectionQuery{ // only a cursor can be refused
		Page: model.Page{Limit: 1}, Group: p.group(), State: in,
	})
	return list.Total
}
