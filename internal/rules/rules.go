package rules

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Rules are those of one service, by its settings.
type Rules struct {
	model.Config

	// AssignmentTTL and DirectiveTTL are how long an assignment and a directive wait for their peer.
	AssignmentTTL, DirectiveTTL time.Duration
	Sending                     Sending
	// MaxSubscriptions is how many one peer may serve.
	MaxSubscriptions int
	// MaxDrain is the longest drain; 0 stands for the default.
	MaxDrain time.Duration
}

func (r *Rules) settings(group string) *model.GroupSettings {
	if s, ok := r.Groups[group]; ok {
		return &s
	}
	return &r.Default
}

// Timeout is the silence after which a peer of the group is stale.
func (r *Rules) Timeout(group string) time.Duration { return r.settings(group).HeartbeatTimeout }

// Shared reports whether several peers of the group serve a subscription on purpose.
func (r *Rules) Shared(group string) bool { return r.settings(group).Shared }

// StuckAfter is the time without progress after which a peer of the group is stuck; 0: nobody is called that.
func (r *Rules) StuckAfter(group string) time.Duration { return r.settings(group).StuckAfter }

// DisconnectTimeout is how long a peer of the group has to come back after its held heartbeat broke; 0 for off.
func (r *Rules) DisconnectTimeout(group string) time.Duration {
	return r.settings(group).DisconnectTimeout
}

// Conclude draws the conclusions that are due, until the entry is full.
func (r *Rules) Conclude(d *state.Draft) {
	r.shortenEndlessDrains(d)
	r.expireDrains(d)
	for _, step := range []func(*state.Draft){
		r.reconcilePeers, r.reconcileOrphans, r.reconcileClaims, r.expireClaims, r.Place, r.openDrops,
		r.expireAssignments, r.expireDirectives,
		r.announceConflicts, r.endMassStaleness, r.openHeld, r.endFlapping, r.assignPlanned,
		r.forget, r.forgetPlans, r.endSilences, r.forgetWebhooks,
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
			r.completeAssignments(d, p)
		}
		r.expirePlanned(d, m.Name, p)
		forgetWithheld(d, m.Name)
		r.answer(d, m.Name, p)
		r.endLeftStalls(d, m.Name, p)
		r.updateConflicts(d, state.Parts(m.Name)[0], m.Served)
		if d.Full() {
			return
		}
	}
}

// emitStatus emits an event about a peer itself, as it is from now on.
func emitStatus(d *state.Draft, t model.EventType, p *state.Peer, from model.Status) {
	data := model.EventData{
		Group: p.Group, InstanceID: p.ID, Status: p.Status, PreviousStatus: from, Incarnation: p.Incarnation,
		Subscriptions: p.Serves, LastSeen: optional(p.LastSeen),
	}
	if n := p.Drain; n != nil {
		inFlight := n.InFlightCount
		data.Intent, data.Deadline, data.InFlightCount, data.Metadata = n.Intent, optional(n.Deadline), &inFlight,
			n.Metadata
	}
	d.Emit(t, data)
}

// optional drops the zero time.
func optional(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}
