package web

import (
	"net/http"
	"net/url"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// system is the page at /system: who leads, how the parts are, which build and settings run here.
func (s *site) system(r *http.Request, v view) (templ.Component, error) {
	const title = "System · " + productTitle
	sum := s.Service.Glance(v.group)
	switch part := partName(r); part {
	case "":
		events, err := s.leaderEvents(v, sum)
		return views.SystemPage(views.System{
			Page: s.page(r, v, sum, title), Glance: s.alerts(v, sum, title), State: s.systemState(v, sum),
			Versions: s.versions(), Settings: s.settings(), Events: events,
		}), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(v, sum, title)), nil
	case "system":
		return views.SystemPart(s.systemState(v, sum)), nil
	case "events":
		events, err := s.leaderEvents(v, sum)
		return views.EventsPart(events), err
	default:
		return nil, unknownPart(part)
	}
}

func (s *site) leaderEvents(v view, sum coordinator.Summary) (views.EventList, error) {
	v.group = "" // who leads concerns every group
	return s.events(v, sum, eventsOf{types: []string{"leader.*", "group.*"}})
}

func (s *site) systemState(v view, sum coordinator.Summary) views.SystemState {
	h := s.header(sum)
	m := views.SystemState{Part: s.partURL(v, "system"), Leader: h.Leader, Epoch: h.Epoch}
	if sum.Leader.IsLeader {
		m.Actions = s.link("Hand leadership over", "hand-over", v, nil, false)
	}
	for i := range sum.Parts {
		m.Parts = append(m.Parts, partRow(sum, &sum.Parts[i]))
	}
	for i := range sum.Replicas {
		m.Replicas = append(m.Replicas, replicaRow(sum, &sum.Replicas[i]))
	}
	return m
}

func partRow(sum coordinator.Summary, p *model.PartHealth) views.PartRow {
	row := views.PartRow{
		Part: part(p), Status: views.Status{Key: "healthy", Label: "Ready"},
		Since: optional(ageOf(sum.Now, p.Since), p.Since),
	}
	if !p.Ready {
		row.Status = views.Status{Key: "overdue", Label: "Unavailable"}
	}
	return row
}

func part(p *model.PartHealth) views.Part {
	return views.Part{Name: p.Name, Kind: p.Kind, Reason: p.Reason, Ready: p.Ready}
}

func replicaRow(sum coordinator.Summary, r *model.ReplicaView) views.ReplicaRow {
	row := views.ReplicaRow{
		ID: elementID("r", r.Identity), Identity: r.Identity, URL: r.URL, Linked: isWeb(r.URL), Version: r.Version,
		Self: r.Self, Status: views.Status{Key: "follows", Label: "Follows"},
		Started: optional(clockOf(sum.Now, r.StartedAt), r.StartedAt),
		Seen:    optional(ageOf(sum.Now, r.SeenAt), r.SeenAt),
	}
	if r.Leading {
		row.Status = views.Status{Key: "healthy", Label: "Leads"}
	}
	for i := range r.Parts {
		row.Parts = append(row.Parts, part(&r.Parts[i]))
	}
	return row
}

// isWeb keeps every other scheme from becoming a link.
func isWeb(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

func (s *site) versions() []views.Fact {
	list := []views.Fact{{Name: "Version", Text: s.Version}}
	if s.Revision != "" {
		list = append(list, views.Fact{Name: "Revision", Text: s.Revision})
	}
	if s.GoVersion != "" {
		list = append(list, views.Fact{Name: "Built with", Text: s.GoVersion})
	}
	return list
}

func (s *site) settings() []views.Setting {
	list := make([]views.Setting, len(s.Settings))
	for i, set := range s.Settings {
		list[i] = views.Setting{Name: set.Name, Value: set.Value, Origin: set.Origin, Default: set.Origin == "default"}
	}
	return list
}
