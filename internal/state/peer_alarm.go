package state

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// PeerAlarm is an alarm about one peer, which is stuck or overdue, or has left orphans. The record also exists while
// the alarm is only scheduled.
type PeerAlarm struct {
	Group      string `json:"group"`
	InstanceID string `json:"instance_id"`
	// Kind is the type of event that raises it.
	Kind model.EventType `json:"kind"`
	// Since is when the trouble began. It is zero until the alarm is raised.
	Since time.Time `json:"since,omitzero"`
	// Subscriptions are sorted. A stuck or overdue peer may have none.
	Subscriptions []string `json:"subscriptions,omitempty"`
	// Unnamed is true if the alarm includes a problem that belongs to no subscription: a version's crash loop, or the
	// crash of a group's last worker while it was idle.
	Unnamed bool `json:"unnamed,omitempty"`
	// Due is when the alarm must be evaluated again even if nothing else changes, or zero.
	Due time.Time `json:"due,omitzero"`
}

// Name returns the key of the record in its table.
func (a *PeerAlarm) Name() string { return Name(a.Group, a.InstanceID, string(a.Kind)) }

// Raised reports whether the alarm has been raised. The receiver may be nil.
func (a *PeerAlarm) Raised() bool { return a != nil && !a.Since.IsZero() }

// Covers reports whether the alarm is raised and includes the subscription. An empty name tests the Unnamed flag.
func (a *PeerAlarm) Covers(sub string) bool {
	if !a.Raised() {
		return false
	}
	if sub == "" {
		return a.Unnamed
	}
	_, found := slices.BinarySearch(a.Subscriptions, sub)
	return found
}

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
		switch {
		case !a.Raised():
		case a.Kind == model.EventSubscriptionOrphaned:
			if len(a.Subscriptions) > 0 {
				keys.Count(len(a.Subscriptions), a.Group, string(a.Kind))
			}
			if a.Unnamed {
				keys.Count(1, a.Group, string(a.Kind), AnyWork)
			}
			for _, sub := range a.Subscriptions {
				keys.Count(1, a.Group, string(a.Kind), sub)
			}
		default:
			keys.Count(1, a.Group, string(a.Kind))
		}
	})
	afterWrite(&t.Table, func(s *State, _ string, old, a *PeerAlarm) {
		s.indexRows(cmp.Or(a, old).Group, difference(old.orphans(), a.orphans())...)
	})
	return t
}

// Of returns a peer's alarm of one kind, or nil.
func (t *PeerAlarms) Of(group, id string, kind model.EventType) *PeerAlarm {
	return t.Get(Name(group, id, string(kind)))
}

// CountIn counts a group's alarms of one kind: subscriptions for subscription.orphaned, and peers for the other kinds.
// A version's crash loop is counted only if there are no orphans, because they may be the same problem.
func (t *PeerAlarms) CountIn(group string, kind model.EventType) int {
	return cmp.Or(t.Counter(t.counts, group, string(kind)), t.Counter(t.counts, group, string(kind), AnyWork))
}

// orphans returns the subscriptions of a raised subscription.orphaned.
func (a *PeerAlarm) orphans() []string {
	if !a.Raised() || a.Kind != model.EventSubscriptionOrphaned {
		return nil
	}
	return a.Subscriptions
}

// IsOrphaned reports whether a subscription has the alarm subscription.orphaned.
func (t *PeerAlarms) IsOrphaned(group, sub string) bool {
	return t.Len() > 0 && t.Counter(t.counts, group, string(model.EventSubscriptionOrphaned), sub) > 0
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
