package web

import (
	"cmp"
	"context"
	"net/url"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// system renders the page with the replicas, the dependencies, the build and the settings.
func (p *screen) system() []node {
	l := p.sum.Leader
	leader := tableExcerpt(
		p,
		"leader",
		"Leader",
		replicaColumns(),
		listOf(p.sum.Replicas, len(p.sum.Replicas)),
		p.replicaRow,
	).ifEmpty(
		"No other replica is registered.",
	)
	leader.Title = cmp.Or(textf("{} leads epoch {}", l.Identity, l.Epoch), textf("No leader"))
	leader.Count = ""
	if l.IsLeader {
		leader.links(p.actionLink("Hand leadership over", "hand-over")...)
	}
	parts := tableExcerpt(
		p,
		"parts",
		"Parts",
		partColumns(),
		listOf(p.sum.Parts, len(p.sum.Parts)),
		func(h *model.PartHealth) views.Row {
			return row(
				"part-row-"+h.Name,
				all(span("name", h.Name), subline(h.Kind)),
				views.Badge(
					pick(h.Ready, status(toneGood, "Ready"), status(toneWarning, "Unavailable")),
				),
				all(name(cmp.Or(h.Reason, h.OverloadWarning(), h.Caution)),
					when(h.Fill.Limit > 0, subline(textf("{}% full", h.Fill.Percent())))),
				p.age(h.Since),
			)
		},
	)
	settings := tableExcerpt(p, "settings", "Settings of the leader", settingColumns(),
		listOf(p.Settings, len(p.Settings)), func(s *model.Setting) views.Row {
			r := row(elementID("t", s.Name), s.Name, name(s.Value), dim(name(s.Origin)))
			r.Done = s.Origin == "default"
			return r
		})
	return columns([]node{leader, parts, p.usageTable(), when(len(p.Settings) > 0, settings)},
		block("panel detail", section("This build",
			views.Facts(fact("Version", p.Version), fact("Revision", p.Revision), fact("Built with", p.GoVersion)))),
		p.events(eventFilter{types: "leader.* group.* store.*", allGroups: true}))
}

func replicaColumns() []views.Column {
	return []views.Column{
		{Name: "Replica"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Parts, as it sees them", Width: views.WidthParts, Wide: true},
		{Name: "Version", Width: views.WidthCount},
		{Name: "Time", Width: views.WidthWhen},
	}
}

func partColumns() []views.Column {
	return []views.Column{
		{Name: "Part", Width: views.WidthPart},
		{Name: "Status", Width: views.WidthState},
		{Name: "Reason", Wide: true},
		{Name: "Since", Width: views.WidthWhen},
	}
}

func settingColumns() []views.Column {
	return []views.Column{
		{Name: "Setting", Width: views.WidthParts},
		{Name: "Value", Wide: true},
		{Name: "From", Width: views.WidthParts, Wide: true},
	}
}

func (m renderTime) replicaRow(r *model.ReplicaView) views.Row {
	reasons := each(r.Parts, func(h model.PartHealth) node { return when(!h.Ready, subline(name(h.Reason))) })
	return row(elementID("r", r.Identity),
		all(span("name", name(r.Identity)), span("flag", when(r.Self, "answered")),
			subline(pick(isHTTPURL(r.URL), views.Away(r.URL, name(r.URL)), name(r.URL)))),
		views.Badge(pick(r.Leading, status(toneGood, "Leads"), status("follows", "Follows"))),
		all(partsOf(r.Parts), join("", reasons)), span("ver", name(r.Version)),
		all(textf("last seen {}", m.ago(r.SeenAt)), subline(textf("started {}", m.clock(r.StartedAt)))))
}

// isHTTPURL reports whether a URL is http or https. No other scheme may become a link.
func isHTTPURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

func (f *form) askHandOver() (*confirmation, error) {
	l := f.sum.Leader
	q := newConfirmation(
		"Hand over",
		textf("Hand leadership over from {}?", cmp.Or(l.Replica, f.Identity)),
		l.Identity,
		decimal(l.Epoch),
	)
	q.Facts = []views.Fact{fact("Epoch", l.Epoch), fact("Replicas", max(1, len(f.sum.Replicas)))}
	q.Effects = pick(len(f.sum.Replicas) > 1,
		nodes("Another replica takes over, usually within a second. Requests wait for it, and none is lost."),
		nodes("No other replica is registered, so this one takes leadership again at once, with a new epoch."))
	if l.Identity == "" {
		q.Blocked = "There is no leader, so there is nothing to hand over."
	}
	q.do = func(ctx context.Context) (outcome, error) {
		released, err := f.Service.Handoff(ctx)
		done := successOutcome("Leadership is handed over")
		return pick(released, done, unchanged("Another replica leads already")), err
	}
	return q, nil
}
