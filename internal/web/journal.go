package web

import (
	"net/http"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const journalPerPage = 50

// journal is the page at /events: what happened, newest first.
func (s *site) journal(r *http.Request, v view) (templ.Component, error) {
	const title = "Events · " + productTitle
	sum := s.Service.Glance(v.group)
	switch part := partName(r); part {
	case "":
		events, err := s.journalEvents(v, sum)
		return views.JournalPage(views.Journal{
			Page: s.page(r, v, sum, title), Glance: s.alerts(v, sum, title), Filter: s.journalFilter(v), Events: events,
		}), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(v, sum, title)), nil
	case "events":
		events, err := s.journalEvents(v, sum)
		return views.EventsPart(events), err
	default:
		return nil, unknownPart(part)
	}
}

func (s *site) journalEvents(v view, sum coordinator.Summary) (views.EventList, error) {
	of := eventsOf{instance: v.instance, title: "Events", journal: true}
	if v.types != "" {
		of.types = []string{v.types}
	}
	return s.events(v, sum, of)
}

func (s *site) journalFilter(v view) views.Filter {
	f := s.groupFilter(v, "Search peers, or name a subscription")
	f.Selects = append(f.Selects, selectOf(paramType, "Type", v.types, typeOptions()))
	if v.instance != "" {
		without := v
		without.instance, without.cursor = "", ""
		f.Chips = append(f.Chips, views.Chip{Name: "Peer", Value: v.instance, Without: s.url(without)})
	}
	return f
}

func (s *site) journalPages(v view, l *views.EventList, next string, total int) {
	l.Shown = shown(len(l.Rows), total)
	other := v
	if v.cursor != "" {
		other.cursor = ""
		l.First = s.url(other)
	}
	if next != "" {
		other.cursor = next
		l.Next = s.url(other)
	}
	if v.q != "" || v.group != "" || v.types != "" || v.instance != "" {
		l.Clear = s.plainURL(v)
	}
}

// journalURL is the page of the events that a list beside something else shows the newest of.
func (s *site) journalURL(v view, instance string) string {
	to := view{route: "/events", group: v.group, localTime: v.localTime}
	to.instance = instance
	return s.url(to)
}
