package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// PeerAlarm is an alarm about one peer, which is stuck or overdue. The record also exists while the alarm is only
// scheduled.
type PeerAlarm struct {
	InIncident

	Group      string `json:"group"`
	InstanceID string `json:"instance_id"`
	// Kind is the type of event that raises it.
	Kind model.EventType `json:"kind"`
	// Since is when the trouble began. It is zero until the alarm is raised.
	Since time.Time `json:"since,omitzero"`
	// Subscriptions are sorted. A stuck or overdue peer may have none.
	Subscriptions []string `json:"subscriptions,omitempty"`
	// FormerUnnamed is from store format 8, which also kept subscription.orphaned here.
	FormerUnnamed bool `json:"unnamed,omitempty"`
	// Due is when the alarm must be evaluated again even if nothing else changes, or zero.
	Due time.Time `json:"due,omitzero"`
}

// Name returns the key of the record in its table.
func (a *PeerAlarm) Name() string { return Name(a.Group, a.InstanceID, string(a.Kind)) }

// Raised reports whether the alarm has been raised. The receiver may be nil.
func (a *PeerAlarm) Raised() bool { return a != nil && !a.Since.IsZero() }

// PeerAlarms is the table of alarms about peers, keyed by group, instance id and kind.
type PeerAlarms struct {
	Table[*PeerAlarm]

	byDue table.Index
}

func newPeerAlarms() PeerAlarms {
	t := PeerAlarms{Table: newTable[PeerAlarm](extensionPrefix+"peer-alarm", timesMove)}
	t.byDue = addIndex(&t.Table, func(a *PeerAlarm, keys *table.Keys) {
		if !a.Due.IsZero() {
			keys.Add(timeKey(a.Due))
		}
	})
	return t
}

// Of returns a peer's alarm of one kind, or nil.
func (t *PeerAlarms) Of(group, id string, kind model.EventType) *PeerAlarm {
	return t.Get(Name(group, id, string(kind)))
}

// Due yields the alarms whose Due time has passed.
func (t *PeerAlarms) Due(now time.Time) iter.Seq[*PeerAlarm] { return due(&t.Table, t.byDue, now) }

// PutPeerAlarm writes an alarm's record; nil removes it.
func (d *Draft) PutPeerAlarm(name string, a *PeerAlarm) {
	d.enqueueStuckWork(d.PeerAlarms.Get(name))
	d.enqueueStuckWork(a)
	put(d, &d.PeerAlarms.Table, name, a)
}

func (d *Draft) enqueueStuckWork(a *PeerAlarm) {
	if a.Raised() && a.Kind == model.EventSubscriptionStuck {
		d.enqueueOutagesOf(a.Group, a.Subscriptions)
	}
}

// enqueueAlarmedPeers queues the peers that have an alarm's record, in one group or in all.
func (d *Draft) enqueueAlarmedPeers(group ...string) {
	for _, a := range d.PeerAlarms.All(group...) {
		d.EnqueuePeer(Name(a.Group, a.InstanceID), nil)
		d.enqueueStuckWork(a)
	}
}
