package web

import (
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const electionsPerPage = 50

// elections is the page at /elections: which worker leads what, and for how long still. It has no actions: a term is
// its holder's to give back.
func (s *site) elections(p *screen) (templ.Component, error) {
	return p.part("elections", s.electionTable), nil
}

func (s *site) electionTable(p *screen) (templ.Component, error) {
	q := coordinator.ElectionQuery{Page: p.page(electionsPerPage), Group: p.v.group}
	q.State, q.ByState = []model.ElectionState{model.ElectionExpired, model.ElectionHeld}, true
	if p.v.showAll {
		q.State = append(q.State, model.ElectionReleased)
	}
	list, err := s.Service.Elections(q)
	t := table(s, p, "elections", list, electionRow)
	t.Toggle, t.ToggleLabel = s.url(p.v.toggled()), pick(t.All, "without released", "with released")
	return views.ElectionsPart(t), err
}

func electionRow(_ view, now time.Time, e *coordinator.Election) views.ElectionRow {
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
	return badge(st, map[model.ElectionState]string{
		model.ElectionHeld: "healthy", model.ElectionReleased: "terminated", model.ElectionExpired: "overdue",
	})
}
