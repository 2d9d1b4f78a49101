package query

import (
	"cmp"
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
	// Q has words that a record must all say, in whole or in part, ignoring case.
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
	return !slices.ContainsFunc(strings.Fields(q.Q), func(word string) bool { return !mentions(r, word) })
}

// mentions reports whether a record has a word. The word may be copied from a row, such as "reason: old → new".
func mentions(r *state.AuditRecord, word string) bool {
	word = strings.Trim(word, ":→")
	heading := strings.Join([]string{cmp.Or(r.By, "no token"), r.Address, r.Action, r.Group, string(r.Via)}, "\n")
	return containsFold(heading, word) ||
		slices.ContainsFunc(r.Changes, func(c model.Change) bool { return changeMentions(&c, word) })
}

// changeMentions searches a change's object, and the names and values of its fields.
func changeMentions(c *model.Change, text string) bool {
	if containsFold(c.Kind+" "+c.Name, text) {
		return true
	}
	inJSON, _ := json.Marshal(text) // a string cannot fail
	return containsFold(string(c.Before)+"\n"+string(c.After), string(inJSON[1:len(inJSON)-1]))
}
