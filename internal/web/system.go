package web

import (
	"net/url"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// system is the page at /system: who leads, how the parts are, which build and settings run here.
func (s *site) system(p *screen) (templ.Component, error) {
	leader := p.fixed("system", views.SystemPart(s.systemState(p.v, p.sum)))
	build := views.Build(filled(views.Fact{Name: "Version", Text: s.Version},
		views.Fact{Name: "Revision", Text: s.Revision}, views.Fact{Name: "Built with", Text: s.GoVersion}))
	events := s.events(p, eventsOf{types: "leader.* group.*", allGroups: true})
	return views.Box("cols", views.Box("lead stack", leader, views.Settings(s.Settings)), build, events), nil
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
		Part: *p, Status: views.Status{Key: "healthy", Label: "Ready"},
		Since: optional(ageOf(sum.Now, p.Since), p.Since),
	}
	if !p.Ready {
		row.Status = views.Status{Key: "overdue", Label: "Unavailable"}
	}
	return row
}

func replicaRow(sum coordinator.Summary, r *model.ReplicaView) views.ReplicaRow {
	row := views.ReplicaRow{
		ID: elementID("r", r.Identity), Identity: r.Identity, URL: r.URL, Linked: isWeb(r.URL), Version: r.Version,
		Self: r.Self, Parts: r.Parts, Status: views.Status{Key: "follows", Label: "Follows"},
		Started: optional(clockOf(sum.Now, r.StartedAt), r.StartedAt),
		Seen:    optional(ageOf(sum.Now, r.SeenAt), r.SeenAt),
	}
	if r.Leading {
		row.Status = views.Status{Key: "healthy", Label: "Leads"}
	}
	return row
}

// isWeb keeps every other scheme from becoming a link.
func isWeb(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}
