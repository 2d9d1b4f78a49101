package rules

import (
	"fmt"
	"maps"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Ask asks a peer to do something. created is false when it is asked already.
func (r *Rules) Ask(
	d *state.Draft, k model.DirectiveKey, reason string,
) (ask *state.Directive, created bool, err error) {
	p := r.peer(d, state.Name(k.Group, k.InstanceID))
	switch {
	case p == nil:
		return nil, false, model.ErrNotFound
	case p.Drain != nil:
		return nil, false, fmt.Errorf("%w: it announced its shutdown and is %s", model.ErrLeaving, p.Status)
	}
	ask = &state.Directive{
		Group: k.Group, ID: k.InstanceID, Type: k.Type, RequestedAt: d.Now.UTC(),
		ExpiresAt: d.Now.Add(r.DirectiveTTL).UTC(), Reason: reason, Incarnation: p.Incarnation,
	}
	if asked := d.Directives.Get(ask.Name()); asked != nil && d.Now.Before(asked.ExpiresAt) {
		return asked, false, nil
	}
	d.PutDirective(ask)
	emitDirective(d, ask, model.EventPeerDrainRequested, reason)
	return ask, true, nil
}

// Withdraw takes back what a peer was asked.
func (*Rules) Withdraw(d *state.Draft, k model.DirectiveKey) error {
	ask := d.Directives.Get(state.Name(k.Group, k.InstanceID, string(k.Type)))
	if ask == nil || !d.Now.Before(ask.ExpiresAt) {
		return model.ErrNotFound
	}
	endDirective(d, ask, model.DirectiveWithdrawn)
	return nil
}

// endDirective tells how it ended. Of one that was followed peer.draining tells, of one whose process is gone
// its next start.
func endDirective(d *state.Draft, ask *state.Directive, how model.DirectiveState) {
	d.EndDirective(ask.Name())
	if how != model.DirectiveAnswered {
		emitDirective(d, ask, model.EventPeerDrainRequestEnded, string(how))
	}
}

func emitDirective(d *state.Draft, ask *state.Directive, t model.EventType, reason string) {
	data := model.EventData{Group: ask.Group, InstanceID: ask.ID, Incarnation: ask.Incarnation, Reason: reason}
	if p := d.Peers.Get(state.Name(ask.Group, ask.ID)); p != nil {
		data.Status = p.Status
	}
	d.Emit(t, data)
}

// answer ends what a peer was asked that leaves, or runs as another process; p is nil where nobody knows it any more.
func (*Rules) answer(d *state.Draft, name string, p *state.Peer) {
	for _, ask := range maps.Collect(d.Directives.All(state.Parts(name)...)) { // ending one moves the others
		if p == nil || p.Drain != nil || ask.Incarnation != "" && p.Incarnation != ask.Incarnation {
			endDirective(d, ask, model.DirectiveAnswered)
		}
	}
}

func (*Rules) expireDirectives(d *state.Draft) {
	for ask := range state.WhileRoom(d, d.Directives.Expired(d.Now)) {
		endDirective(d, ask, model.DirectiveExpired)
	}
}
