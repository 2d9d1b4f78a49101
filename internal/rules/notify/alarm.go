package notify

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Alarm is one kind of problem that needs a person's attention. One type of event raises it, and another ends it.
type Alarm struct {
	Raised, Ended model.EventType
	// Noun and State make a phrase such as "3 workers are stuck". An alarm of the service has no Noun, and its State is
	// a whole sentence.
	Noun, State string
	// Cause is a fixed explanation, for the alarms whose records have no cause of their own.
	Cause string
	// Resolved is the text of the message that announces the alarm's end.
	Resolved string

	AlarmQueries
}

const subscription, worker, checkpoint = "subscription", "worker", "checkpoint"

// alarms has every kind, the most urgent first.
var alarms = []Alarm{ //nolint:gochecknoglobals // a constant table, which is read for each event
	{
		model.EventSubscriptionUnserved, model.EventSubscriptionServed, subscription, model.WordWithoutWorker, "",
		"no declared subscription is without a worker", unservedQueries(),
	},
	{
		model.EventSubscriptionOrphaned, model.EventSubscriptionOrphanedEnded, subscription, model.WordWithoutWorker,
		"no worker has taken over", "no subscription is without a worker or in a crash loop",
		peerQueries(model.EventSubscriptionOrphaned),
	},
	{
		model.EventRolloutFailing, model.EventRolloutFailingEnded, "version", "failing", "",
		"no version is failing", rolloutQueries(),
	},
	{
		model.EventSubscriptionStalled, model.EventSubscriptionStallEnded, subscription, "stalled", "",
		"no subscription is stalled", stallQueries(),
	},
	{
		model.EventSubscriptionConflict, model.EventSubscriptionConflictResolved, subscription, model.WordConflict,
		"several workers report the same work", "no subscription runs twice", conflictQueries(),
	},
	{
		model.EventSubscriptionRewound, model.EventSubscriptionRewoundEnded, checkpoint, "back at an older value", "",
		"no older checkpoint waits for a decision", checkpointQueries(model.EventSubscriptionRewound),
	},
	{
		model.EventSubscriptionUnsaved, model.EventSubscriptionUnsavedEnded, checkpoint, "not stored", "",
		"no save is refused", checkpointQueries(model.EventSubscriptionUnsaved),
	},
	{
		model.EventSubscriptionStuck, model.EventSubscriptionStuckEnded, worker, "stuck",
		"work is in flight, and makes no progress", "no worker is stuck", peerQueries(model.EventSubscriptionStuck),
	},
	{
		model.EventSubscriptionOverdue, model.EventSubscriptionOverdueEnded, worker, "overdue",
		"work is still in flight after the drain's deadline", "no worker is overdue",
		peerQueries(model.EventSubscriptionOverdue),
	},
	{
		model.EventStoreFilling, model.EventStoreFillingEnded, "",
		"The store of coordsvc is filling up. When it is full, no work moves.", "",
		"the store of coordsvc has room again", serviceQueries(storeFillingAlarm),
	},
	{
		model.EventBusUnavailable, model.EventBusUnavailableEnded, "",
		"The message bus is unavailable, so coordsvc notices no crashes of the workers that use it.", "",
		"coordsvc hears the workers on the message bus again", serviceQueries(raisedBusAlarm),
	},
	{
		model.EventDetectionSuspended, model.EventDetectionSuspendedEnded, "",
		"Crash detection has been suspended for over a minute, so workers may be down without an alarm.", "",
		"coordsvc notices crashes again", serviceQueries(raisedSuspensionAlarm),
	},
	{
		model.EventWebhookBroken, model.EventWebhookBrokenEnded, "",
		"A webhook is broken, so the people behind it get no alarms.", "",
		"no alarm is held up by a broken webhook", brokenWebhookQueries(),
	},
}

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

// IsAboutService reports whether the alarm is about coordsvc itself. Such an alarm has no group, unless it is about a
// team's webhook.
func (a *Alarm) IsAboutService() bool { return a.Noun == "" }

// IsAboutWorkers reports whether the alarm counts and names workers.
func (a *Alarm) IsAboutWorkers() bool { return a.Noun == worker }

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
