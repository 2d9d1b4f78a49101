package state

import (
	"cmp"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Assignment asks one peer to serve some subscriptions.
type Assignment struct {
	ID            string                `json:"id"`
	Group         string                `json:"group"`
	Target        string                `json:"target"`
	Subscriptions []string              `json:"subscriptions"`
	Source        string                `json:"source,omitempty"`
	AssignedAt    time.Time             `json:"assigned_at"`
	Priority      int64                 `json:"priority"`
	State         model.AssignmentState `json:"state"`
	ExpiresAt     time.Time             `json:"expires_at"`
	DeliveredAt   time.Time             `json:"delivered_at,omitzero"`
	EndedAt       time.Time             `json:"ended_at,omitzero"`
	EarlyEnd      EarlyEnd              `json:"early_end,omitempty"`
}

// EarlyEnd says why an assignment has expired before its time.
type EarlyEnd string

// The early ends.
const (
	AssignmentWithdrawn EarlyEnd = "withdrawn"
	// AssignmentUnneeded means that its last orphan was dismissed or removed.
	AssignmentUnneeded EarlyEnd = "unneeded"
	// AssignmentAbandoned means that a plan made it, and its target has left.
	AssignmentAbandoned EarlyEnd = "abandoned"
)

// Word returns the assignment's state, or why it has ended early.
func (a *Assignment) Word() string { return cmp.Or(string(a.EarlyEnd), string(a.State)) }

// Open reports whether the target peer may still accept the assignment.
func (a *Assignment) Open() bool {
	return a.State == model.AssignmentPending || a.State == model.AssignmentDelivered
}

// plannedSubscriptions returns the assignment's subscriptions if it is open and a plan created it. Otherwise it returns
// nil.
func (a *Assignment) plannedSubscriptions() []string {
	if a == nil || !a.Open() || a.Source != model.PlanSource {
		return nil
	}
	return a.Subscriptions
}

// Assignments is the table of open and recently ended assignments, keyed by id.
type Assignments struct {
	Table[*Assignment]

	byTarget, byDeadline, byEnd, byScope, bySubscription table.Index
	endedCounts, plannedCounts                           table.Tally
}

func newAssignments() Assignments {
	t := Assignments{Table: newTable[Assignment]("assignment", timesMove)}
	t.byTarget = addIndex(&t.Table, func(a *Assignment, keys *table.Keys) {
		if a.Open() {
			keys.Add(a.Group, a.Target)
		}
	})
	t.byDeadline = addIndex(&t.Table, func(a *Assignment, keys *table.Keys) {
		if a.Open() {
			keys.Add(timeKey(a.ExpiresAt))
		}
	})
	t.byEnd = addIndex(&t.Table, func(a *Assignment, keys *table.Keys) {
		if !a.Open() {
			keys.Add(timeKey(a.EndedAt))
		}
	})
	t.byScope = addIndex(&t.Table, func(a *Assignment, keys *table.Keys) {
		for _, scope := range scopes(a.Group, a.Target) {
			keys.Add(string(scope), string(a.State), SortKey(a.ID))
		}
	})
	t.bySubscription = addIndex(&t.Table, func(a *Assignment, keys *table.Keys) {
		if a.Open() || a.State == model.AssignmentAcknowledged {
			for _, sub := range a.Subscriptions {
				keys.Add(a.Group, sub)
			}
		}
	})
	t.endedCounts = addTally(&t.Table, func(a *Assignment, keys *table.Keys) {
		if !a.Open() {
			keys.Count(1)
			keys.Count(len(a.Subscriptions), "subscriptions")
		}
	})
	t.plannedCounts = addTally(&t.Table, func(a *Assignment, keys *table.Keys) {
		for _, sub := range a.plannedSubscriptions() {
			keys.Count(1, a.Group, sub)
		}
	})
	afterWrite(&t.Table, (*State).indexAssignment)
	return t
}

// Newest lists the assignments in the given scope and states, newest first. If no state is given, any state matches.
func (t *Assignments) Newest(scope Scope, states ...model.AssignmentState) List[*Assignment] {
	return inStates(t.Span(t.byScope, string(scope)), states, t.ReadSortKey)
}

// Of yields the ids of a subscription's assignments that are open or acknowledged.
func (t *Assignments) Of(group, subscription string) iter.Seq[string] {
	return t.KeysUnder(t.bySubscription, group, subscription)
}

// CountFor counts the open assignments of a peer.
func (t *Assignments) CountFor(group, id string) int { return t.Span(t.byTarget, group, id).Count() }

// EndedSubscriptions counts the subscriptions in all ended assignments.
func (t *Assignments) EndedSubscriptions() int { return t.Counter(t.endedCounts, "subscriptions") }

// Open counts the assignments that their targets may still accept.
func (t *Assignments) Open() int { return t.Len() - t.Ended() }

// Ended counts the assignments that are no longer open.
func (t *Assignments) Ended() int { return t.Counter(t.endedCounts) }

// OldestEnded returns the assignment that ended first, or nil.
func (t *Assignments) OldestEnded() *Assignment { return firstRecord(&t.Table, t.byEnd) }

// ForgetAssignment removes an assignment's record.
func (d *Draft) ForgetAssignment(id string) { put(d, &d.Assignments.Table, id, nil) }

// For yields the ids of a peer's open assignments.
func (t *Assignments) For(group, id string) iter.Seq[string] {
	return t.KeysUnder(t.byTarget, group, id)
}

// Expired yields the open assignments whose deadline has passed.
func (t *Assignments) Expired(now time.Time) iter.Seq[*Assignment] {
	return due(&t.Table, t.byDeadline, now)
}

// PutAssignment writes an assignment's record.
func (d *Draft) PutAssignment(a *Assignment) {
	put(d, &d.Assignments.Table, a.ID, a)
	d.changedReplies = append(d.changedReplies, Name(a.Group, a.Target))
	if a.State == model.AssignmentPending {
		d.assigned = append(d.assigned, a)
	}
}
