package web

import (
	"strconv"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const takeoversPerPage = 25

// assignments is the page at /assignments: who was asked to take work over, and who took it.
func (s *site) assignments(p *screen) (templ.Component, error) {
	p.title = "Assignments and claims"
	lists := views.Box("lead stack",
		p.part("assignments", s.assignmentTable), p.part("claims", s.claimTable), p.part("plans", s.planTable))
	events := s.events(p, eventsOf{types: "assignment.* orphan.claimed orphan.resolved"})
	return views.Box("cols", lists, events), nil
}

func (s *site) assignmentTable(p *screen) (templ.Component, error) {
	q := coordinator.AssignmentQuery{Page: p.page(takeoversPerPage), Group: p.v.group}
	if !p.v.showAll {
		q.State = []model.AssignmentState{model.AssignmentPending, model.AssignmentDelivered}
	}
	list, err := s.Service.Assignments(q)
	t := table(s, p, "assignments", list, s.assignmentRow)
	t.Toggle, t.ToggleLabel = s.url(p.v.toggled()), pick(t.All, "open only", "with ended")
	return views.AssignmentsPart(t), err
}

// toggled is the view with what has ended, or without. It begins anew: a place in one list is none in the other.
func (v view) toggled() view {
	v.showAll, v.cursor, v.claimsCursor = !v.showAll, "", ""
	return v
}

func (s *site) assignmentRow(v view, now time.Time, a *state.Assignment) views.AssignmentRow {
	row := views.AssignmentRow{
		ID: elementID("a", a.ID), Group: a.Group,
		Target: views.Link{Label: a.Target, Href: s.peerURL(v, a.Group, a.Target)},
		Status: assignmentStatus(a.State), Assigned: ageOf(now, a.AssignedAt),
		Subs: a.Subscriptions[:min(ownersNamed, len(a.Subscriptions))],
	}
	if more := len(a.Subscriptions) - len(row.Subs); more > 0 {
		row.SubsMore = "+" + strconv.Itoa(more)
	}
	if row.Planned = a.Source == model.PlanSource; a.Source != "" && !row.Planned {
		row.Source = &views.Link{Label: a.Source, Href: s.peerURL(v, a.Group, a.Source)}
	}
	if a.Priority != 0 {
		row.Priority = "priority " + strconv.FormatInt(a.Priority, 10)
	}
	if !a.EndedAt.IsZero() {
		row.Ended = optional(ageOf(now, a.EndedAt), a.EndedAt)
	} else {
		row.Expires = optional(deadline(now, a.ExpiresAt), a.ExpiresAt)
	}
	return row
}

// deadline is an instant that the browser counts down to.
func deadline(now, t time.Time) views.Instant {
	i := clockOf(now, t)
	i.Text = "until " + i.Text
	return i
}

func assignmentStatus(st model.AssignmentState) views.Status {
	return badge(st, map[model.AssignmentState]string{
		model.AssignmentPending: "stale", model.AssignmentDelivered: "draining", model.AssignmentCovered: "healthy",
		model.AssignmentAcknowledged: "healthy", model.AssignmentExpired: "terminated",
	})
}

func (s *site) claimTable(p *screen) (templ.Component, error) {
	q := coordinator.ClaimQuery{Page: model.Page{Limit: takeoversPerPage, Cursor: p.v.claimsCursor}, Group: p.v.group}
	if !p.v.showAll {
		q.State = []model.ClaimState{model.ClaimActive}
	}
	list, err := s.Service.Claims(q)
	return views.ClaimsPart(table(s, p, "claims", list, s.claimRow)), err
}

func (s *site) claimRow(v view, now time.Time, c *coordinator.Claim) views.ClaimRow {
	row := views.ClaimRow{
		ID: elementID("c", c.ID), Group: c.Group, Subscription: c.Subscription, Token: "#" + decimal(c.Token),
		Holder: views.Link{Label: c.Holder, Href: s.peerURL(v, c.Group, c.Holder)}, Status: claimStatus(c),
		Claimed: ageOf(now, c.ClaimedAt), Ended: optional(ageOf(now, c.EndedAt), c.EndedAt),
	}
	if row.Start = start(now, c); row.Start.Since != nil {
		row.Status = views.Status{Key: "stale", Label: "Not started"}
	}
	if c.State == model.ClaimActive {
		row.Actions = s.releaseLink(v, c)
	}
	if c.State == model.ClaimActive && !c.Ready {
		row.NotBefore, row.Waits = optional(clockOf(now, c.NotBefore), c.NotBefore), c.NotBefore.IsZero()
	}
	return row
}

func claimStatus(c *coordinator.Claim) views.Status {
	if c.Active() {
		return pick(c.Ready, views.Status{Key: "healthy", Label: "Ready"}, views.Status{Key: "stale", Label: "Waiting"})
	}
	return badge(c.State, map[model.ClaimState]string{
		model.ClaimDone: "healthy", model.ClaimReleased: "terminated", model.ClaimExpired: "terminated",
		model.ClaimRevoked: "terminated",
	})
}
