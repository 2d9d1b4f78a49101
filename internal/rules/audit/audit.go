package audit

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// auditedBytes limits the size of the field values in one audit record. Objects beyond the limit are recorded by
	// name only.
	auditedBytes = 32 << 10
	// auditedItems is the longest list that an audit record shows in full. For a longer list, it shows only the
	// differences.
	auditedItems = 50
	// maxAuditBytes bounds the audit's memory, whatever its number of records.
	maxAuditBytes = 32 << 20
)

// Record runs a command, and adds its changes to the audit log if it has an author. It rejects a change outside the
// author's groups. Both work by observing the command's writes, so a new command needs no extra code for either.
func Record(d *state.Draft, by *model.Author, command func() error) error {
	if by == nil {
		return command()
	}
	touched := revisions{webhooks: &d.Webhooks, byKey: map[objectKey]*revision{}}
	d.OnPut = touched.add
	defer func() { d.OnPut = nil }()
	if err := command(); err != nil {
		return err
	}
	group, changes := touched.changes()
	switch {
	case len(changes) == 0:
	case !by.Team.Has(group):
		return model.ErrOtherGroup
	default:
		groups := slices.Compact(slices.Sorted(slices.Values(touched.webhookGroups)))
		d.PutAudit(&state.AuditRecord{Author: *by, Group: group, Changes: changes, WebhookGroups: groups})
	}
	return nil
}

// ForgetOldest deletes old records until the audit is within its limits.
func ForgetOldest(d *state.Draft, limit int) {
	records := quota.Limit{Resource: model.ResourceAudit, Most: limit}
	bytes := quota.Limit{Resource: model.ResourceAuditBytes, Most: maxAuditBytes}
	for cut := range quota.Trim(d, d.Audit.ByAge(), records, bytes) {
		d.ForgetAudit(cut.Record)
	}
}

// revision has an object's fields before and after a command. They are nil where it does not exist.
type revision struct {
	objectKey

	label         string
	before, after fields
}

// revisions collects the objects that a command changes, in the order in which it first writes them.
type revisions struct {
	webhooks *state.Webhooks
	all      []*revision
	byKey    map[objectKey]*revision
	// webhookGroups has the groups of each team's webhook among them, with repeats.
	webhookGroups []string
}

func (rs *revisions) add(old, written any) {
	oldKey, before := describe(old)
	newKey, after := describe(written)
	key := cmp.Or(newKey, oldKey)
	if delivery, _ := written.(*state.Delivery); delivery != nil {
		key.group = rs.webhooks.Get(delivery.WebhookID).Owner()
		rs.addGroupsOf(rs.webhooks.Get(delivery.WebhookID))
	}
	rs.addGroupsOf(old)
	rs.addGroupsOf(written)
	if rs.byKey[key] == nil {
		rs.byKey[key] = &revision{objectKey: key, before: before}
		rs.all = append(rs.all, rs.byKey[key])
	}
	rs.byKey[key].after = after
	rs.byKey[key].label = cmp.Or(labelOf(rs.webhooks, written), labelOf(rs.webhooks, old))
	if was, _ := old.(*state.Peer); was != nil {
		is, _ := written.(*state.Peer)
		rs.all = append(rs.all, endedOrphans(was, is)...)
	}
}

func (rs *revisions) addGroupsOf(record any) {
	if w, _ := record.(*state.Webhook); w.Owner() != "" {
		rs.webhookGroups = append(rs.webhookGroups, w.Groups...)
	}
}

// changes returns the command's changes, and the group that they belong to. No command changes two groups.
func (rs *revisions) changes() (group string, changes []model.Change) {
	room := auditedBytes
	for _, r := range rs.all {
		if reflect.DeepEqual(r.before, r.after) {
			continue
		}
		c := r.change()
		room -= len(c.Before) + len(c.After)
		if room < 0 {
			c = model.Change{Kind: c.Kind, Name: c.Name, Label: c.Label, Partial: true}
		}
		group = r.group
		changes = append(changes, c)
	}
	return group, changes
}

// change returns the fields that differ between the object's two versions.
func (r *revision) change() model.Change {
	c := model.Change{Kind: r.kind, Name: r.name, Label: r.label}
	before := fields{}
	after := fields{}
	for _, name := range slices.Concat(slices.Collect(maps.Keys(r.before)), slices.Collect(maps.Keys(r.after))) {
		was := r.before[name]
		is := r.after[name]
		if reflect.DeepEqual(was, is) {
			continue
		}
		wasList, _ := was.([]string)
		isList, _ := is.([]string)
		if max(len(wasList), len(isList)) > auditedItems {
			was, is = differences(wasList, isList)
			c.Partial = true
		}
		before[name] = was
		after[name] = is
	}
	if r.before != nil {
		c.Before = before.encode()
	}
	if r.after != nil {
		c.After = after.encode()
	}
	return c
}

// differences returns the first items that were removed, and the first that were added. If only the order has changed,
// it returns both lists from their first difference on.
func differences(before, after []string) (was, is []string) {
	was = append([]string{}, state.Without(before, after)...) // so that it is encoded as [], and not as null
	is = append([]string{}, state.Without(after, before)...)
	if len(was)+len(is) == 0 {
		same := 0
		for same < min(len(before), len(after)) && before[same] == after[same] {
			same++
		}
		was = before[same:]
		is = after[same:]
	}
	return was[:min(len(was), auditedItems)], is[:min(len(is), auditedItems)]
}

func (f fields) encode() json.RawMessage {
	text, err := json.Marshal(f)
	if err != nil {
		panic(err) // describe has returned a value that cannot be encoded, which is a bug
	}
	return text
}
