package state

import (
	"cmp"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// Each kind of alarm has its own record, which says which incident the alarm belongs to. This file gives all of them
// one shape and one index, so that no rule about incidents has to know those records.

// InIncident is the part of an alarm's record that names its incident. It means nothing unless the alarm is open.
type InIncident struct {
	Incident string `json:"incident,omitempty"`
	// RaisedIn is the number of the ledger entry that has raised the alarm, or has repeated it with more to say.
	RaisedIn uint64 `json:"raised_in,omitempty"`
}

func (m *InIncident) inIncident() *InIncident { return m }

// OpenAlarm is what all kinds of alarms have in common.
type OpenAlarm struct {
	InIncident

	Kind  model.EventType
	Group string
	// Subscription is the one that the alarm is about, or "". Subject is the id of its worker or webhook, or "".
	Subscription, Subject string
	// Affected has the subscriptions of an alarm about a worker or a version.
	Affected []string
	Since    time.Time
}

// Names returns all subscriptions that the alarm concerns.
func (a *OpenAlarm) Names() []string {
	if a.Subscription == "" {
		return a.Affected
	}
	return []string{a.Subscription}
}

// alarmRecord is a record that can hold an alarm.
type alarmRecord interface {
	inIncident() *InIncident
	// Alarm describes the record's alarm, and reports whether that is raised.
	Alarm() (_ OpenAlarm, raised bool)
}

// Alarm implements alarmRecord.
func (o *Outage) Alarm() (OpenAlarm, bool) {
	a := OpenAlarm{o.InIncident, o.Event, o.Group, o.Subscription, o.InstanceID, nil, o.Since}
	if o.Subscription == AnyWork {
		a.Subscription = ""
	}
	return a, o.Raised()
}

// Alarm implements alarmRecord.
func (s *Stall) Alarm() (OpenAlarm, bool) {
	const kind = model.EventSubscriptionStalled
	return OpenAlarm{s.InIncident, kind, s.Group, s.Subscription, s.InstanceID, nil, s.Since}, true
}

// Alarm implements alarmRecord.
func (c *Conflict) Alarm() (OpenAlarm, bool) {
	const kind = model.EventSubscriptionConflict
	return OpenAlarm{c.InIncident, kind, c.Group, c.Subscription, "", nil, c.Since}, c.Announced
}

// Alarm implements alarmRecord.
func (a *CheckpointAlarm) Alarm() (OpenAlarm, bool) {
	return OpenAlarm{a.InIncident, a.Kind, a.Group, a.Subscription, "", nil, a.Since}, a.Raised
}

// Alarm implements alarmRecord. Store format 8 also has subscription.orphaned here, which migrateAlarms moves.
func (a *PeerAlarm) Alarm() (OpenAlarm, bool) {
	raised := a.Raised() && a.Kind != model.EventSubscriptionOrphaned
	return OpenAlarm{a.InIncident, a.Kind, a.Group, "", a.InstanceID, a.Subscriptions, a.Since}, raised
}

// Alarm implements alarmRecord.
func (r *Staffing) Alarm() (OpenAlarm, bool) {
	const kind = model.EventSubscriptionUnderstaffed
	return OpenAlarm{InIncident: r.InIncident, Kind: kind, Group: r.Group, Since: r.ShortSince}, r.Missing > 0
}

// Alarm implements alarmRecord. A rollout of watched workers raises no alarm, so it never names an incident.
func (r *Rollout) Alarm() (OpenAlarm, bool) {
	a := OpenAlarm{InIncident: r.InIncident, Kind: model.EventRolloutFailing, Group: r.Group, Since: r.FailingSince}
	return a, r.End == "" && !r.FailingSince.IsZero()
}

// Alarm implements alarmRecord.
func (w *Webhook) Alarm() (OpenAlarm, bool) {
	return OpenAlarm{w.InIncident, model.EventWebhookBroken, w.Owner(), "", w.ID, nil, w.BrokenSince}, w.Broken()
}

// Alarm implements alarmRecord for store.filling. The records that embed a ServiceAlarm replace this method.
func (a *ServiceAlarm) Alarm() (OpenAlarm, bool) { return a.as(model.EventStoreFilling), true }

// Alarm implements alarmRecord.
func (a *BusAlarm) Alarm() (OpenAlarm, bool) { return a.as(model.EventBusUnavailable), a.Raised }

// Alarm implements alarmRecord.
func (a *Suspension) Alarm() (OpenAlarm, bool) { return a.as(model.EventDetectionSuspended), a.Raised }

func (a *ServiceAlarm) as(kind model.EventType) OpenAlarm {
	return OpenAlarm{InIncident: a.InIncident, Kind: kind, Since: a.Since}
}

// openAlarmOf returns the open alarm of any record, which may be nil.
func openAlarmOf(record any) (_ OpenAlarm, open bool) {
	r, can := record.(alarmRecord)
	if !can || r.inIncident().Incident == "" {
		return OpenAlarm{}, false
	}
	return r.Alarm()
}

// OpenAlarms indexes the open alarms of all kinds.
type OpenAlarms struct{ byIncident, bySubscription tree.Set }

func (x *OpenAlarms) fork() OpenAlarms {
	return OpenAlarms{x.byIncident.Copy(), x.bySubscription.Copy()}
}

func (x *OpenAlarms) replace(old, written any) {
	if a, open := openAlarmOf(old); open {
		x.byIncident.Delete(a.incidentKey())
		for _, sub := range a.Names() {
			x.bySubscription.Delete(a.subscriptionKey(sub))
		}
	}
	if a, open := openAlarmOf(written); open {
		x.byIncident.Insert(a.incidentKey())
		for _, sub := range a.Names() {
			x.bySubscription.Insert(a.subscriptionKey(sub))
		}
	}
}

func (a *OpenAlarm) incidentKey() string {
	return Name(a.Incident, string(a.Kind), flags(a.Subscription == ""), descending(a.RaisedIn),
		a.Subscription, a.Subject)
}

func (a *OpenAlarm) subscriptionKey(sub string) string {
	return Name(a.Group, sub, a.Incident, string(a.Kind), a.Subject)
}

// Any reports whether an incident has an open alarm.
func (x *OpenAlarms) Any(incident string) bool {
	_, found := table.SpanOf(&x.byIncident).Under(incident).First("")
	return found
}

// Count counts an incident's open alarms of one kind. An outage of the whole group counts only if there is no other,
// because they may be the same problem.
func (x *OpenAlarms) Count(incident string, kind model.EventType) int {
	all := table.SpanOf(&x.byIncident).Under(incident, string(kind))
	return cmp.Or(all.Under(flags(false)).Count(), all.Count())
}

// Newest yields an incident's open alarms of one kind, the newest first, and those without a subscription last. They
// lack Group, Affected and Since.
func (x *OpenAlarms) Newest(incident string, kind model.EventType) iter.Seq[OpenAlarm] {
	return func(yield func(OpenAlarm) bool) {
		for key := range table.SpanOf(&x.byIncident).Under(incident, string(kind)).From("") {
			_, key = SplitName(key)
			raisedIn, key := SplitName(key)
			a := OpenAlarm{InIncident: InIncident{incident, fromDescending(raisedIn)}, Kind: kind}
			a.Subscription, a.Subject = SplitName(key)
			if !yield(a) {
				return
			}
		}
	}
}

// IncidentOf returns the id of an incident that has an open alarm about a subscription, or "".
func (x *OpenAlarms) IncidentOf(group, sub string) string {
	key, _ := table.SpanOf(&x.bySubscription).Under(group, sub).First("")
	id, _ := SplitName(key)
	return id
}

// noteEndedAlarm is called after each write, so that no rule can end an alarm behind its incident's back.
func (d *Draft) noteEndedAlarm(old, written any) {
	a, wasOpen := openAlarmOf(old)
	if !wasOpen {
		return
	}
	if b, isOpen := openAlarmOf(written); isOpen && b.Incident == a.Incident {
		return
	}
	d.EndedAlarms = append(d.EndedAlarms, a)
	// The rules may change the incident even in a full entry, so its record must count now.
	isCalm := !d.OpenAlarms.Any(a.Incident)
	if isCalm || !d.HasWrittenIncident(a.Incident) {
		r := *d.Incidents.Get(a.Incident)
		if isCalm {
			r.CalmSince = d.Now.UTC()
		}
		d.PutIncident(&r)
	}
}
