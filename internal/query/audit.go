package query

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// AuditQuery filters and pages the audit. Empty fields match every record.
type AuditQuery struct {
	model.Page
	Team               model.Team
	Group, By, Address string
	// Action is exact, or a pattern such as peer.*.
	Action string
	// Name selects the records that changed an object with this name.
	Name string
	// Q has words that a record must all say, in whole or in part, ignoring case.
	Q string
	// Since is inclusive, and Until exclusive.
	Since, Until time.Time
}

// Audit returns one page of the audit, newest first.
func (rd *Reader) Audit(q AuditQuery) (model.List[state.AuditRecord], error) {
	words := searchFor(q.Q)
	list := listing[*state.AuditRecord, state.AuditRecord]{
		kind: "audit", of: rd.view().Audit.Newest(),
		matches: func(r *state.AuditRecord) bool { return q.selects(r) && words.findsInAudit(r) },
		show:    func(r *state.AuditRecord) state.AuditRecord { return *r },
	}
	return list.page(q.Page)
}

// selects applies each filter but Q.
func (q *AuditQuery) selects(r *state.AuditRecord) bool {
	named := func(c model.Change) bool { return c.Name == q.Name }
	switch {
	case q.Group != "" && r.Group != q.Group,
		!q.Team.Has(r.Group) || !q.Team.HasAll(r.WebhookGroups),
		q.By != "" && r.By != q.By,
		q.Address != "" && r.Address != q.Address,
		q.Action != "" && !model.MatchEventType(q.Action, model.EventType(r.Action)),
		q.Name != "" && !slices.ContainsFunc(r.Changes, named),
		r.At.Before(q.Since),
		!q.Until.IsZero() && !r.At.Before(q.Until):
		return false
	}
	return true
}

func (s search) findsInAudit(r *state.AuditRecord) bool { return len(s) == 0 || s.finds(textOf(r)) }

// textOf returns what the row of a record says, and the ids of its objects.
func textOf(r *state.AuditRecord) string {
	parts := []string{cmp.Or(r.By, "no token"), r.Address, r.Action, r.Group, string(r.Via)}
	for i := range r.Changes {
		parts = append(parts, textOfChange(&r.Changes[i]))
	}
	return strings.Join(parts, "\n")
}

func textOfChange(c *model.Change) string {
	parts := []string{c.Kind, c.Name, c.Label, c.Verb()}
	for _, f := range c.Fields() {
		parts = append(parts, f.Field, strings.ReplaceAll(f.Field, " ", "_"), f.Text)
	}
	return strings.Join(parts, "\n")
}

// FoundFirst moves the changes with most of a search's words to the front, because a row shows only the first few.
func FoundFirst(changes []model.Change, q string) []model.Change {
	words := searchFor(q)
	if words == nil {
		return changes
	}
	byMisses := make([][]model.Change, len(words)+1)
	for i := range changes {
		text := textOfChange(&changes[i])
		missing := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return search{word}.finds(text) })
		byMisses[len(missing)] = append(byMisses[len(missing)], changes[i])
	}
	return slices.Concat(byMisses...)
}
