package state

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Outage exists while a subscription has an alarm because its work is not getting done, for a while afterwards, and
// while its stops add up. It alone says whether that alarm is open. The subscription AnyWork stands for the whole
// group. Its transitions are in rules/outages/doc.go.
type Outage struct {
	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	// Worker is the instance id of the worker that had the work last, or "".
	Worker string `json:"worker,omitempty"`

	// These structs are embedded, so that the stored JSON object is flat.
	OutageAlarm
	Stops
	Measurement
}

// Measurement says how much of a subscription's downtime the totals of its group have.
type Measurement struct {
	// CountedTo is the time before which they have all of it. IsDown is true if a stop has lasted since then.
	CountedTo time.Time `json:"counted_to,omitzero"`
	IsDown    bool      `json:"is_down,omitempty"`
	// CountsFor is the incident that the newest stop belongs to.
	CountsFor string `json:"counts_for,omitempty"`
	// FormerCounted is from store format 9, and is set only during a load.
	FormerCounted time.Duration `json:"counted_ns,omitempty"`
}

// OutageAlarm is the alarm of an outage. It is zero unless that is open.
type OutageAlarm struct {
	InIncident

	Cause OutageCause `json:"cause,omitempty"`
	// Since is when the trouble began, and RaisedAt when it raised the alarm.
	Since    time.Time `json:"since,omitzero"`
	RaisedAt time.Time `json:"raised_at,omitzero"`
	// Event is the type of the event that has raised it, and InstanceID is the worker in that event, or "". They don't
	// change, because receivers pair the beginning and the end of an alarm by them.
	Event      model.EventType `json:"event,omitempty"`
	InstanceID string          `json:"instance_id,omitempty"`
}

// Stops adds up the short times in which a subscription was known to have no worker, to decide when it needs a person.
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
	// Stalled means that the work has a worker, but hangs, fails or is too far behind. Its Stall says which.
	Stalled OutageCause = "stalled"
)

// Name returns the key of the record in its table.
func (o *Outage) Name() string { return Name(o.Group, o.Subscription) }

// Raised reports whether the alarm is open. The receiver may be nil.
func (o *Outage) Raised() bool { return o != nil && o.Cause != "" }

// LacksWorker reports whether the alarm is open, and says that the work has no steady worker. The receiver may be nil.
func (o *Outage) LacksWorker() bool { return o.Raised() && o.Event.IsOfOutage() }

// Outages is the table of outages, keyed by group and subscription.
type Outages struct {
	Table[*Outage]

	byInstanceID table.Index
}

func newOutages() Outages {
	t := Outages{Table: newTable[Outage](extensionPrefix+"outage", timesMove)}
	t.byInstanceID = addIndex(&t.Table, func(o *Outage, keys *table.Keys) {
		if o.Event == model.EventSubscriptionOrphaned {
			keys.Add(o.Group, o.InstanceID)
		}
	})
	afterWrite(&t.Table, func(s *State, name string, old, o *Outage) {
		if old.LacksWorker() != o.LacksWorker() {
			s.indexAlarmOfPlacement(name)
			s.indexRows(cmp.Or(o, old).Group, cmp.Or(o, old).Subscription)
		}
	})
	return t
}

// indexAlarmOfPlacement copies into a placement whether its outage has an alarm, because a table's indexes can read
// only its own records.
func (s *State) indexAlarmOfPlacement(name string) {
	if x := s.Placements.Get(name); x != nil && x.alarmed != s.Outages.Get(name).LacksWorker() {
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

// OrphanedBy lists the outages whose subscription.orphaned names a worker, sorted by subscription.
func (t *Outages) OrphanedBy(group, id string) List[*Outage] {
	return listOf(t.Span(t.byInstanceID, group, id), t.ReadName)
}

// PutOutage writes an outage's record; nil removes it.
func (d *Draft) PutOutage(name string, o *Outage) { put(d, &d.Outages.Table, name, o) }
