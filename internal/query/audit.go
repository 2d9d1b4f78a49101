package query

import (
	"encoding/json"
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
	// Q matches a part of anything that a record says, ignoring case.
	Q string
	// Since is inclusive, and Until exclusive.
	Since, Until time.Time
}

// Audit returns one page of the audit, newest first.
func (rd *Reader) Audit(q AuditQuery) (model.List[state.AuditRecord], error) {
	list := listing[*state.AuditRecord, state.AuditRecord]{
		kind: "audit", of: rd.view().Audit.Newest(), matches: q.matches,
		show: func(r *state.AuditRecord) state.AuditRecord { return *r },
	}
	return list.page(q.Page)
}

func (q *AuditQuery) matches(r *state.AuditRecord) bool {
	named := func(c model.Change) bool { return c.Name == q.Name }
	found := func(c model.Change) bool { return changeMentions(&c, q.Q) }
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
	return q.Q == "" || containsFold(strings.Join([]string{r.By, r.Address, r.Action, r.Group, string(r.Via)}, "\n"), q.Q) ||
		slices.ContainsFunc(r.Changes, found)
}

// changeMentions searches a change's object, and the names and values of its fields.
func changeMentions(c *model.Change, text string) bool {
	if containsFold(c.Kind+" "+c.Name, text) {
		return true
	}
	inJSON, _ := json.Marshal(text) // a string cannot fail
	escaped := string(inJSON[1 : len(inJSON)-1])
	fields := string(c.Before) + "\n" + string(c.After)
	return containsFold(fields, escaped) || containsFold(fields, strings.ReplaceAll(escaped, " ", "_"))
}
