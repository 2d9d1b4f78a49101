package web

import (
	"strconv"
	"time"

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
func (s *site) drains(p *screen) (templ.Component, error) {
	board := views.Box("lead", s.filter(p.v, "Search peers"), p.part("drains", s.drainBoard))
	ended := s.events(p, eventsOf{types: "peer.terminated peer.rejoined", title: "Deadlines and returns"})
	return views.Box("cols", board, ended), nil
}

func (s *site) drainBoard(p *screen) (templ.Component, error) {
	list, err := s.Service.Peers(coordinator.PeerQuery{
		Page: p.page(drainsPerPage), Group: p.v.group, Q: p.v.q, Leaving: true, Order: coordinator.OrderUrgency,
	})
	n := scopeOf(p.sum, p.v.group).overdue
	overdue := pick(n > 0 && p.v.q == "", grouped(n)+" overdue", "")
	return views.DrainsPart(table(s, p, "drains", list, s.drainRow), overdue), err
}

func (s *site) drainRow(v view, now time.Time, p *coordinator.Peer) views.DrainRow {
	row := views.DrainRow{
		ID: elementID("d", p.Group, p.InstanceID), Name: p.InstanceID, Group: p.Group,
		Href: s.peerURL(v, p.Group, p.InstanceID), Status: peerStatus(p), Version: p.Labels["version"],
		LastSeen: optional(ageOf(now, p.LastSeen), p.LastSeen),
	}
	if p.Status == model.StatusDraining {
		row.Actions = s.link("Cancel", "cancel-drain", v, one(paramPeer, peerValue(p.Group, p.InstanceID)), false)
	}
	if d := drain(now, p); d != nil {
		row.Drain = *d
		row.InFlight = inFlightLeft(p)
	}
	left := s.Service.PeerOrphans(model.PeerKey{Group: p.Group, InstanceID: p.InstanceID}, workShown)
	for i := range left.Items {
		row.Work = append(row.Work, s.orphanRow(v, now, &left.Items[i]))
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
