package takeover

import (
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// IgnoresAssignments reports whether a peer ignores assignments, because it is a placed worker in a group where the
// service places work.
func IgnoresAssignments(s *state.State, k model.PeerKey) bool {
	return s.Peers.Get(state.PeerName(k)).Placed() && !s.Workloads.Of(k.Group).WatchOnly
}

// Assign creates an assignment, which asks one peer to serve some subscriptions.
func (r Rules) Assign(d *state.Draft, a *model.Assignment) (*state.Assignment, error) {
	if d.Assignments.CountFor(a.Group, a.TargetInstanceID) >= r.maxOpen() {
		return nil, fmt.Errorf("%w: %s has %d open assignments", model.ErrLimit, a.TargetInstanceID,
			r.maxOpen())
	}
	return r.assign(d, d.ID("asg"), a), nil
}

func (r Rules) assign(d *state.Draft, id string, a *model.Assignment) *state.Assignment {
	made := &state.Assignment{
		ID: id, Group: a.Group, Target: a.TargetInstanceID, Subscriptions: a.Subscriptions, Source: a.SourceInstanceID,
		AssignedAt: a.AssignedAt, Priority: a.Priority, State: model.AssignmentPending,
		ExpiresAt: d.Now.Add(r.AssignmentTTL).UTC(),
	}
	d.PutAssignment(made)
	emitAssignment(d, made, model.EventAssignmentCreated)
	return made
}

// Acknowledge ends an assignment because its target has accepted it. Repeating the call changes nothing.
func Acknowledge(d *state.Draft, id string) (*state.Assignment, error) {
	return endOnRequest(d, id, model.AssignmentAcknowledged, "")
}

// Withdraw lets an assignment expire at once. Repeating the call changes nothing.
func Withdraw(d *state.Draft, id string) (*state.Assignment, error) {
	return endOnRequest(d, id, model.AssignmentExpired, state.AssignmentWithdrawn)
}

func endOnRequest(
	d *state.Draft, id string, how model.AssignmentState, early state.EarlyEnd,
) (*state.Assignment, error) {
	a := d.Assignments.Get(id)
	switch {
	case a == nil:
		return nil, model.NotFound("assignment", id)
	case a.State == how:
		return a, nil
	case !a.Open():
		return nil, model.ErrEnded
	}
	return endAssignment(d, a, how, early), nil
}

// WithdrawUnwanted takes the subscriptions of dismissed and removed orphans out of the open assignments. An assignment
// expires with its last subscription.
func WithdrawUnwanted(d *state.Draft) {
	for name := range d.DirtyAssigned() {
		group, sub := state.SplitName(name)
		if peers.PeerWithOrphan(d, model.SubscriptionKey{Group: group, Subscription: sub}) != nil {
			continue // another worker has left it behind too
		}
		for _, id := range slices.Collect(d.Assignments.Of(group, sub)) {
			if d.Full() {
				d.EnqueueAssigned(group, sub) // continue in the next entry
				return
			}
			withdrawFrom(d, d.Assignments.Get(id), sub)
		}
	}
}

func withdrawFrom(d *state.Draft, a *state.Assignment, sub string) {
	switch {
	case !a.Open():
	case len(a.Subscriptions) == 1:
		endAssignment(d, a, model.AssignmentExpired, state.AssignmentUnneeded)
	default:
		rest := *a
		rest.Subscriptions = slices.DeleteFunc(slices.Clone(a.Subscriptions), func(s string) bool { return s == sub })
		d.PutAssignment(&rest)
		d.EnqueuePeer(state.Name(a.Group, a.Target), nil) // the target may serve all that is left
	}
}

// MarkDelivered marks assignments as delivered after a heartbeat reply has included them. It returns the ids that did
// not fit into the current ledger entry.
func MarkDelivered(d *state.Draft, ids []string) (rest []string) {
	for i, id := range ids {
		if d.Full() {
			return ids[i:]
		}
		if a := d.Assignments.Get(id); a != nil && a.State == model.AssignmentPending {
			next := *a
			next.State = model.AssignmentDelivered
			next.DeliveredAt = d.Now.UTC()
			d.PutAssignment(&next)
			emitAssignment(d, &next, model.EventAssignmentDelivered)
		}
	}
	return nil
}

func endAssignment(
	d *state.Draft, a *state.Assignment, how model.AssignmentState, early state.EarlyEnd,
) *state.Assignment {
	ended := *a
	ended.State, ended.EarlyEnd = how, early
	ended.EndedAt = d.Now.UTC()
	d.PutAssignment(&ended)
	event := model.EventAssignmentAcknowledged
	if how == model.AssignmentExpired {
		event = model.EventAssignmentExpired
	}
	emitAssignment(d, &ended, event)
	return &ended
}

func emitAssignment(d *state.Draft, a *state.Assignment, t model.EventType) {
	priority := a.Priority
	d.Emit(t, model.EventData{
		Group: a.Group, InstanceID: a.Target, AssignmentID: a.ID, Subscriptions: a.Subscriptions,
		SourceInstanceID: a.Source, Priority: &priority,
	})
}

// CompleteAssignments ends each of a healthy peer's assignments once the peer serves all the assigned subscriptions.
func CompleteAssignments(d *state.Draft, p *state.Peer) {
	if p.Status != model.StatusHealthy {
		return
	}
	for _, id := range slices.Collect(d.Assignments.For(p.Group, p.ID)) {
		if d.Full() {
			d.EnqueuePeer(p.Name(), nil) // continue in the next entry
			return
		}
		a := d.Assignments.Get(id)
		if !slices.ContainsFunc(a.Subscriptions, func(s string) bool { return !slices.Contains(p.Serves, s) }) {
			endAssignment(d, a, model.AssignmentCovered, "")
		}
	}
}

// ExpirePlanned ends the assignments that plans gave to a departed peer, so that another peer can be chosen. Manual
// assignments stay, because the operator may be waiting for a restart. p is nil if the peer was removed.
func ExpirePlanned(d *state.Draft, name string, p *state.Peer) {
	if p != nil && !p.Gone() {
		return
	}
	group, target := state.SplitName(name)
	for _, id := range slices.Collect(d.Assignments.For(group, target)) {
		if d.Full() {
			d.EnqueuePeer(name, nil) // continue in the next entry
			return
		}
		if a := d.Assignments.Get(id); a.Source == model.PlanSource {
			endAssignment(d, a, model.AssignmentExpired, state.AssignmentAbandoned)
		}
	}
}

// ExpireAssignments ends the assignments that their targets have not accepted in time.
func ExpireAssignments(d *state.Draft) {
	for a := range state.WhileRoom(d, d.Assignments.Expired(d.Now)) {
		endAssignment(d, a, model.AssignmentExpired, "")
	}
}
