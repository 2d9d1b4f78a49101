package notify

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Alarm is one kind of problem that needs a person's attention. One type of event raises it, and another ends it.
type Alarm struct {
	*model.AlarmSpec
	AlarmQueries

	Raised model.EventType
}

// queriesOf says where the records of an alarm are.
func queriesOf(raised model.EventType) AlarmQueries {
	switch raised { //nolint:exhaustive // only the types that raise an alarm
	case model.EventSubscriptionUnserved, model.EventSubscriptionOrphaned:
		return outageQueries(raised)
	case model.EventSubscriptionStuck, model.EventSubscriptionOverdue:
		return peerQueries(raised)
	case model.EventSubscriptionUnderstaffed:
		return staffingQueries()
	case model.EventRolloutFailing:
		return rolloutQueries()
	case model.EventSubscriptionStalled:
		return stallQueries()
	case model.EventSubscriptionConflict:
		return conflictQueries()
	case model.EventSubscriptionRewound, model.EventSubscriptionUnsaved:
		return checkpointQueries(raised)
	case model.EventStoreFilling:
		return serviceQueries(storeFillingAlarm)
	case model.EventBusUnavailable:
		return serviceQueries(raisedBusAlarm)
	case model.EventDetectionSuspended:
		return serviceQueries(raisedSuspensionAlarm)
	case model.EventWebhookBroken:
		return brokenWebhookQueries()
	}
	panic("no queries for the alarm " + raised)
}

var alarms = func() (all []Alarm) { //nolint:gochecknoglobals // a constant table, which is read for each event
	specs := model.EventSpecs()
	for i := range specs {
		if spec := &specs[i]; spec.Alarm != nil {
			all = append(all, Alarm{spec.Alarm, queriesOf(spec.Type), spec.Type})
		}
	}
	slices.SortStableFunc(all, func(a, b Alarm) int { return a.Rank - b.Rank })
	return all
}()

// Alarms returns all kinds of alarms, the most urgent first. The caller must not change them.
func Alarms() []Alarm { return alarms }

// AlarmOf returns the alarm that a type of event raises or ends, or nil.
func AlarmOf(t model.EventType) *Alarm {
	for i := range alarms {
		if a := &alarms[i]; t == a.Raised || t == a.Ended {
			return a
		}
	}
	return nil
}

// HasAlarm reports whether any alarm of a group is open.
func HasAlarm(s *state.State, group string) bool {
	return slices.ContainsFunc(alarms, func(a Alarm) bool { return !a.IsAboutService() && a.Open(s, group) > 0 })
}

// IsAboutWorkers reports whether the alarm counts and names workers.
func (a *Alarm) IsAboutWorkers() bool { return a.Noun == model.NounWorker }

// RaisesAlarm reports whether an event of a type begins an alarm.
func RaisesAlarm(t model.EventType) bool {
	a := AlarmOf(t)
	return a != nil && t == a.Raised
}

// stillAlarmed returns the subscriptions for which an event has raised an alarm that has not ended.
func stillAlarmed(s *state.State, e *model.Event) []string {
	if !RaisesAlarm(e.Type) {
		return nil
	}
	return slices.DeleteFunc(namesOf(e), func(sub string) bool {
		since, open := AlarmOf(e.Type).since(s, &e.Data, sub)
		// The open alarm began after this event, so it is another one.
		return !open || since.Truncate(time.Microsecond).After(e.Timestamp)
	})
}

// namesOf returns the subscriptions of an event, or one empty name if it has none.
func namesOf(e *model.Event) []string {
	if about := e.Data.SubscriptionNames(); len(about) > 0 {
		return about
	}
	return []string{""}
}
