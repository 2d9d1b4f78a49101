package notify

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// UpdateStoreAlarm raises or ends the alarm store.filling, according to how full the store is.
func UpdateStoreAlarm(d *state.Draft, f model.Fill) {
	switch old := d.StoreAlarms.Filling(); {
	case old == nil && f.Warning() != "":
		a := &state.ServiceAlarm{Since: d.Now.UTC(), Reason: f.Warning()}
		a.InIncident = incidents.Join(d, a)
		d.PutStoreAlarm(a)
		d.Emit(model.EventStoreFilling, model.EventData{Incident: a.Incident, Reason: a.Reason})
	case old != nil && f.IsRoomy():
		d.PutStoreAlarm(nil)
		d.Emit(model.EventStoreFillingEnded, model.EventData{Incident: old.Incident})
	}
}

const (
	busAlarmAfter = 30 * time.Second
	// busSteadyAfter is how long the bus must work before its alarm ends. It also gives a new leader time to notice
	// that an outage continues.
	busSteadyAfter = 15 * time.Second
)

// UpdateBusAlarm raises or ends the alarm bus.unavailable. reason is the bus's error, or nil while it works.
func UpdateBusAlarm(d *state.Draft, reason error) {
	old := d.BusAlarms.Current()
	if old == nil && reason == nil {
		return
	}
	r := *cmp.Or(old, &state.BusAlarm{ServiceAlarm: state.ServiceAlarm{Since: d.Now.UTC()}})
	switch {
	case reason != nil:
		r.BackAt = time.Time{}
		r.Reason = model.TruncateDetail(reason.Error())
		r.Raised = r.Raised || d.Now.Sub(r.Since) >= busAlarmAfter
	case r.BackAt.IsZero():
		r.BackAt = d.Now.UTC()
	case d.Now.Sub(r.BackAt) >= busSteadyAfter:
		d.PutBusAlarm(nil)
		if r.Raised {
			d.Emit(model.EventBusUnavailableEnded, model.EventData{Incident: r.Incident})
		}
		return
	}
	if r.Raised && !old.Raised {
		r.InIncident = incidents.Join(d, &r)
	}
	if old == nil || r != *old {
		d.PutBusAlarm(&r)
	}
	if r.Raised && !old.Raised {
		d.Emit(model.EventBusUnavailable, model.EventData{Incident: r.Incident, Reason: r.Reason})
	}
}

// IsBusAlarmOpen reports whether bus.unavailable is raised.
func IsBusAlarmOpen(s *state.State) bool { return AlarmOf(model.EventBusUnavailable).Open(s, "") > 0 }

// CanWarnPeople reports whether a crash would be detected, and an alarm would reach people. The dead man's switch is
// pinged only while that is true.
func CanWarnPeople(s *state.State) bool {
	stopsPings := func(a Alarm) bool { return a.StopsPings && a.Open(s, "") > 0 }
	return s.BusOutages.Current() == nil && !slices.ContainsFunc(alarms, stopsPings) && !AlarmsReachNobody(s)
}
