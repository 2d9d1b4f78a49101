package web

import (
	"net/http"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const electionsPerPage = 50

// elections is the page at /elections: which worker leads what, and for how long still. It has no actions: a term is
// its holder's to give back.
func (s *site) elections(r *http.Request, v view) (templ.Component, error) {
	const title = "Elections · " + productTitle
	sum := s.Service.Glance(v.group)
	switch part := partName(r); part {
	case "":
		t, err := s.electionTable(v, sum)
		return views.ElectionsPage(views.Elections{
			Page: s.page(r, v, sum, title), Glance: s.alerts(v, sum, title), Table: t,
		}), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(v, sum, title)), nil
	case "elections":
		t, err := s.electionTable(v, sum)
		return views.ElectionsPart(t), err
	default:
		return nil, unknownPart(part)
	}
}

func (s *site) electionTable(v view, sum coordinator.Summary) (views.ElectionTable, error) {
	q := coordinator.ElectionQuery{Page: model.Page{Limit: electionsPerPage, Cursor: v.cursor}, Group: v.group}
	q.State, q.ByState = []model.ElectionState{model.ElectionExpired, model.ElectionHeld}, true
	if v.showAll {
		q.State = append(q.State, model.ElectionReleased)
	}
	list, err := s.Service.Elections(q)
	if err != nil {
		return views.ElectionTable{}, err
	}
	t := views.ElectionTable{
		Part: s.partURL(v, "elections"), Shown: shown(len(list.Items), list.Total),
		ShowGroup: v.group == "" && len(sum.Groups) > 1, All: v.showAll, Toggle: s.url(v.toggled()),
		ToggleLabel: "with released",
	}
	if v.showAll {
		t.ToggleLabel = "without released"
	}
	for i := range list.Items {
		t.Rows = append(t.Rows, electionRow(sum.Now, &list.Items[i]))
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

func electionRow(now time.Time, e *coordinator.Election) views.ElectionRow {
	row := views.ElectionRow{
		ID: elementID("l", e.Group+"/"+e.Name), Group: e.Group, Name: e.Name, Status: electionStatus(e.State),
		Holder: e.Leader, Epoch: decimal(e.Epoch),
		Acquired: ageOf(now, e.AcquiredAt), Ended: optional(ageOf(now, e.EndedAt), e.EndedAt),
	}
	if e.State == model.ElectionHeld {
		// To the second: what is left is measured a moment after now, and an unchanged lease must make an
		// unchanged page.
		end := now.Add(e.Remaining).Round(time.Second)
		row.Ends = optional(deadline(now, end), end)
	}
	return row
}

func electionStatus(st model.ElectionState) views.Status {
	switch st {
	case model.ElectionHeld:
		return views.Status{Key: "healthy", Label: "Held"}
	case model.ElectionReleased:
		return views.Status{Key: "terminated", Label: "Released"}
	case model.ElectionExpired:
		return views.Status{Key: "overdue", Label: "Expired"}
	}
	return views.Status{Key: "unknown", Label: string(st)}
}
