package rules

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Rules has the service's settings. Its methods are the rules that depend on them.
type Rules struct {
	model.Config

	// AssignmentTTL and DirectiveTTL are how long an assignment and a directive stay open if their peer does not react.
	AssignmentTTL, DirectiveTTL time.Duration
	Sending                     DeliverySettings
	// MaxSubscriptions is the most subscriptions that one peer may serve.
	MaxSubscriptions int
	// MaxDrain is the longest drain that a peer may ask for. 0 selects the default.
	MaxDrain time.Duration
	// Memory returns a model.ErrLimit if there is no memory for a new peer or name. It may be nil.
	Memory func() error
}

// CheckMemory returns a model.ErrLimit if there is no memory for a new peer or name.
func (r *Rules) CheckMemory() error {
	if r.Memory == nil {
		return nil
	}
	return r.Memory()
}

func (r *Rules) settings(group string) *model.GroupSettings {
	if s, ok := r.Groups[group]; ok {
		return &s
	}
	return &r.Default
}

// Timeout returns the time without a heartbeat after which a peer of the group is stale.
func (r *Rules) Timeout(group string) time.Duration { return r.settings(group).HeartbeatTimeout }

// Shared reports whether several peers of the group serve a subscription on purpose.
func (r *Rules) Shared(group string) bool { return r.settings(group).Shared }

// StuckAfter returns the time without progress after which a peer of the group is stuck. 0 turns the check off.
func (r *Rules) StuckAfter(group string) time.Duration { return r.settings(group).StuckAfter }

// DisconnectTimeout returns how long a peer of the group has to reconnect after its long-polling heartbeat was cut off.
// 0 turns the check off.
func (r *Rules) DisconnectTimeout(group string) time.Duration {
	return r.settings(group).DisconnectTimeout
}

// Reconcile updates the records that earlier changes marked as dirty, and those whose deadlines have passed. It stops
// when the ledger entry is full, and continues in the next entry.
func (r *Rules) Reconcile(d *state.Draft) {
	forgetRestoredPeers(d)
	r.shortenEndlessDrains(d)
	r.expireDrains(d)
	for _, step := range []func(*state.Draft){
		r.reconcilePeers, reconcileOrphans, reconcileClaims, r.expireClaims, r.Place, forgetRuns, openDrops,
		expireAssignments, expireDirectives,
		announceConflicts, endMassStaleness, openDelayed, endFlapping, r.assignPlanned,
		r.forget, forgetTransient, forgetPlans, forgetRollouts, endSilences, forgetWebhooks,
	} {
		if !d.Full() {
			step(d)
		}
	}
}

// reconcilePeers updates the assignments, directives and conflicts of changed peers.
func (r *Rules) reconcilePeers(d *state.Draft) {
	for m := range d.DirtyPeers() {
		p := d.Peers.Get(m.Name)
		if p != nil {
			completeAssignments(d, p)
		}
		expirePlanned(d, m.Name, p)
		forgetWithheld(d, m.Name)
		endAnsweredDirectives(d, m.Name, p)
		endLeftStalls(d, m.Name, p)
		if p == nil || !p.Gone() || d.Conflicts.Len() > 0 { // a peer that is gone can only end a conflict
			r.updateConflicts(d, state.GroupOf(m.Name), m.Changed)
		}
		if d.Full() {
			return
		}
	}
}

// emitStatus emits the event for a change of a peer's status. p already has the new status.
func emitStatus(d *state.Draft, t model.EventType, p *state.Peer, from model.Status) {
	if p.Transient {
		return
	}
	data := model.EventData{
		Group: p.Group, InstanceID: p.ID, Status: p.Status, PreviousStatus: from, Incarnation: p.Incarnation,
		Subscriptions: p.Serves, LastSeen: optional(p.LastSeen),
	}
	if n := p.Drain; n != nil {
		inFlight := n.InFlightCount
		data.Intent = n.Intent
		data.Deadline = optional(n.Deadline)
		data.InFlightCount = &inFlight
		data.Metadata = n.Metadata
	}
	d.Emit(t, data)
}

// optional returns nil for the zero time, so that JSON omits it.
func optional(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}
