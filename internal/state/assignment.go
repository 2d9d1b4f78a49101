package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Assignment addresses subscriptions to one peer.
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
}

// Open reports whether the target may yet take it.
func (a *Assignment) Open() bool {
	return a.State == model.AssignmentPending || a.State == model.AssignmentDelivered
}

// planned lists the subscriptions of an open assignment that a plan made.
func (a *Assignment) planned() []string {
	if a == nil || !a.Open() || a.Source != model.PlanSource {
		return nil
	}
	return a.Subscriptions
}

// Assignments are those that are remembered, by id.
type Assignments struct{ Table[Assignment] }

const (
	byTarget = iota
	assignmentsByDeadline
	assignmentsByEnd
	assignmentsByPlace
	assignmentsBySubscription

	countPlanned = 1
)

func newAssignments() Assignments {
	t := newTable[Assignment]("assignment")
	t.by(func(a *Assignment, list func(key ...string)) { // byTarget
		if a.Open() {
			list(a.Group, a.Target)
		}
	})
	t.by(func(a *Assignment, list func(key ...string)) { // assignmentsByDeadline
		if a.Open() {
			list(dueKey(a.ExpiresAt))
		}
	})
	t.by(func(a *Assignment, list func(key ...string)) { // assignmentsByEnd
		if !a.Open() {
			list(dueKey(a.EndedAt))
		}
	})
	t.by(func(a *Assignment, list func(key ...string)) { // assignmentsByPlace
		for _, scope := range scopes(a.Group, a.Target) {
			list(string(scope), string(a.State), Place(a.ID))
		}
	})
	t.by(func(a *Assignment, list func(key ...string)) { // assignmentsBySubscription
		if a.Open() || a.State == model.AssignmentAcknowledged {
			for _, sub := range a.Subscriptions {
				list(a.Group, sub)
			}
		}
	})
	t.counting(func(a *Assignment, count func(n int, of ...string)) {
		if !a.Open() {
			count(1)
			count(len(a.Subscriptions), "subscriptions")
		}
	})
	t.counting(func(a *Assignment, count func(n int, of ...string)) { // countPlanned
		for _, sub := range a.planned() {
			count(1, a.Group, sub)
		}
	})
	t.joined = (*State).indexAssignment
	return Assignments{t}
}

// Newest lists the assignments of a scope in some states (none for all), newest first.
func (t *Assignments) Newest(scope Scope, states ...model.AssignmentState) List[*Assignment] {
	return inStates(t.span(assignmentsByPlace, string(scope)), states, t.byPlace)
}

// Of are the ids of the open and the acknowledged assignments of a subscription.
func (t *Assignments) Of(group, subscription string) iter.Seq[string] {
	return t.listed(assignmentsBySubscription, group, subscription)
}

// CountFor counts the open assignments of a peer.
func (t *Assignments) CountFor(group, id string) int { return t.span(byTarget, group, id).count() }

// EndedSubscriptions counts the subscriptions of all assignments that are over.
func (t *Assignments) EndedSubscriptions() int { return t.counted(0, "subscriptions") }

// Open counts the assignments that may yet be taken.
func (t *Assignments) Open() int { return t.Len() - t.Ended() }

// Ended counts the assignments that are over.
func (t *Assignments) Ended() int { return t.counted(0) }

// OldestEnded is the assignment that has been over for longest; nil for none.
func (t *Assignments) OldestEnded() *Assignment { return first(&t.Table, assignmentsByEnd) }

// ForgetAssignment removes an assignment's record.
func (d *Draft) ForgetAssignment(id string) { put(d, &d.Assignments.Table, id, nil) }

// For are the ids of the open assignments of a peer.
func (t *Assignments) For(group, id string) iter.Seq[string] { return t.listed(byTarget, group, id) }

// Expired yields the open assignments whose time is up.
func (t *Assignments) Expired(now time.Time) iter.Seq[*Assignment] {
	return due(&t.Table, assignmentsByDeadline, now)
}

// PutAssignment writes an assignment's record.
func (d *Draft) PutAssignment(a *Assignment) {
	put(d, &d.Assignments.Table, a.ID, a)
	d.addressed = append(d.addressed, Name(a.Group, a.Target))
	if a.State == model.AssignmentPending {
		d.assigned = append(d.assigned, a)
	}
}
