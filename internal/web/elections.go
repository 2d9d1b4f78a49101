package web

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const electionsPerPage = 50

// elections renders the page of elections. It has no actions, because only a leader can end its term.
func (p *screen) elections() []node {
	q := query.ElectionQuery{Page: p.page(electionsPerPage), Group: p.group(), ByState: true}
	q.State = []model.ElectionState{model.ElectionExpired, model.ElectionActive}
	if p.has(paramShow) {
		q.State = append(q.State, model.ElectionReleased)
	}
	list, err := p.Reader.Elections(q)
	p.failed(err)
	t := table(p, "elections", "Elections of workers", electionColumns(), list,
		func(e *query.Election) views.Row {
			lease := textf("ended {}", p.ago(e.EndedAt))
			// Rounded, so that an unchanged lease renders an identical page.
			if e.State == model.ElectionActive {
				lease = all(p.countdown(p.sum.Now.Add(e.Remaining).Round(time.Second), false),
					subline(textf("held for {}", p.age(e.AcquiredAt))))
			}
			return row(elementID("l", e.Group, e.Name), all(span("name", name(e.Name)), p.inGroup(e.Group)),
				badge(e.State, map[model.ElectionState]string{
					model.ElectionActive: toneGood, model.ElectionReleased: toneNeutral,
					model.ElectionExpired: toneWarning,
				}), all(cmp.Or(podName(e.Leader), dim("none")), subline(textf("epoch {}", e.Epoch))), lease)
		})
	return []node{t.links(p.toggle(paramShow, "with released", "without released")).
		ifEmpty(pick(p.has(paramShow), "No worker has stood for an election yet.", "No election has a leader."))}
}

func electionColumns() []views.Column {
	return []views.Column{
		{Name: "Election"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Holder", Width: views.WidthOwner, Wide: true},
		{Name: "Lease", Width: views.WidthWhen, Wide: true},
	}
}
