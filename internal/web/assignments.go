package web

import (
	"net/http"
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
func (s *site) assignments(r *http.Request, v view) (templ.Component, error) {
	const title = "Assignments and claims · " + productTitle
	sum := s.Service.Glance(v.group)
	switch part := partName(r); part {
	case "":
		return s.assignmentsPage(r, v, sum, title)
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(v, sum, title)), nil
	case "assignments":
		t, err := s.assignmentTable(v, sum)
		return views.AssignmentsPart(t), err
	case "claims":
		t, err := s.claimTable(v, sum)
		return views.ClaimsPart(t), err
	case "plans":
		return views.PlansPart(s.planTable(r.Context(), v, sum)), nil
	case "events":
		l, err := s.takeoverEvents(v, sum)
		return views.EventsPart(l), err
	default:
		return nil, unknownPart(part)
	}
}

func (s *site) assignmentsPage(
	r *http.Request, v view, sum coordinator.Summary, title string,
) (templ.Component, error) {
	p := views.Takeovers{
		Page: s.page(r, v, sum, title), Glance: s.alerts(v, sum, title),
	}
	var err error
	if p.Assignments, err = s.assignmentTable(v, sum); err != nil {
		return nil, err
	}
	if p.Claims, err = s.claimTable(v, sum); err != nil {
		return nil, err
	}
	p.Plans = s.planTable(r.Context(), v, sum)
	p.Events, err = s.takeoverEvents(v, sum)
	return views.TakeoversPage(p), err
}

func (s *site) takeoverEvents(v view, sum coordinator.Summary) (views.EventList, error) {
	return s.events(v, sum, eventsOf{
		types: []string{
			"assignment.*", string(model.EventOrphanClaimed), string(model.EventOrphanResolved),
		},
	})
}

func (s *site) assignmentTable(v view, sum coordinator.Summary) (views.AssignmentTable, error) {
	q := coordinator.AssignmentQuery{Page: model.Page{Limit: takeoversPerPage, Cursor: v.cursor}, Group: v.group}
	if !v.showAll {
		q.State = []model.AssignmentState{model.AssignmentPending, model.AssignmentDelivered}
	}
	list, err := s.Service.Assignments(q)
	if err != nil {
		return views.AssignmentTable{}, err
	}
	t := views.AssignmentTable{
		Part: s.partURL(v, "assignments"), Shown: shown(len(list.Items), list.Total),
		ShowGroup: v.group == "" && len(sum.Groups) > 1, All: v.showAll, Toggle: s.url(v.toggled()),
		ToggleLabel: toggleLabel(v),
	}
	for i := range list.Items {
		t.Rows = append(t.Rows, s.assignmentRow(v, sum.Now, &list.Items[i]))
	}
	first, next := v, v
	first.cursor, next.cursor = "", list.NextCursor
	if v.cursor != "" {
		t.First = s.url(first)
	}
	if list.NextCursor != "" {
		t.Next = s.url(next)
	}
	return t, nil
}

// toggled is the view with what has ended, or without. It begins anew: a place in one list is none in the other.
func (v view) toggled() view {
	v.showAll, v.cursor, v.claimsCursor = !v.showAll, "", ""
	return v
}

func toggleLabel(v view) string {
	if v.showAll {
		return "open only"
	}
	return "with ended"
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
	switch st {
	case model.AssignmentPending:
		return views.Status{Key: "stale", Label: "Pending"}
	case model.AssignmentDelivered:
		return views.Status{Key: "draining", Label: "Delivered"}
	case model.AssignmentAcknowledged:
		return views.Status{Key: "healthy", Label: "Acknowledged"}
	case model.AssignmentCovered:
		return views.Status{Key: "healthy", Label: "Covered"}
	case model.AssignmentExpired:
		return views.Status{Key: "terminated", Label: "Expired"}
	}
	return views.Status{Key: "unknown", Label: string(st)}
}

func (s *site) claimTable(v view, sum coordinator.Summary) (views.ClaimTable, error) {
	q := coordinator.ClaimQuery{Page: model.Page{Limit: takeoversPerPage, Cursor: v.claimsCursor}, Group: v.group}
	if !v.showAll {
		q.State = []model.ClaimState{model.ClaimActive}
	}
	list, err := s.Service.Claims(q)
	if err != nil {
		return views.ClaimTable{}, err
	}
	t := views.ClaimTable{
		Part: s.partURL(v, "claims"), Shown: shown(len(list.Items), list.Total),
		ShowGroup: v.group == "" && len(sum.Groups) > 1, All: v.showAll,
	}
	for i := range list.Items {
		t.Rows = append(t.Rows, s.claimRow(v, sum.Now, &list.Items[i]))
	}
	first, next := v, v
	first.claimsCursor, next.claimsCursor = "", list.NextCursor
	if v.claimsCursor != "" {
		t.First = s.url(first)
	}
	if list.NextCursor != "" {
		t.Next = s.url(next)
	}
	return t, nil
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
	switch c.State {
	case model.ClaimActive:
		if c.Ready {
			return views.Status{Key: "healthy", Label: "Ready"}
		}
		return views.Status{Key: "stale", Label: "Waiting"}
	case model.ClaimDone:
		return views.Status{Key: "healthy", Label: "Done"}
	case model.ClaimReleased:
		return views.Status{Key: "terminated", Label: "Released"}
	case model.ClaimExpired:
		return views.Status{Key: "terminated", Label: "Expired"}
	case model.ClaimRevoked:
		return views.Status{Key: "terminated", Label: "Revoked"}
	}
	return views.Status{Key: "unknown", Label: string(c.State)}
}
