package peers

import (
	"fmt"
	"maps"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// RequestDirective stores an operator's request to a peer, such as to drain. created is false if the same request is
// already open.
func (r Rules) RequestDirective(
	d *state.Draft, k model.DirectiveKey, reason string,
) (ask *state.Directive, created bool, err error) {
	p := r.CurrentPeer(d, state.Name(k.Group, k.InstanceID))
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

// WithdrawDirective cancels an open request to a peer.
func WithdrawDirective(d *state.Draft, k model.DirectiveKey) error {
	ask := d.Directives.Get(state.Name(k.Group, k.InstanceID, string(k.Type)))
	if ask == nil || !d.Now.Before(ask.ExpiresAt) {
		return model.ErrNotFound
	}
	endDirective(d, ask, model.DirectiveWithdrawn)
	return nil
}

// endDirective deletes an operator's request to a peer, and emits an event with the reason. It emits nothing if the
// peer has obeyed or restarted, because other events report that.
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

// EndAnsweredDirectives deletes the drain requests that operators have sent to a peer, once the peer drains, restarts
// or is removed. p is nil if the peer was removed.
func EndAnsweredDirectives(d *state.Draft, name string, p *state.Peer) {
	// The loop deletes records, so it iterates over a copy.
	for _, ask := range maps.Collect(d.Directives.All(state.Parts(name)...)) {
		if p == nil || p.Drain != nil || ask.Incarnation != "" && p.Incarnation != ask.Incarnation {
			endDirective(d, ask, model.DirectiveAnswered)
		}
	}
}

// ExpireDirectives ends the requests that their peers have not obeyed in time.
func ExpireDirectives(d *state.Draft) {
	for ask := range state.WhileRoom(d, d.Directives.Expired(d.Now)) {
		endDirective(d, ask, model.DirectiveExpired)
	}
}
