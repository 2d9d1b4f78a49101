package state

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Outage exists while a subscription has an alarm because its work is not getting done, and while its stops add up. It
// alone says whether that alarm is open. The subscription AnyWork stands for the whole group. Its transitions are in
// rules/outages/doc.go.
type Outage struct {
	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	// Worker is the instance id of the worker that had the work last, or "".
	Worker string `json:"worker,omitempty"`

	// These structs are embedded, so that the stored JSON object is flat.
	OutageAlarm
	Stops
}

// OutageAlarm is the alarm of an outage. It is zero unless that is open.
type OutageAlarm struct {
	InIncident

	Cause OutageCause `json:"cause,omitempty"`
	// Since is when the trouble began, and RaisedAt when it raised the alarm.
	Since    time.Time `json:"since,omitzero"`
	RaisedAt time.Time `json:"raised_at,omitzero"`
	// Counted is how much of the downtime since then the group's totals have already. It is negative if the work had
	// stopped earlier.
	Counted time.Duration `json:"counted_ns,omitempty"`
	// Event is subscription.unserved or subscription.orphaned, and InstanceID is the worker in that event, or "". They
	// don't change, because receivers pair the beginning and the end of an alarm by them.
	Event      model.EventType `json:"event,omitempty"`
	InstanceID string          `json:"instance_id,omitempty"`
}

// Stops adds up the short times in which a subscription had no worker.
type Stops struct {
	// Count and Down sum up the stops that have ended. The first of them began at FirstAt.
	Count   int           `json:"stops,omitempty"`
	Down    time.Duration `json:"down_ns,omitempty"`
	FirstAt time.Time     `json:"first_at,omitzero"`
	// ResumedAt is when the last stop ended. StoppedAt is when the current one began, or zero while the work runs.
	ResumedAt time.Time `json:"resumed_at,omitzero"`
	StoppedAt time.Time `json:"stopped_at,omitzero"`
	// InOrder is true if the newest stop was an announced shutdown without a failure.
	InOrder bool `json:"in_order,omitempty"`
}

// DownUntil returns for how long the work has had no worker, including the current stop.
func (s *Stops) DownUntil(now time.Time) time.Duration {
	if s.StoppedAt.IsZero() {
		return s.Down
	}
	return s.Down + now.Sub(s.StoppedAt)
}

// OutageCause is why an outage needs a person.
type OutageCause string

// The causes.
const (
	NoWorker      OutageCause = "no_worker"
	KeepsStopping OutageCause = "keeps_stopping"
	CrashLoop     OutageCause = "crash_loop"
	JobInTrouble  OutageCause = "job"
	// SharedID means that two processes keep taking one instance id from each other.
	SharedID OutageCause = "shared_id"
	// LastWorkerLost means that a group's last worker has crashed while it had no work.
	LastWorkerLost OutageCause = "last_worker"
)

// Words returns what the cause says of a subscription, as in "it is in a crash loop".
func (c OutageCause) Words() string {
	switch c { //nolint:exhaustive // the others have no worker
	case CrashLoop:
		return model.WordCrashLoop
	case KeepsStopping, SharedID:
		return "stopping repeatedly"
	case JobInTrouble:
		return "in trouble"
	}
	return model.WordWithoutWorker
}

// Name returns the key of the record in its table.
func (o *Outage) Name() string { return Name(o.Group, o.Subscription) }

// Raised reports whether the alarm is open. The receiver may be nil.
func (o *Outage) Raised() bool { return o != nil && o.Cause != "" }

// Outages is the table of outages, keyed by group and subscription.
type Outages struct {
	Table[*Outage]

	byAge, byCause, byInstanceID table.Index
}

func newOutages() Outages {
	t := Outages{Table: newTable[Outage](extensionPrefix+"outage", timesMove)}
	t.byAge = addIndex(&t.Table, func(o *Outage, keys *table.Keys) {
		if o.Raised() {
			keys.Add(o.Group, string(o.Event), timeKey(o.Since))
		}
	})
	t.byCause = addIndex(&t.Table, func(o *Outage, keys *table.Keys) {
		if o.Raised() && o.Subscription != AnyWork {
			keys.Add(o.Group, string(o.Event), string(o.Cause), timeKey(o.Since))
		}
	})
	t.byInstanceID = addIndex(&t.Table, func(o *Outage, keys *table.Keys) {
		if o.Event == model.EventSubscriptionOrphaned {
			keys.Add(o.Group, o.InstanceID)
		}
	})
	afterWrite(&t.Table, func(s *State, name string, old, o *Outage) {
		if old.Raised() != o.Raised() {
			s.indexAlarmOfPlacement(name)
			s.indexRows(cmp.Or(o, old).Group, cmp.Or(o, old).Subscription)
		}
	})
	return t
}

// indexAlarmOfPlacement copies into a placement whether its outage has an alarm, because a table's indexes can read
// only its own records.
func (s *State) indexAlarmOfPlacement(name string) {
	if x := s.Placements.Get(name); x != nil && x.alarmed != s.Outages.Get(name).Raised() {
		setRecord(&s.Placements.anyTable, s, name, new(x.WithAlarm(!x.alarmed)))
	}
}

// Of returns a subscription's outage, or nil.
func (t *Outages) Of(group, sub string) *Outage {
	if t.Len() == 0 {
		return nil
	}
	return t.Get(Name(group, sub))
}

// Raised lists a group's outages whose alarm is open under one type of event, the oldest first.
func (t *Outages) Raised(group string, event model.EventType) List[*Outage] {
	return listOf(t.Span(t.byAge, group, string(event)), t.ReadSortKey)
}

// WithCause is like Raised for one cause, and leaves out the outage of the whole group.
func (t *Outages) WithCause(group string, event model.EventType, cause OutageCause) List[*Outage] {
	return listOf(t.Span(t.byCause, group, string(event), string(cause)), t.ReadSortKey)
}

// CountIn counts a group's subscriptions whose alarm is open under one type of event. The outage of the whole group
// counts only if there is no other, because they may be the same problem.
func (t *Outages) CountIn(group string, event model.EventType) int {
	if t.Len() == 0 {
		return 0
	}
	return cmp.Or(t.Span(t.byCause, group, string(event)).Count(), t.Raised(group, event).Len)
}

// OrphanedBy lists the outages whose subscription.orphaned names a worker, sorted by subscription.
func (t *Outages) OrphanedBy(group, id string) List[*Outage] {
	return listOf(t.Span(t.byInstanceID, group, id), t.ReadName)
}

// PutOutage writes an outage's record; nil removes it.
func (d *Draft) PutOutage(name string, o *Outage) { put(d, &d.Outages.Table, name, o) }
