package web

import (
	"fmt"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const largestPerResource, sharesShown = 2, 50

// usageTable renders the groups that use most of each resource, and would be refused or trimmed first.
func (p *screen) usageTable() node {
	layout := []views.Column{
		{Name: "Resource", Width: views.WidthPart},
		{Name: "Group"},
		{Name: "Has", Width: views.WidthState},
		{Name: "Of all in use", Width: views.WidthState},
	}
	list := listOf(p.Reader.Usages(model.Team{}, largestPerResource), sharesShown)
	t := tableExcerpt(p, "shares", "Largest groups", layout, list, func(s *query.Usage) views.Row {
		return row(elementID("sh", string(s.Resource), s.Group),
			pick(s.Resource == model.ResourcePeers, "Workers", capitalise(string(s.Resource))),
			all(p.linkTo(p.groupView(s.Group), name(s.Group)),
				subline(coloured(toneWarning, textf("refused {}", p.ago(s.RefusedAt))))),
			all(amountText(s.Resource, s.Amount), when(s.Quota > 0, subline("quota", amountText(s.Resource, s.Quota)))),
			fmt.Sprintf("%d%%", 100*s.Amount/s.Total))
	})
	t.Count = ""
	return t.ifEmpty("No group uses anything yet.").note(
		dim("When a resource is full, the group that has most of it is refused or trimmed. Memory is an estimate."))
}

func amountText(r model.Resource, amount int) string {
	switch {
	case r != model.ResourceMemory:
		return formatThousands(amount)
	case amount < 1<<20:
		return formatThousands(amount>>10) + " KiB"
	}
	return formatThousands(amount>>20) + " MiB"
}
