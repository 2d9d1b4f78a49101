package web

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// screen is one request for a page. The page's function names its live parts and arranges them. A part reads its
// records only when it is rendered, so a request for one part costs no more than that part.
type screen struct {
	r   *http.Request
	v   view
	sum coordinator.Summary
	// id names the record of a page that shows one, and back leads to its list.
	id    string
	back  views.Link
	title string
	// tiles shows the counts above the page.
	tiles bool
	parts map[string]templ.Component
}

// compose makes the content of a page, or of one of its parts.
type compose func(p *screen) (templ.Component, error)

// part names a component that the browser can fetch by itself.
func (p *screen) part(name string, read compose) templ.Component {
	return p.fixed(name, templ.ComponentFunc(func(ctx context.Context, w io.Writer) error {
		c, err := read(p)
		if err != nil {
			return err
		}
		return c.Render(ctx, w)
	}))
}

// fixed is part for a component whose record has been read already.
func (p *screen) fixed(name string, c templ.Component) templ.Component {
	p.parts[name] = c
	return c
}

// drawScreen renders a page, or the part of it that the address names.
func (s *site) drawScreen(ctx context.Context, r *http.Request, v view, page *route, id string) picture {
	p := &screen{r: r, v: v, sum: s.Service.Glance(v.group), id: id, title: page.label}
	p.parts = map[string]templ.Component{}
	if partName(r) == "groups" {
		if g := s.groupSwitch(v, p.sum); g != nil {
			return draw(ctx, views.GroupsPart(*g))
		}
	}
	body, err := page.compose(p)
	if err != nil {
		return picture{err: err}
	}
	title := joined(p.title, productTitle)
	glance := p.part("glance", func(*screen) (templ.Component, error) { return s.glance(p, title), nil })
	switch name := partName(r); name {
	case "":
		body = views.Screen(s.page(r, v, p.sum, title), cmp.Or(p.title, page.label), p.back, glance, body)
	case "header":
		body = views.HeaderPart(s.page(r, v, p.sum, title))
	default:
		if body = p.parts[name]; body == nil {
			return picture{err: model.Invalid("/"+paramPart, "this page has no part "+name)}
		}
	}
	return draw(ctx, body)
}

// table turns a page of records into rows. The claims stand beside another list, so they have their own cursor.
func table[R, Row any](
	s *site, p *screen, part string, list model.List[R], row func(view, time.Time, *R) Row,
) views.Table[Row] {
	v := p.v
	t := views.Table[Row]{
		Part: s.partURL(v, part), Shown: shown(len(list.Items), list.Total), Partial: list.Partial,
		ShowGroup: v.group == "" && len(p.sum.Groups) > 1, All: v.showAll,
	}
	for i := range list.Items {
		t.Rows = append(t.Rows, row(v, p.sum.Now, &list.Items[i]))
	}
	if v.narrowed() {
		t.Clear = s.plainURL(v)
	}
	cursor := pick(part == "claims", &v.claimsCursor, &v.cursor)
	if *cursor != "" {
		*cursor = ""
		t.First = s.url(v)
	}
	if *cursor = list.NextCursor; *cursor != "" {
		t.Next = s.url(v)
	}
	return t
}

func pick[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

func (p *screen) page(limit int) model.Page { return model.Page{Limit: limit, Cursor: p.v.cursor} }
