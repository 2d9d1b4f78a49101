package state

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Stall records that a peer has a backlog on a subscription, but the position that it reports has stopped advancing.
// It also records a handler that has stopped reporting, and work that fails or is too far behind. It only reports to
// the subscription's Outage, which has the alarm.
type Stall struct {
	Group        string `json:"group"`
	InstanceID   string `json:"instance_id"`
	Subscription string `json:"subscription"`
	Position     int64  `json:"position"`
	// Since is when the work was last done. NoticedAt is when it became a stall, and BehindSeconds is its lag then.
	Since         time.Time `json:"since"`
	NoticedAt     time.Time `json:"noticed_at,omitzero"`
	BehindSeconds float64   `json:"behind_seconds,omitempty"`
	// Reports is the handler's last count of reports if it has stopped reporting, and otherwise 0.
	Reports int64 `json:"reports,omitempty"`
	// RunEnded is true if the run in which the stall began has ended. The stall then stays until the next run makes
	// progress.
	RunEnded bool `json:"run_ended,omitempty"`
	// Postponed is true if the stall is a failed step whose next attempt is far in the future. The next owner inherits
	// that schedule, so such a stall always has RunEnded.
	Postponed bool `json:"postponed,omitempty"`
	// Reason is set if the stall belongs to the subscription, and not to the peer, which is then only an example.
	// Messages has the counts that made it StallFailing.
	Reason   StallReason         `json:"reason,omitempty"`
	Messages model.MessageCounts `json:"messages,omitzero"`
	// These fields of store format 9 are set only during a load.
	FormerIncident string `json:"incident,omitempty"`
	FormerRaisedIn uint64 `json:"raised_in,omitempty"`
}

// StallReason says why a subscription's work is not getting done, although it has workers.
type StallReason string

// The reasons.
const (
	StallFailing StallReason = "failing"
	StallBehind  StallReason = "behind"
)

// Name returns the key of the record in its table.
func (s *Stall) Name() string { return Name(s.Group, s.InstanceID, s.Subscription) }

// Stalls is the table of current stalls, keyed by group, instance id and subscription.
type Stalls struct {
	Table[*Stall]

	counts                   table.Tally
	byAge, lingering, ofWork table.Index
}

func newStalls() Stalls {
	t := Stalls{Table: newTable[Stall](extensionPrefix+"stall", timesMove)}
	t.counts = addTally(&t.Table, func(s *Stall, keys *table.Keys) {
		keys.Count(1, s.Group, s.Subscription)
	})
	afterWrite(&t.Table, func(s *State, _ string, old, stall *Stall) {
		s.indexRows(cmp.Or(stall, old).Group, cmp.Or(stall, old).Subscription)
	})
	t.byAge = addIndex(&t.Table, func(s *Stall, keys *table.Keys) {
		keys.Add(s.Group, s.Subscription, timeKey(s.Since))
	})
	t.lingering = addIndex(&t.Table, func(s *Stall, keys *table.Keys) {
		if s.RunEnded {
			keys.Add(s.Group, s.Subscription, "")
		}
	})
	t.ofWork = addIndex(&t.Table, func(s *Stall, keys *table.Keys) {
		if s.Reason != "" {
			keys.Add(s.Group, s.Subscription, "")
		}
	})
	return t
}

// Oldest returns the first of a subscription's stalls, or nil.
func (t *Stalls) Oldest(group, sub string) *Stall {
	if t.Len() == 0 {
		return nil
	}
	key, found := t.Span(t.byAge, group, sub).First("")
	if !found {
		return nil
	}
	_, s := t.ReadSortKey(key)
	return s
}

// OfWork returns a subscription's stall that has a Reason, or nil.
func (t *Stalls) OfWork(group, sub string) *Stall { return firstRecord(&t.Table, t.ofWork, group, sub) }

// OfWorkIn returns the stalls with a Reason in a group, or in all groups for "".
func (t *Stalls) OfWorkIn(group string) (all []*Stall) {
	if t.Len() == 0 {
		return nil
	}
	for key := range t.Span(t.ofWork).InGroup(group).From("") {
		all = append(all, t.OfWork(GroupOf(key), Parts(key)[1]))
	}
	return all
}

// FromEndedRun returns a subscription's stall whose run has ended, or nil.
func (t *Stalls) FromEndedRun(group, sub string) *Stall {
	return firstRecord(&t.Table, t.lingering, group, sub)
}

// OnPeer returns the stall of a subscription that a peer runs, or nil. It may be from an earlier run, or belong
// to the subscription.
func (t *Stalls) OnPeer(group, id, sub string) *Stall {
	if t.Len() == 0 {
		return nil
	}
	return cmp.Or(t.Get(Name(group, id, sub)), t.FromEndedRun(group, sub), t.OfWork(group, sub))
}

// Any reports whether a subscription is stalled on any peer.
func (t *Stalls) Any(group, sub string) bool {
	return t.Len() > 0 && t.Counter(t.counts, group, sub) > 0
}

// CountIn counts the stalled subscriptions of a group ("" for all). Several peers may stall on one.
func (t *Stalls) CountIn(group string) int {
	if t.Len() == 0 { // fast path, because every heartbeat with progress calls this
		return 0
	}
	return t.CountedKeys(t.counts).InGroup(group).Count()
}

// PutStall writes a stall's record; nil removes it.
func (d *Draft) PutStall(name string, s *Stall) {
	put(d, &d.Stalls.Table, name, s)
	d.EnqueueOutage(Name(GroupOf(name), LastPart(name)))
}
