package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) MoveSubscription(
	ctx context.Context, r apigen.MoveSubscriptionRequestObject,
) (apigen.MoveSubscriptionResponseObject, error) {
	to := wire.Value(r.Body).To
	if to != nil && *to == "" { // for example from an unset variable in a script
		return nil, model.Invalid("/to", "is empty; leave it out to let the service choose")
	}
	p, err := h.service.Move(ctx, model.SubscriptionKey{Group: r.Group, Subscription: r.Name}, wire.Value(to))
	return apigen.MoveSubscription200JSONResponse(placement(p)), err
}

func (h *handlers) CordonPeer(
	ctx context.Context, r apigen.CordonPeerRequestObject,
) (apigen.CordonPeerResponseObject, error) {
	key, err := peerKey(r.InstanceID, r.Params.Group)
	if err != nil {
		return nil, err
	}
	c, err := h.service.Cordon(ctx, key, wire.Value(wire.Value(r.Body).Reason))
	return apigen.CordonPeer200JSONResponse(*cordon(&c)), err
}

func (h *handlers) UncordonPeer(
	ctx context.Context, r apigen.UncordonPeerRequestObject,
) (apigen.UncordonPeerResponseObject, error) {
	key, err := peerKey(r.InstanceID, r.Params.Group)
	if err != nil {
		return nil, err
	}
	return apigen.UncordonPeer204Response{}, h.service.Uncordon(ctx, key)
}

func cordon(c *query.Cordon) *apigen.Cordon {
	if c == nil {
		return nil
	}
	return &apigen.Cordon{Reason: orNull(c.Reason), Since: responseTime(c.Since), Remaining: c.Remaining}
}
