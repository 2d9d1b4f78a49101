package web

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const auditPerPage = 25

// audit renders the audit log page, newest first.
func (p *screen) audit() []node {
	list, err := p.Reader.Audit(query.AuditQuery{Page: p.page(auditPerPage), Group: p.group(), Q: p.get(paramQ)})
	p.failed(err)
	t := table(p, "audit", "Changes by operators", auditColumns(), list, func(r *state.AuditRecord) views.Row {
		shown := r.Changes[:min(len(r.Changes), namesShown)]
		more := plural(len(r.Changes)-len(shown), "1 more is in GET /v1/audit.", "{} more are in GET /v1/audit.")
		nameless := dim(pick(r.Via == model.ViaFile, "unknown", "no token"))
		return row(elementID("au", r.ID), all(span("name", r.Action), p.inGroup(r.Group)),
			all(cmp.Or(name(r.By), nameless), subline(textf("{} from {}", string(r.Via), r.Address))),
			all(join("", each(shown, changeText)), subline(more)), p.clock(r.At))
	})
	return []node{
		p.filter("Search people, actions, names and values", paramGroup),
		t.ifEmpty(p.emptyListText("No change matches.", "No operator has changed anything yet.")),
	}
}

func auditColumns() []views.Column {
	return []views.Column{
		{Name: "Action", Width: views.WidthEvents},
		{Name: "By", Width: views.WidthEvents},
		{Name: "Change", Wide: true},
		{Name: "Time", Width: views.WidthWhen},
	}
}

// changeText renders one change of the audit: the object, and each field with its old and new value.
func changeText(c model.Change) node {
	var before, after map[string]json.RawMessage
	_ = json.Unmarshal(c.Before, &before) // a new object has none
	_ = json.Unmarshal(c.After, &after)
	lines := []any{
		c.Kind, span("name", name(c.Name)),
		when(before == nil && after != nil, dim("created")), when(before != nil && after == nil, dim("deleted")),
		when(c.Partial, dim("shown in part")),
	}
	for _, field := range slices.Sorted(maps.Keys(pick(after == nil, before, after))) {
		values := join(" → ", nodes(valueText(before[field]), valueText(after[field])))
		lines = append(lines, subline(textf("{}: {}", enumWords(field), values)))
	}
	return block("", all(lines...))
}

// valueText renders a JSON value, and a string without its quotes.
func valueText(value json.RawMessage) node {
	text := withoutHTMLEscapes(value)
	if json.Unmarshal(value, &text) == nil && (text == "" || text == "null") {
		text = "none"
	}
	return name(text)
}

// withoutHTMLEscapes reverses encoding/json's escaping of <, > and &. The first replacement keeps an escaped backslash
// from being misread.
func withoutHTMLEscapes(value json.RawMessage) string {
	return strings.NewReplacer(`\\`, `\\`, `\u003c`, "<", `\u003e`, ">", `\u0026`, "&").Replace(string(value))
}
