package web

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// navigation returns the service's tabs, and the pages of a group or of the current tab.
func (p *screen) navigation() (tabs, pages []views.Link) {
	current := pick(p.isInGroup(), tabGroups, p.tab)
	for _, page := range routes() {
		if page.label == "" || p.reader.refusesPage(page, "") {
			continue
		}
		href := p.url(p.at(page.path))
		if len(tabs) == 0 || tabs[len(tabs)-1].Label != page.tab {
			tabs = append(tabs, views.Link{Label: page.tab, Href: href, Current: page.tab == current})
		}
		isOpen := p.under(page.path) || page.path == "/" && p.isOverview
		if page.tab == current && page.path != "/groups" && (isOpen || p.isRelevant(page.path)) {
			pages = append(pages, views.Link{Label: page.label, Href: href, Current: isOpen})
		}
	}
	if p.isInGroup() {
		isRepeated := func(l views.Link) bool {
			return slices.ContainsFunc(groupTabs(), func(tab groupTab) bool { return tab.label == l.Label })
		}
		return slices.DeleteFunc(tabs, isRepeated), p.groupPages()
	}
	return tabs, pick(len(pages) > 1, pages, nil)
}

// groupTab is one tab of a group's pages. It is also highlighted on the pages under the path "also".
type groupTab struct{ label, path, also string }

func groupTabs() []groupTab {
	return []groupTab{
		{"Subscriptions", "/subscriptions", ""},
		{"Workers", "/peers", "/drains"},
		{"Orphans", "/orphans", ""},
		{"Rollouts", "/rollouts", ""},
		{"Events", "/events", ""},
		{"Audit", "/audit", ""},
		{"Claims", "/assignments", "/plans"},
		{"Elections", "/elections", ""},
	}
}

func (p *screen) isAt(tab groupTab) bool {
	return p.under(tab.path) || tab.also != "" && p.under(tab.also)
}

// isInGroup reports whether the current page belongs to a single group.
func (p *screen) isInGroup() bool {
	return p.has(paramGroup) && len(p.groups()) > 0 && (p.under("/groups") || slices.ContainsFunc(groupTabs(), p.isAt))
}

func (p *screen) groupPages() []views.Link {
	pages := []views.Link{{
		Label: p.group(), Href: p.url(p.groupView(p.group())),
		Current: p.under("/groups"),
	}}
	for _, tab := range groupTabs() {
		if p.isAt(tab) || p.isRelevant(tab.path) {
			pages = append(
				pages,
				views.Link{Label: tab.label, Href: p.url(p.inSameGroup(tab.path)), Current: p.isAt(tab)},
			)
		}
	}
	return pages
}

// isRelevant reports whether a page can have any content for the selected groups. Other pages are hidden from the
// navigation.
func (p *screen) isRelevant(path string) bool {
	switch path {
	case "/rollouts":
		return p.isInGroup()
	case "/assignments":
		return p.hadClaims(p.group())
	case "/elections":
		return p.countElections() > 0
	}
	return true
}

// usesClaims reports whether any of the selected groups has watched workers, which can use claims.
func (p *screen) usesClaims() bool {
	uses := func(g query.GroupSummary) bool { return g.UsesClaims || g.OpenClaims > 0 }
	return !p.has(paramGroup) && uses(p.sum.GroupSummary) || slices.ContainsFunc(p.groups(), uses)
}

// countElections counts the selected groups' elections that are in one of the given states, or all if none is given.
func (p *screen) countElections(in ...model.ElectionState) int {
	list, _ := p.Reader.Elections(query.ElectionQuery{ // the only error is an invalid cursor
		Page: model.Page{Limit: 1}, Group: p.group(), State: in,
	})
	return list.Total
}
