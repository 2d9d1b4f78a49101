package web

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// workShown is how many subscriptions of a leaving peer are listed.
const drainsPerPage, workShown = 25, 6

// drains renders the page of draining workers, and where their subscriptions go.
func (p *screen) drains() []node {
	list, err := p.Reader.Peers(query.PeerQuery{
		Page: p.page(drainsPerPage), Group: p.group(), Q: p.get(paramQ), Leaving: true, Order: query.OrderUrgency,
	})
	p.failed(err)
	t := table(p, "drains", "Draining", drainColumns(), list, p.drainRow).
		ifEmpty(p.emptyListText("No draining worker matches.", "No worker is draining."))
	if len(list.Items) == list.Total && !p.has(paramQ) { // a page or a search keeps the count of its own rows
		p.countDrains(t)
	}
	return []node{
		p.filter("Search workers"), t,
		p.events(eventFilter{types: "peer.terminated peer.rejoined", title: "Recent shutdowns"}),
	}
}

// deadlinesShown is how many rows fit into the panel, whose height is fixed in app.css.
const deadlinesShown = 10

// drainsOf returns the draining workers of a group ("" for all) whose deadlines come first.
func (p *screen) drainsOf(group string) model.List[query.Peer] {
	list, err := p.Reader.Peers(query.PeerQuery{
		Page: model.Page{Limit: deadlinesShown}, Group: group, Leaving: true, Order: query.OrderUrgency,
	})
	p.failed(err)
	return list
}

// groupDrains renders a group's draining workers, one on each line.
func (p *screen) groupDrains(list model.List[query.Peer]) node {
	t := tableExcerpt(p, "leaving", "Draining", nil, list, func(x *query.Peer) views.Row {
		r := row(elementID("d", x.Group, x.InstanceID), all(
			span("who", p.peerLink(x.Group, x.InstanceID)), p.countdownBar(x.Shutdown), span("left", p.drainTime(x)),
			span("dim flight", inFlightText(x)), span("names", p.subscriptionLinks(x.Group, x.Subscriptions, 1))))
		r.Key = peerStatus(x).Key
		return r
	})
	if list.Total > 0 {
		t.links(p.to("all drains", p.inSameGroup("/drains")))
	}
	return p.countDrains(t).ifEmpty("No worker is draining.")
}

// countDrains sets a panel's count of draining workers. It counts overdue workers separately, as the tiles do.
func (p *screen) countDrains(t *panel) *panel {
	g, _ := p.counts(p.group())
	t.Count = formatThousands(g.Peers[model.StatusDraining])
	if g.Overdue > 0 {
		t.Count += ", and " + formatThousands(g.Overdue) + " overdue"
	}
	return t
}

// countdownBar renders the fraction of a drain's time that is left. The server rounds it, and live.js animates it.
func (m renderTime) countdownBar(n *query.ShutdownView) node {
	const steps = 20
	left := float64(max(n.Deadline.Sub(m.now), 0)) / float64(max(n.Deadline.Sub(n.ReceivedAt), 1))
	millis := func(t time.Time) string { return strconv.FormatInt(t.UnixMilli(), 10) }
	return views.Countdown(millis(n.ReceivedAt), millis(n.Deadline),
		percentText(100*math.Ceil(min(left, 1)*steps)/steps))
}

// nextDeadlines renders the overview's panel of the drains that end next.
func (p *screen) nextDeadlines() node {
	t := tableExcerpt(p, "deadlines", "Draining", nil, p.drainsOf(p.group()), func(x *query.Peer) views.Row {
		r := row(elementID("d", x.Group, x.InstanceID),
			all(p.shortPeerLink(x.Group, x.InstanceID), p.inGroup(x.Group), span("when", p.drainTime(x))))
		r.Key = peerStatus(x).Key
		return r
	})
	return p.countDrains(t).links(p.to("all drains", p.inSameGroup("/drains"))).ifEmpty("No worker is draining.")
}

func drainColumns() []views.Column {
	return []views.Column{
		{Name: "Worker"},
		{Name: "Left", Width: views.WidthLeft},
		{Name: "In flight", Width: views.WidthInFlight},
		{Name: "Subscriptions", Width: views.WidthWork, Wide: true},
	}
}

func (p *screen) drainRow(x *query.Peer) views.Row {
	left := p.Reader.PeerOrphans(model.PeerKey{Group: x.Group, InstanceID: x.InstanceID}, workShown)
	work := all(items("work", each(left.Items, func(o query.Orphan) node {
		return all(p.subscriptionLink(o.Group, o.Subscription), p.orphanOutcome(&o))
	})), subline(p.linkTo(p.record("/peers", x.Group, x.InstanceID),
		plural(left.Total-len(left.Items), "1 more", "{} more"))))
	if left.Total == 0 && len(x.Subscriptions) > 0 {
		work = all(p.subscriptionLinks(x.Group, x.Subscriptions, workShown), subline("not concluded yet"))
	}
	var cancel []views.Link
	if x.Status == model.StatusDraining {
		cancel = p.actionLink("Cancel", "cancel-drain", paramPeer, pairValue(x.Group, x.InstanceID))
	}
	announced := x.Shutdown.InFlightCount
	r := row(
		elementID("d", x.Group, x.InstanceID),
		all(p.peerLink(x.Group, x.InstanceID), p.inGroup(x.Group),
			subline(join(" · ", []node{shortVersion(x.Labels["version"]), textf("last seen {}", p.ago(x.LastSeen))}))),
		all(
			span("big", p.drainTime(x)),
			when(x.Overdue, views.Badge(peerStatus(x))),
			subline(intentNote(x.Shutdown.Intent, x.Shutdown.HandsBack, false)),
			rowActions(cancel, x.InstanceID),
		),
		all(
			pick(announced > 0, textf("{} of {}", inFlight(x), announced), all(inFlight(x))),
			bar(inFlight(x), announced, false),
		),
		cmp.Or(work, dim("none")),
	)
	r.Key = peerStatus(x).Key
	return r
}
