package web

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// panel makes a views.Panel usable as a node.
type panel struct{ views.Panel }

// Render implements node.
func (t *panel) Render(ctx context.Context, w io.Writer) error {
	t.dropEmptyColumns()
	return views.Draw(&t.Panel).Render(ctx, w)
}

// dropEmptyColumns removes the columns without content, except for the first, which names the rows.
func (t *panel) dropEmptyColumns() {
	for c := len(t.Columns) - 1; c > 0; c-- {
		if t.Columns[c].Steady || slices.ContainsFunc(t.Rows, func(r views.Row) bool { return r.Cells[c] != nil }) {
			continue
		}
		t.Columns = slices.Delete(t.Columns, c, c+1)
		for i := range t.Rows {
			t.Rows[i].Cells = slices.Delete(t.Rows[i].Cells, c, c+1)
		}
	}
}

// table returns a panel with one page of records, and links to further pages. Without columns, it is a plain list.
func table[R any](
	p *screen, id, title string, columns []views.Column, list model.List[R], row func(*R) views.Row,
) *panel {
	t := &panel{views.Panel{ID: id, Title: nodeOf(title), Count: partOf(len(list.Items), list.Total), Columns: columns}}
	for i := range list.Items {
		t.Rows = append(t.Rows, row(&list.Items[i]))
	}
	t.note(when(list.Partial, "This search has read only a part of the records. The next page continues it."))
	// These tables share a page with another list, and so have their own cursor parameters.
	cursor := pick(id == paramClaims || id == paramFleet || id == paramPast, id, paramCursor)
	t.Pages = p.pageLinks(cursor, list.NextCursor)
	return t
}

// A cursor leads only forwards. So a page's parameter has the cursors of the earlier pages too, the oldest first. If
// that trail has grown too long, an empty cursor stands for its beginning.
const trailSeparator, maxTrailBytes = "~", 3000

// cursorOf returns the cursor of the page that a parameter names.
func (v view) cursorOf(param string) string {
	trail := v.get(param)
	return trail[strings.LastIndex(trail, trailSeparator)+1:]
}

// pageLinks returns the links to a list's other pages.
func (p *screen) pageLinks(param, next string) (links []views.Link) {
	var trail []string
	if p.has(param) {
		trail = strings.Split(p.get(param), trailSeparator)
	}
	to := func(label string, trail []string) {
		links = append(links, p.to(label, p.set(param, strings.Join(trail, trailSeparator))))
	}
	if len(trail) > 1 {
		to("First", nil)
	}
	if n := len(trail); n == 1 || n > 1 && trail[n-2] != "" {
		to("Previous", trail[:n-1])
	}
	if next == "" {
		return links
	}
	trail = append(trail, next)
	for len(trail) > 2 && len(strings.Join(trail, trailSeparator)) > maxTrailBytes {
		trail = slices.Replace(trail, 0, 2, "")
	}
	to("Next", trail)
	return links
}

func partOf(shown, total int) string {
	return pick(shown == total, "", formatThousands(shown)+" of ") + formatThousands(total)
}

// tableExcerpt is like table, without the links to further pages.
func tableExcerpt[R any](
	p *screen, id, title string, columns []views.Column, list model.List[R], row func(*R) views.Row,
) *panel {
	t := table(p, id, title, columns, list, row)
	t.Pages = nil
	return t
}

func listOf[R any](records []R, limit int) model.List[R] {
	return model.List[R]{Items: records[:min(len(records), limit)], Total: len(records)}
}

// row returns a table row whose cells are strings, numbers or nodes.
func row(id string, cells ...any) views.Row { return views.Row{ID: id, Cells: each(cells, nodeOf)} }

// ifEmpty sets the text for a panel without rows.
func (t *panel) ifEmpty(parts ...any) *panel {
	t.None = all(parts...)
	return t
}

func (t *panel) note(n node) *panel {
	t.Notes = append(t.Notes, n)
	return t
}

func (t *panel) links(links ...views.Link) *panel {
	t.Links = append(t.Links, links...)
	return t
}

// emptyListText returns the text for an empty list, which depends on whether a filter is set.
func (p *screen) emptyListText(noMatch string, empty ...any) node {
	return pick(p.filtered(), all(noMatch, p.linkTo(p.unfiltered(), "Show all")), all(empty...))
}

// columns lays out a wide main column, and a narrow one beside it.
func columns(lead []node, side ...node) []node {
	return []node{views.Block("cols", views.Block("lead", lead...), views.Block("side", side...))}
}
