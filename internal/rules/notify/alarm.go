package notify

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Alarm is a trouble of subscriptions. One type of event raises it, and another ends it.
type Alarm struct {
	Raised, Ended model.EventType
	// Open counts the subscriptions of a group that have the alarm.
	Open func(s *state.State, group string) int
	// lasts reports whether a subscription still has the alarm that e raised. It is false for a later alarm.
	lasts func(s *state.State, e *model.Event, sub string) bool
}

// Alarms returns all kinds of alarms.
func Alarms() []Alarm {
	return []Alarm{{
		Raised: model.EventSubscriptionUnserved, Ended: model.EventSubscriptionServed,
		Open: func(s *state.State, group string) int { return s.Placements.CountIn(group, state.Unserved) },
		lasts: func(s *state.State, e *model.Event, sub string) bool {
			x := s.Placements.Get(state.Name(e.Data.Group, sub))
			return x != nil && x.Unserved && !x.DownSince.After(e.Timestamp)
		},
	}, {
		Raised: model.EventSubscriptionStalled, Ended: model.EventSubscriptionStallEnded,
		Open: func(s *state.State, group string) int { return s.Stalls.CountIn(group) },
		lasts: func(s *state.State, e *model.Event, sub string) bool {
			stall := s.Stalls.Get(state.Name(e.Data.Group, e.Data.InstanceID, sub))
			return stall != nil && !stall.Since.After(e.Timestamp)
		},
	}, {
		Raised: model.EventSubscriptionConflict, Ended: model.EventSubscriptionConflictResolved,
		Open: func(s *state.State, group string) int { return s.Conflicts.CountIn(group) },
		lasts: func(s *state.State, e *model.Event, sub string) bool {
			c := s.Conflicts.Get(state.Name(e.Data.Group, sub))
			return c != nil && c.Announced && !c.Since.After(e.Timestamp)
		},
	}}
}

// AlarmOf returns the alarm that a type of event raises or ends, or nil.
func AlarmOf(t model.EventType) *Alarm {
	for _, a := range Alarms() {
		if t == a.Raised || t == a.Ended {
			return &a
		}
	}
	return nil
}

func raisesAlarm(t model.EventType) bool {
	a := AlarmOf(t)
	return a != nil && t == a.Raised
}

// StillAlarmed returns the subscriptions for which an event has raised an alarm that has not ended.
func StillAlarmed(s *state.State, e *model.Event) []string {
	if !raisesAlarm(e.Type) {
		return nil
	}
	lasts := AlarmOf(e.Type).lasts
	return slices.DeleteFunc(e.Data.About(), func(sub string) bool { return !lasts(s, e, sub) })
}

// IsOutdated reports whether an event has raised alarms that have all ended, or has ended alarms that are all open
// again.
func IsOutdated(s *state.State, e *model.Event, now time.Time) bool {
	a := AlarmOf(e.Type)
	if a == nil {
		return false
	}
	if e.Type == a.Raised {
		return len(StillAlarmed(s, e)) == 0
	}
	raisedNow := model.Event{Type: a.Raised, Timestamp: now, Data: e.Data}
	return len(StillAlarmed(s, &raisedNow)) == len(e.Data.About())
}
