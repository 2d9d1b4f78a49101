package notify

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Alarm is one kind of problem that needs a person's attention. One type of event raises it, and another ends it.
type Alarm struct {
	*model.AlarmSpec

	Raised model.EventType
}

// maxSampled limits the records that are read for one alarm.
const maxSampled = 200

// CountIn counts the subscriptions or workers that have the alarm, in an incident or a group. For an alarm about
// neither, it returns 0 or 1.
func (a *Alarm) CountIn(s *state.State, key state.AlarmKey) int {
	n := s.OpenAlarms.Count(key, a.Raised)
	if n > 0 && a.Raised == model.EventSubscriptionUnderstaffed { // one record counts all missing workers
		return s.Staffings.Of(key.Group).Missing
	}
	return n
}

// Open is CountIn for a whole group.
func (a *Alarm) Open(s *state.State, group string) int {
	return a.CountIn(s, state.AlarmKey{Group: group})
}

// isOfEach reports whether each subscription has the alarm by itself.
func (a *Alarm) isOfEach() bool {
	return a.Noun == model.NounSubscription || a.Noun == model.NounCheckpoint
}

// endsAsWhole reports whether a single event ends the alarm for all subscriptions that earlier events have named.
func (a *Alarm) endsAsWhole() bool {
	return !a.isOfEach() || a.Raised == model.EventSubscriptionOrphaned
}

// since returns when the alarm began that is open now for one of an event's subscriptions.
func (a *Alarm) since(s *state.State, e *model.EventData, sub string) (_ time.Time, open bool) {
	about := sub
	if !a.isOfEach() {
		about = cmp.Or(e.WebhookID, e.InstanceID)
	}
	found := s.OpenAlarms.Of(e.Group, a.Raised, about)
	if found == nil {
		return time.Time{}, false
	}
	return found.Since, a.Raised != model.EventSubscriptionOrphaned || found.Subject == e.InstanceID
}

// DescribeShortage compares a group's workers with its min_workers.
func DescribeShortage(s *state.State, group string) string {
	needed := cmp.Or(s.Workloads.Of(group).MinWorkers, new(0))
	return fmt.Sprintf("min_workers is %d, and the group has %d at work", *needed, s.Staff(group))
}

var alarms = func() (all []Alarm) { //nolint:gochecknoglobals // a constant table, which is read for each event
	specs := model.EventSpecs()
	for i := range specs {
		if spec := &specs[i]; spec.Alarm != nil {
			all = append(all, Alarm{spec.Alarm, spec.Type})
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
