package state

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Each kind of alarm has its own record, which says which incident the alarm belongs to. This file gives all of them
// one shape, so that nothing which reads alarms has to know those records.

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
	// Cause is set for an outage. Reason is set if the record has its cause in words.
	Cause  OutageCause
	Reason string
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
	a := OpenAlarm{
		InIncident: o.InIncident, Kind: o.Event, Group: o.Group, Subscription: o.Subscription, Subject: o.InstanceID,
		Since: o.Since, Cause: o.Cause,
	}
	if o.Subscription == AnyWork {
		a.Subscription = ""
	}
	return a, o.Raised()
}

// Alarm implements alarmRecord.
func (c *Conflict) Alarm() (OpenAlarm, bool) {
	return OpenAlarm{
		InIncident: c.InIncident, Kind: model.EventSubscriptionConflict, Group: c.Group, Subscription: c.Subscription,
		Since: c.Since,
	}, c.Announced
}

// Alarm implements alarmRecord.
func (a *CheckpointAlarm) Alarm() (OpenAlarm, bool) {
	return OpenAlarm{
		InIncident: a.InIncident, Kind: a.Kind, Group: a.Group, Subscription: a.Subscription, Since: a.Since,
		Reason: a.Reason,
	}, a.Raised
}

// Alarm implements alarmRecord. Store format 8 also has subscription.orphaned here, which migrateAlarms moves.
func (a *PeerAlarm) Alarm() (OpenAlarm, bool) {
	raised := a.Raised() && a.Kind != model.EventSubscriptionOrphaned
	return OpenAlarm{
		InIncident: a.InIncident, Kind: a.Kind, Group: a.Group, Subject: a.InstanceID, Affected: a.Subscriptions,
		Since: a.Since,
	}, raised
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
	return OpenAlarm{
		InIncident: w.InIncident, Kind: model.EventWebhookBroken, Group: w.Owner(), Subject: w.ID, Since: w.BrokenSince,
	}, w.Broken()
}

// Alarm implements alarmRecord for store.filling. The records that embed a ServiceAlarm replace this method.
func (a *ServiceAlarm) Alarm() (OpenAlarm, bool) { return a.as(model.EventStoreFilling), true }

// Alarm implements alarmRecord.
func (a *BusAlarm) Alarm() (OpenAlarm, bool) { return a.as(model.EventBusUnavailable), a.Raised }

// Alarm implements alarmRecord.
func (a *Suspension) Alarm() (OpenAlarm, bool) { return a.as(model.EventDetectionSuspended), a.Raised }

func (a *ServiceAlarm) as(kind model.EventType) OpenAlarm {
	return OpenAlarm{InIncident: a.InIncident, Kind: kind, Since: a.Since, Reason: a.Reason}
}

// openAlarmOf returns the open alarm of any record, which may be nil.
func openAlarmOf(record any) (_ OpenAlarm, open bool) {
	r, can := record.(alarmRecord)
	if !can || r.inIncident().Incident == "" {
		return OpenAlarm{}, false
	}
	return r.Alarm()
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
