package web

import (
	"net/http"
	"strconv"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const (
	drainsPerPage = 25
	// workShown is how many subscriptions of a leaving peer are told one by one.
	workShown = 6
)

// drains is the page at /drains: every peer that is leaving, and what becomes of its work.
func (s *site) drains(r *http.Request, v view) (templ.Component, error) {
	const title = "Drains · " + productTitle
	sum := s.Service.Glance(v.group)
	switch part := partName(r); part {
	case "":
		board, err := s.drainBoard(v, sum)
		if err != nil {
			return nil, err
		}
		done, err := s.drainsDone(v, sum)
		return views.DrainsPage(views.Drains{
			Page: s.page(r, v, sum, title), Glance: s.alerts(v, sum, title), Filter: s.groupFilter(v, "Search peers"),
			Board: board, Done: done,
		}), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(v, sum, title)), nil
	case "drains":
		board, err := s.drainBoard(v, sum)
		return views.DrainsPart(board), err
	case "events":
		done, err := s.drainsDone(v, sum)
		return views.EventsPart(done), err
	default:
		return nil, unknownPart(part)
	}
}

// drainsDone is what became of those that were on the page a moment ago.
func (s *site) drainsDone(v view, sum coordinator.Summary) (views.EventList, error) {
	return s.events(v, sum, eventsOf{
		types: []string{string(model.EventPeerTerminated), string(model.EventPeerRejoined)},
		title: "Deadlines and returns",
	})
}

func (s *site) drainBoard(v view, sum coordinator.Summary) (views.DrainBoard, error) {
	q := coordinator.PeerQuery{
		Page: model.Page{Limit: drainsPerPage, Cursor: v.cursor}, Group: v.group, Q: v.q,
		Leaving: true, Order: coordinator.OrderUrgency,
	}
	list, err := s.Service.Peers(q)
	if err != nil {
		return views.DrainBoard{}, err
	}
	b := views.DrainBoard{
		Part: s.partURL(v, "drains"), Shown: shown(len(list.Items), list.Total),
		ShowGroup: v.group == "" && len(sum.Groups) > 1,
	}
	if n := scopeOf(sum, v.group).overdue; n > 0 && v.q == "" {
		b.Overdue = grouped(n) + " overdue"
	}
	for i := range list.Items {
		b.Rows = append(b.Rows, s.drainRow(v, sum, &list.Items[i]))
	}
	first, next := v, v
	first.cursor, next.cursor = "", list.NextCursor
	if v.cursor != "" {
		b.First = s.url(first)
	}
	if list.NextCursor != "" {
		b.Next = s.url(next)
	}
	if v.q != "" || v.group != "" {
		b.Clear = s.plainURL(v)
	}
	return b, nil
}

func (s *site) drainRow(v view, sum coordinator.Summary, p *coordinator.Peer) views.DrainRow {
	row := views.DrainRow{
		ID: elementID("d", p.Group, p.InstanceID), Name: p.InstanceID, Group: p.Group,
		Href: s.peerURL(v, p.Group, p.InstanceID), Status: peerStatus(p), Version: p.Labels["version"],
		LastSeen: optional(ageOf(sum.Now, p.LastSeen), p.LastSeen),
	}
	if p.Status == model.StatusDraining {
		row.Actions = s.link("Cancel", "cancel-drain", v, one(paramPeer, peerValue(p.Group, p.InstanceID)), false)
	}
	if d := drain(sum.Now, p); d != nil {
		row.Drain = *d
		row.InFlight = inFlightLeft(p)
	}
	left := s.Service.PeerOrphans(model.PeerKey{Group: p.Group, InstanceID: p.InstanceID}, workShown)
	for i := range left.Items {
		row.Work = append(row.Work, s.orphanRow(v, sum.Now, &left.Items[i]))
	}
	if more := left.Total - len(left.Items); more > 0 {
		row.WorkMore = grouped(more) + " more"
	}
	if left.Total == 0 {
		row.Subs = p.Subscriptions[:min(workShown, len(p.Subscriptions))]
		if more := len(p.Subscriptions) - len(row.Subs); more > 0 {
			row.WorkMore = grouped(more) + " more"
		}
	}
	return row
}

const inFlightUnits = 60

// inFlightLeft is how much of the announced work is still in flight.
func inFlightLeft(p *coordinator.Peer) *views.Share {
	now, announced := inFlight(p), p.Shutdown.InFlightCount
	share := &views.Share{Text: strconv.FormatInt(now, 10)}
	if announced > 0 {
		share.Of = "of " + strconv.FormatInt(announced, 10)
		share.Width = strconv.FormatInt(min(max(now, 0), announced)*inFlightUnits/announced, 10)
	}
	return share
}
