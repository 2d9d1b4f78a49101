package web

import (
	"cmp"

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
		shown := query.FoundFirst(r.Changes, p.get(paramQ))[:min(len(r.Changes), namesShown)]
		more := plural(len(r.Changes)-len(shown), "and 1 more change", "and {} more changes")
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

// changeText renders one change of the audit: the object, and how each field has changed.
func changeText(c model.Change) node {
	fields := each(c.Fields(), func(f model.FieldChange) node { return subline(textf("{}: {}", f.Field, f.Text)) })
	return block("", all(changedObject(&c), when(c.Partial, dim("shown in part")), join(" ", fields)))
}

func changedObject(c *model.Change) node {
	return all(c.Kind, span("name", name(c.Title())), dim(c.Verb()))
}
