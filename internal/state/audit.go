package state

import (
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// AuditRecord is one command of an operator. It is stored in the same ledger entry as its changes.
type AuditRecord struct {
	model.Author

	ID string    `json:"id"`
	At time.Time `json:"at"`
	// Group is "" if the changes belong to no group.
	Group   string         `json:"group,omitempty"`
	Changes []model.Change `json:"changes"`
	// WebhookGroups are all groups of a team's webhook, before and after the change. A team sees the record only if it
	// has each of them, as for the webhook itself.
	WebhookGroups []string `json:"webhook_groups,omitempty"`
	// Unlogged is true for a record that a command-line tool wrote directly to the store, until a leader has written it
	// to the log.
	Unlogged bool `json:"unlogged,omitempty"`
}

// size estimates the record's bytes in memory.
func (r *AuditRecord) size() int {
	const perRecord, perChange = 1 << 10, 100
	size := perRecord
	for _, c := range r.Changes {
		size += perChange + len(c.Name) + len(c.Label) + len(c.Before) + len(c.After)
	}
	for _, group := range r.WebhookGroups {
		size += len(group)
	}
	return size
}

// afterLoad fills in WebhookGroups for a record of store format 7 or earlier, as far as its changes name them.
func (r *AuditRecord) afterLoad() {
	if r.Group == "" || r.WebhookGroups != nil {
		return
	}
	for _, c := range r.Changes {
		for _, text := range []json.RawMessage{c.Before, c.After} {
			var fields struct{ Groups []string }
			if c.Kind == "webhook" && json.Unmarshal(text, &fields) == nil {
				r.WebhookGroups = append(r.WebhookGroups, fields.Groups...)
			}
		}
	}
}

// Audit is the table of audit records. Their keys are built so that the newest record sorts first.
type Audit struct {
	Table[*AuditRecord]

	byGroup table.Index
}

func newAudit() Audit {
	t := Audit{Table: newTable[AuditRecord](extensionPrefix+"audit", timesStay)}
	encryptIf(&t.Table, func(r *AuditRecord) bool { // changes of webhooks have their URLs
		return r.Group == "" || slices.ContainsFunc(r.Changes, func(c model.Change) bool { return c.Kind == "webhook" })
	})
	t.byGroup = addIndex(&t.Table, func(r *AuditRecord, keys *table.Keys) { keys.Add(r.Group) })
	return t
}

// Newest lists all records, newest first.
func (t *Audit) Newest() List[*AuditRecord] {
	return List[*AuditRecord]{t.Len(), func(from string) iter.Seq2[string, *AuditRecord] { return t.From(from) }}
}

// ByAge returns a view of the table by age and group, which is used to delete the oldest records.
func (t *Audit) ByAge() History {
	return History{rows: &t.Rows, byGroup: t.byGroup, newestFirst: true}
}

// PutAudit adds a record to the audit.
func (d *Draft) PutAudit(r *AuditRecord) {
	r.At = d.Now.UTC()
	var name string
	r.ID, name = auditNames(d.Number, uint64(len(d.Audited)))
	put(d, &d.Audit.Table, name, r)
	d.Audited = append(d.Audited, r)
}

// AddAudit adds an audit record to the encoded records of a store. It is for commands such as a restore, which change
// the store without a leader.
func AddAudit(records map[string][]byte, entry uint64, r AuditRecord) {
	s := New()
	var name string
	r.ID, name = auditNames(entry, 0)
	r.Unlogged = true
	records[s.Audit.StoredKey(name)] = s.codec.Pack(&r)
}

// AdoptAudit marks the records that AddAudit has written as logged, and adds them to d.Audited, so that each is logged
// exactly once.
func (d *Draft) AdoptAudit() {
	var unlogged []string
	for name, r := range d.Audit.Backward() {
		if r.Unlogged {
			unlogged = append(unlogged, name)
		}
	}
	for _, name := range unlogged {
		r := *d.Audit.Get(name)
		r.Unlogged = false
		put(d, &d.Audit.Table, name, &r)
		d.Audited = append(d.Audited, &r)
	}
}

func auditNames(entry, index uint64) (id, name string) {
	id = fmt.Sprintf("aud_%d_%d", entry, index)
	return id, padded(math.MaxUint64-entry, 20) + "-" + padded(math.MaxUint16-index, 5)
}

// ForgetAudit deletes a record of the audit.
func (d *Draft) ForgetAudit(name string) { put(d, &d.Audit.Table, name, nil) }
