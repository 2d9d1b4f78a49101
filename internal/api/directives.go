package api

import (
	"context"
	"net/url"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/wire"
)

// CreateDirective implements apigen.StrictServerInterface.
func (h *handlers) CreateDirective(
	ctx context.Context, request apigen.CreateDirectiveRequestObject,
) (apigen.CreateDirectiveResponseObject, error) {
	key, err := peerKey(request.InstanceID, request.Params.Group)
	if err != nil {
		return nil, err
	}
	if !request.Body.Type.Valid() {
		return nil, invalid("/type", "must be drain")
	}
	made, created, err := h.service.RequestDrain(ctx, key, wire.Value(request.Body.Reason))
	if err != nil {
		return nil, err
	}
	if !created {
		return apigen.CreateDirective200JSONResponse(directive(made)), nil
	}
	return apigen.CreateDirective201JSONResponse{
		Body:    directive(made),
		Headers: apigen.CreateDirective201ResponseHeaders{Location: h.directiveLocation(key, made.Type)},
	}, nil
}

// directiveLocation is where a directive can be read.
func (a *API) directiveLocation(k model.PeerKey, directiveType string) string {
	at := a.location("/v1/peers", k.InstanceID) + "/directives/" + url.PathEscape(directiveType)
	if k.Group != model.DefaultGroup {
		at += "?group=" + url.QueryEscape(k.Group)
	}
	return at
}

// GetDirective implements apigen.StrictServerInterface.
func (h *handlers) GetDirective(
	_ context.Context, request apigen.GetDirectiveRequestObject,
) (apigen.GetDirectiveResponseObject, error) {
	key, err := peerKey(request.InstanceID, request.Params.Group)
	if err != nil {
		return nil, err
	}
	p, err := h.service.Peer(key)
	if err != nil {
		return nil, err
	}
	for i := range p.Directives {
		if p.Directives[i].Type == request.Type {
			return apigen.GetDirective200JSONResponse(directive(p.Directives[i])), nil
		}
	}
	return nil, model.NotFound("directive", request.InstanceID+"/"+request.Type)
}

// WithdrawDirective implements apigen.StrictServerInterface.
func (h *handlers) WithdrawDirective(
	ctx context.Context, request apigen.WithdrawDirectiveRequestObject,
) (apigen.WithdrawDirectiveResponseObject, error) {
	key, err := peerKey(request.InstanceID, request.Params.Group)
	if err != nil {
		return nil, err
	}
	if request.Type != string(model.DirectiveDrain) {
		return nil, model.NotFound("directive", request.InstanceID+"/"+request.Type)
	}
	if err := h.service.WithdrawDrain(ctx, key); err != nil {
		return nil, err
	}
	return apigen.WithdrawDirective204Response{}, nil
}

func directive(d coordinator.Directive) apigen.Directive {
	return apigen.Directive{
		Type: d.Type, Reason: textOrNull(d.Reason), RequestedAt: orNull(d.RequestedAt), ExpiresAt: orNull(d.ExpiresAt),
	}
}
