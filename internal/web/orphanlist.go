package web

import (
	"net/http"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const orphansListed = 50

// orphanList is the page at /orphans: what nobody serves, for how long, and who takes it over.
func (s *site) orphanList(r *http.Request, v view) (templ.Component, error) {
	const title = "Orphans · " + productTitle
	sum := s.Service.Glance(v.group)
	switch part := partName(r); part {
	case "":
		t, err := s.orphanTable(v, sum)
		return views.OrphansPage(views.Orphans{
			Page: s.page(r, v, sum, title), Glance: s.alerts(v, sum, title), Filter: s.orphanFilter(v), Table: t,
		}), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(v, sum, title)), nil
	case "orphans":
		t, err := s.orphanTable(v, sum)
		return views.OrphanTablePart(t), err
	default:
		return nil, unknownPart(part)
	}
}

func (s *site) orphanFilter(v view) views.Filter {
	f := s.groupFilter(v, "Search subscriptions")
	f.Selects = append(f.Selects,
		selectOf(paramState, "State", v.state, orphanStateOptions()),
		selectOf(paramClaim, "Claim", v.claim, claimOptions()),
		selectOf(paramCause, "Cause", v.cause, causeOptions()))
	if v.instance != "" {
		without := v
		without.instance, without.cursor = "", ""
		f.Chips = append(f.Chips, views.Chip{Name: "Peer", Value: v.instance, Without: s.url(without)})
	}
	return f
}

func (s *site) orphanTable(v view, sum coordinator.Summary) (views.OrphanTable, error) {
	list, err := s.Service.Orphans(v.orphanQuery())
	if err != nil {
		return views.OrphanTable{}, err
	}
	t := views.OrphanTable{
		Part: s.partURL(v, "orphans"), Shown: shown(len(list.Items), list.Total),
		ShowGroup: v.group == "" && len(sum.Groups) > 1, Unserved: s.unserved(v, v.instance), Partial: list.Partial,
	}
	for i := range list.Items {
		t.Rows = append(t.Rows, s.orphanRow(v, sum.Now, &list.Items[i]))
	}
	t.Bulk = s.orphanBulk(v, list.Total)
	first, next := v, v
	first.cursor, next.cursor = "", list.NextCursor
	if v.cursor != "" {
		t.First = s.url(first)
	}
	if list.NextCursor != "" {
		t.Next = s.url(next)
	}
	if v.narrowed() {
		t.Clear = s.plainURL(v)
	}
	return t, nil
}

// narrowed reports whether the view leaves anything out that its page shows by default.
func (v *view) narrowed() bool {
	return v.q != "" || v.group != "" || v.status != "" || v.state != "" ||
		v.label != "" || v.types != "" || v.instance != "" || v.claim != "" || v.cause != "" || v.flag != ""
}
