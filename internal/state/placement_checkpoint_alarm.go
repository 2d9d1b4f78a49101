package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// CheckpointAlarm says that a subscription's checkpoint has gone back, or is not stored. The table of its transitions
// is in rules/placement/checkpoint_alarm.go.
type CheckpointAlarm struct {
	InIncident

	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	// Kind is the type of event that raises it.
	Kind  model.EventType `json:"kind"`
	Since time.Time       `json:"since"`
	// Reason and Token describe the rejected save: why it was rejected, and its fencing token.
	Reason string `json:"reason,omitempty"`
	Token  uint64 `json:"token,omitempty"`
	Raised bool   `json:"raised,omitempty"`
	// End is the reason to report when a raised alarm ends at its Due time.
	End string `json:"end,omitempty"`
	// Due is when the alarm is raised or ends, or zero.
	Due time.Time `json:"due,omitzero"`
}

// Name returns the key of the record in its table.
func (a *CheckpointAlarm) Name() string { return Name(a.Group, a.Subscription, string(a.Kind)) }

// CheckpointAlarms is the table of alarms about checkpoints, keyed by group, subscription and kind.
type CheckpointAlarms struct {
	Table[*CheckpointAlarm]

	byDue, bySince table.Index
}

func newCheckpointAlarms() CheckpointAlarms {
	t := CheckpointAlarms{Table: newTable[CheckpointAlarm](extensionPrefix+"checkpoint-alarm", timesMove)}
	t.byDue = addIndex(&t.Table, func(a *CheckpointAlarm, keys *table.Keys) {
		if !a.Due.IsZero() {
			keys.Add(timeKey(a.Due))
		}
	})
	t.bySince = addIndex(&t.Table, func(a *CheckpointAlarm, keys *table.Keys) {
		if a.Raised {
			keys.Add(a.Group, string(a.Kind), timeKey(a.Since))
		}
	})
	return t
}

// Of returns a subscription's alarm of one kind, or nil. name is the key of the subscription's placement.
func (t *CheckpointAlarms) Of(name string, kind model.EventType) *CheckpointAlarm {
	if t.Len() == 0 { // fast path, because every save calls this
		return nil
	}
	return t.Get(Name(name, string(kind)))
}

// RaisedIn lists a group's raised alarms of one kind, the oldest first.
func (t *CheckpointAlarms) RaisedIn(group string, kind model.EventType) List[*CheckpointAlarm] {
	return listOf(t.Span(t.bySince, group, string(kind)), t.ReadSortKey)
}

// Due yields the alarms whose Due time has passed.
func (t *CheckpointAlarms) Due(now time.Time) iter.Seq[*CheckpointAlarm] {
	return due(&t.Table, t.byDue, now)
}

// PutCheckpointAlarm writes an alarm's record; nil removes it.
func (d *Draft) PutCheckpointAlarm(name string, a *CheckpointAlarm) {
	put(d, &d.CheckpointAlarms.Table, name, a)
}

// EndCheckpointAlarm schedules the end of a subscription's alarm. The rules emit the event later, so that many ends can
// share one.
func (d *Draft) EndCheckpointAlarm(name string, kind model.EventType, reason string) {
	switch a := d.CheckpointAlarms.Of(name, kind); {
	case a == nil:
	case a.Raised:
		ending := *a
		ending.End = reason
		ending.Due = d.Now.UTC()
		d.PutCheckpointAlarm(a.Name(), &ending)
	default:
		d.PutCheckpointAlarm(a.Name(), nil)
	}
}

func (d *Draft) enqueueAlarmedCheckpoints() {
	for _, a := range d.CheckpointAlarms.All() {
		d.EnqueuePlacement(Name(a.Group, a.Subscription))
	}
}
