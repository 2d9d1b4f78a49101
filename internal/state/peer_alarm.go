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

	byDue, bySince table.Index
	counts         table.Tally
}

func newPeerAlarms() PeerAlarms {
	t := PeerAlarms{Table: newTable[PeerAlarm](extensionPrefix+"peer-alarm", timesMove)}
	t.byDue = addIndex(&t.Table, func(a *PeerAlarm, keys *table.Keys) {
		if !a.Due.IsZero() {
			keys.Add(timeKey(a.Due))
		}
	})
	t.bySince = addIndex(&t.Table, func(a *PeerAlarm, keys *table.Keys) {
		if a.Raised() {
			keys.Add(a.Group, string(a.Kind), timeKey(a.Since))
		}
	})
	t.counts = addTally(&t.Table, func(a *PeerAlarm, keys *table.Keys) {
		if a.Raised() {
			keys.Count(1, a.Group, string(a.Kind))
		}
	})
	return t
}

// Of returns a peer's alarm of one kind, or nil.
func (t *PeerAlarms) Of(group, id string, kind model.EventType) *PeerAlarm {
	return t.Get(Name(group, id, string(kind)))
}

// CountIn counts a group's peers with an alarm of one kind.
func (t *PeerAlarms) CountIn(group string, kind model.EventType) int {
	return t.Counter(t.counts, group, string(kind))
}

// RaisedIn lists a group's raised alarms of one kind, the oldest first.
func (t *PeerAlarms) RaisedIn(group string, kind model.EventType) List[*PeerAlarm] {
	return listOf(t.Span(t.bySince, group, string(kind)), t.ReadSortKey)
}

// NewestRaised returns a group's n most recently raised alarms of one kind, the newest first.
func (t *PeerAlarms) NewestRaised(group string, kind model.EventType, n int) (newest []*PeerAlarm) {
	for key := range t.Span(t.bySince, group, string(kind)).Descending("\xff") {
		if len(newest) == n {
			break
		}
		_, a := t.ReadSortKey(key)
		newest = append(newest, a)
	}
	return newest
}

// Due yields the alarms whose Due time has passed.
func (t *PeerAlarms) Due(now time.Time) iter.Seq[*PeerAlarm] { return due(&t.Table, t.byDue, now) }

// PutPeerAlarm writes an alarm's record; nil removes it.
func (d *Draft) PutPeerAlarm(name string, a *PeerAlarm) { put(d, &d.PeerAlarms.Table, name, a) }

// enqueueAlarmedPeers queues the peers that have an alarm's record, in one group or in all.
func (d *Draft) enqueueAlarmedPeers(group ...string) {
	for _, a := range d.PeerAlarms.All(group...) {
		d.EnqueuePeer(Name(a.Group, a.InstanceID), nil)
	}
}
