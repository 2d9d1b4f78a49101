package api

import (
	"context"
	"net/url"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (h *handlers) CreateDirective(
	ctx context.Context, r apigen.CreateDirectiveRequestObject,
) (apigen.CreateDirectiveResponseObject, error) {
	key, err := peerKey(r.InstanceID, r.Params.Group)
	if err != nil {
		return nil, err
	}
	if !r.Body.Type.Valid() {
		return nil, model.Invalid("/type", "must be drain")
	}
	made, created, err := h.service.RequestDrain(ctx, key, wire.Value(r.Body.Reason))
	if err != nil {
		return nil, err
	}
	if !created {
		return apigen.CreateDirective200JSONResponse(directive(made)), nil
	}
	return apigen.CreateDirective201JSONResponse{
		Body:    directive(made),
		Headers: apigen.CreateDirective201ResponseHeaders{Location: h.directiveLocation(key, string(made.Type))},
	}, nil
}

// directiveLocation returns the Location header for a new directive.
func (a *API) directiveLocation(k model.PeerKey, directiveType string) string {
	at := a.location("/v1/peers", k.InstanceID) + "/directives/" + url.PathEscape(directiveType)
	if k.Group != model.DefaultGroup {
		at += "?group=" + url.QueryEscape(k.Group)
	}
	return at
}

func (h *handlers) GetDirective(
	_ context.Context, r apigen.GetDirectiveRequestObject,
) (apigen.GetDirectiveResponseObject, error) {
	key, err := peerKey(r.InstanceID, r.Params.Group)
	if err != nil {
		return nil, err
	}
	p, err := h.reader.Peer(key)
	if err != nil {
		return nil, err
	}
	for i := range p.Directives {
		if string(p.Directives[i].Type) == r.Type {
			return apigen.GetDirective200JSONResponse(directive(p.Directives[i])), nil
		}
	}
	return nil, model.NotFound("directive", r.InstanceID+"/"+r.Type)
}

func (h *handlers) WithdrawDirective(
	ctx context.Context, r apigen.WithdrawDirectiveRequestObject,
) (apigen.WithdrawDirectiveResponseObject, error) {
	key, err := peerKey(r.InstanceID, r.Params.Group)
	if err != nil {
		return nil, err
	}
	if r.Type != string(model.DirectiveDrain) {
		return nil, model.NotFound("directive", r.InstanceID+"/"+r.Type)
	}
	return apigen.WithdrawDirective204Response{}, h.service.WithdrawDrain(ctx, key)
}

func directive(d state.Directive) apigen.Directive {
	return apigen.Directive{
		Type: string(d.Type), Reason: orNull(d.Reason),
		RequestedAt: timeOrNull(d.RequestedAt), ExpiresAt: timeOrNull(d.ExpiresAt),
	}
}
