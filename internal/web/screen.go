package web

import (
	"cmp"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// screen has the state for rendering one page: the request, its user and the data that was read.
type screen struct {
	*site
	view
	renderTime

	// Reader and Webhooks are the site's, restricted to the groups of the reader's token.
	Reader   Reader
	Webhooks Webhooks

	r      *http.Request
	reader viewer
	sum    query.Summary
	// readLater has the groups that summaryOf has read in addition.
	readLater map[string]query.GroupSummary
	// tab is the one that the page is under, or "".
	tab string
	// id is the ID of the record that the page shows, if any. crumb is the link back to its list.
	id, title string
	crumb     node
	// heading replaces the usual headline, and search is the navigation's search form. Either may be nil.
	heading node
	search  *views.Search
	// noLiveUpdates is true for a page without live updates, on which the user types or copies text.
	noLiveUpdates bool
	isOverview    bool
	// err is the first error of a read. If it is set, an error page is rendered instead.
	err error
}

func (s *site) screen(r *http.Request, v view) *screen {
	p := &screen{site: s, view: v, r: r, reader: s.viewerOf(r), readLater: map[string]query.GroupSummary{}}
	p.Reader, p.Webhooks = s.sourcesFor(p.reader)
	p.readCounts(v.group())
	return p
}

func (p *screen) readCounts(group string) {
	p.sum = p.Reader.BoundedSummary(group)
	p.now = p.sum.Now
}

// setView changes the view. It reads the summary again if the group has changed.
func (p *screen) setView(v view) {
	if v.group() != p.group() {
		p.readCounts(v.group())
	}
	p.view = v
}

// failed reports whether err is not nil, and remembers the first such error.
func (p *screen) failed(err error) bool {
	p.err = cmp.Or(p.err, err)
	return err != nil
}

// setRecordTitle sets the title of a record's page, and the link back to its list.
func (p *screen) setRecordTitle(title, list string, at view) {
	p.title = title
	p.crumb = views.Crumb(p.to(list, at))
}

func (p *screen) to(label string, v view) views.Link { return views.Link{Label: label, Href: p.url(v)} }

func (p *screen) linkTo(v view, parts ...any) node { return link(p.url(v), parts...) }

// toggle returns the link that switches a list between its default and all its records.
func (p *screen) toggle(param, more, less string) views.Link {
	return p.to(pick(p.has(param), less, more), p.with(param, pick(p.has(param), "", "all")))
}

// choices returns a link for each value of a parameter.
func (p *screen) choices(f views.Field, current string) []views.Link {
	return each(f.Choices, func(c views.Choice) views.Link {
		to := pick(f.Name == paramState, p.with(), p.view).set(f.Name, c.Value)
		return views.Link{Label: c.Label, Href: p.url(to), Current: c.Value == current}
	})
}

// layout wraps a page's content in the layout, with the navigation, the headline and the banners.
func (p *screen) layout(parts ...node) node {
	frozen := p.r.URL.Query().Get(paramRefresh) == "off" && !p.noLiveUpdates
	told := result(p.r)
	title := strings.TrimPrefix(p.title+" · coordsvc", " · ")
	n := p.countAlarmedInView()
	tabs, pages := p.navigation()
	page := views.Page{
		Title: pick(n > 0, fmt.Sprintf("(%d) %s", n, title), title),
		Icon:  pick(n > 0, fmt.Sprintf("%s/icon.svg?n=%d", p.BasePath, n), p.assets.url("icon.svg")),
		Theme: theme(p.r),
		Zone:  cmp.Or(p.get(paramTime), "utc"),
		Base:  p.BasePath,
		Home:  p.url(p.at("/")),
		Asset: p.assets.url,
		Tabs:  tabs,
		Pages: pages,
		Zones: p.choices(selectField(paramTime, "", "", "UTC", "local", ""), p.get(paramTime)),
		Themes: p.choices(
			selectField(paramTheme, "", "system", "", "light", "", "dark", ""),
			cmp.Or(theme(p.r), "system"),
		),
		Vitals:    p.vitals(),
		Groups:    p.groupSwitch(),
		User:      userOf(p.r),
		ReadOnly:  p.reader.readOnly,
		Version:   p.Version,
		Replica:   cmp.Or(p.sum.Leader.Replica, p.Identity),
		HasResult: told != nil,
		Search:    p.search,
	}
	if p.noLiveUpdates {
		return views.Layout(page, parts...)
	}
	if p.heading == nil {
		p.heading = p.headline()
	}
	above := []node{p.heading, told}
	if frozen {
		page.Pause = new(p.to("Resume", p.view))
		above = append(above, banner("frozen", views.ToneWarn, textf("This page is frozen"),
			textf("It shows the state at {}. {}", p.clock(p.sum.Now), link(page.Pause.Href, "Resume"))))
	} else {
		page.Pause = new(p.to("Freeze", p.set(paramRefresh, "off")))
		page.Source = p.url(p.view)
	}
	return views.Layout(page, slices.Concat(above, p.banners(), parts)...)
}

func (p *screen) vitals() node {
	l := p.sum.Leader
	leader := textf("leader {}", span("name", name(l.Identity)))
	if leader == nil {
		leader = span("no-leader", coloured(toneWarning, "no leader"))
	}
	return block("vital", leader)
}

func partsOf(parts []model.PartHealth) node {
	return span("parts", join("", each(parts, func(h model.PartHealth) node {
		state := pick(h.Ready, "ready", cmp.Or(h.Reason, "unavailable"))
		return views.Part(h.Name, fmt.Sprintf("%s (%s): %s", h.Name, h.Kind, state), h.Ready)
	})))
}

// groups returns the groups that the URL selects.
func (p *screen) groups() []query.GroupSummary {
	return slices.DeleteFunc(slices.Clone(p.sum.Groups), func(g query.GroupSummary) bool {
		return p.has(paramGroup) && p.group() != g.Group
	})
}

// inGroup renders a record's group, but only on a page that shows several groups.
func (p *screen) inGroup(group string) node {
	return when(!p.has(paramGroup) && len(p.sum.Groups) > 1, subline(groupName(group)))
}

func groupName(group string) node { return span("group-name", name(group)) }

func (p *screen) groupLink(group string) node { return p.linkTo(p.groupView(group), groupName(group)) }

// peerLink links to a worker's page. On the pages of one group, it uses the short name.
func (p *screen) peerLink(group, id string) node {
	if p.isInGroup() {
		return p.shortPeerLink(group, id)
	}
	return p.linkTo(p.record("/peers", group, id), podName(id))
}

// possibleID matches the words of a sentence that may be a worker's id. A plain word or a number is not taken for one.
var possibleID = regexp.MustCompile(`[^\s,;:()]*(\pL[-_./@\d]+|\d[-_./@]*\pL)[^\s,;:()]*[\pL\d]|\pL+\d`)

// withWorkerLinks is like sentence, and links the workers that the text names.
func (p *screen) withWorkerLinks(group, text string) node {
	var parts []node
	done := 0
	for _, at := range possibleID.FindAllStringIndex(text, -1) {
		id := text[at[0]:at[1]]
		if _, err := p.Reader.Peer(model.PeerKey{Group: group, InstanceID: id}); err == nil {
			parts = append(parts, sentence(text[done:at[0]]), p.linkTo(p.record("/peers", group, id), name(id)))
			done = at[1]
		}
	}
	return join("", append(parts, sentence(text[done:])))
}

// shortPeerLink leaves out the prefix that all workers of the group share, if the name is long.
func (p *screen) shortPeerLink(group, id string) node {
	const shortEnough = 20
	label := podName(id)
	if rest := strings.TrimPrefix(id, p.summaryOf(group).WorkerPrefix); rest != id && len(id) > shortEnough {
		label = views.Shortened("…"+rest, id)
	}
	return p.linkTo(p.record("/peers", group, id), label)
}

func (p *screen) subscriptionLink(group, id string) node {
	return p.linkTo(p.record("/subscriptions", group, id), name(id))
}

// shortSubscriptionLink shows only the end of a long name, so that an event's sentence fits a side panel.
func (p *screen) shortSubscriptionLink(group, id string) node {
	const shortEnough = 20
	if tail := nameTail(id, shortEnough); tail != id {
		return p.linkTo(p.record("/subscriptions", group, id), views.Shortened(tail, id))
	}
	return p.subscriptionLink(group, id)
}

// namesShown bounds a list of names in a row.
const namesShown = 3

func (p *screen) peerLinks(group string, ids []string, total int) node {
	return firstFew(ids, total, namesShown, func(id string) node { return p.peerLink(group, id) })
}

func (p *screen) subscriptionLinks(group string, ids []string, limit int) node {
	return firstSubscriptions(ids, limit, func(id string) node { return p.subscriptionLink(group, id) })
}

// firstSubscriptions renders up to limit subscriptions in the order of their names, and counts the rest.
func firstSubscriptions(ids []string, limit int, render func(id string) node) node {
	return firstFew(ranges.First(ids, limit), len(ids), limit, render)
}
