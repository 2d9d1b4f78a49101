package api

import (
	"context"
	"math"
	"slices"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) CreateClaim(
	ctx context.Context, r apigen.CreateClaimRequestObject,
) (apigen.CreateClaimResponseObject, error) {
	var wrong wire.Fields
	asked := coordinator.ClaimRequest{
		Group: wrong.Group(r.Body.Group), Subscription: r.Body.Subscription,
		InstanceID: r.Body.InstanceID, Starting: wire.Value(r.Body.Starting),
	}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	c, created, err := h.service.Claim(ctx, asked)
	if err != nil {
		return nil, err
	}
	if !created {
		return apigen.CreateClaim200JSONResponse(claim(c)), nil
	}
	return apigen.CreateClaim201JSONResponse{
		Body:    claim(c),
		Headers: apigen.CreateClaim201ResponseHeaders{Location: h.location("/v1/claims", c.ID)},
	}, nil
}

func (h *handlers) ListClaims(
	ctx context.Context, r apigen.ListClaimsRequestObject,
) (apigen.ListClaimsResponseObject, error) {
	p := r.Params
	states := enums[model.ClaimState](p.State)
	read := h.readerOf(ctx).Claims
	if p.Wait != nil {
		if len(states) > 0 && !slices.Contains(states, model.ClaimActive) {
			return nil, model.Invalid("/wait", "is for active claims; add state=active, or leave state out")
		}
		read = func(q query.ClaimQuery) (model.List[query.Claim], error) {
			return h.readerOf(ctx).AwaitClaims(ctx, q)
		}
	}
	list, err := read(query.ClaimQuery{
		Page: page(p.Limit, p.Cursor), Group: wire.Value(p.Group), InstanceID: wire.Value(p.InstanceID),
		Subscription: wire.Value(p.Subscription),
		State:        states,
	})
	return apigen.ListClaims200JSONResponse{
		Items: mapSlice(list.Items, claim), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func (h *handlers) GetClaim(
	_ context.Context, r apigen.GetClaimRequestObject,
) (apigen.GetClaimResponseObject, error) {
	c, err := h.reader.ClaimByID(r.ID)
	return apigen.GetClaim200JSONResponse(claim(c)), err
}

func (h *handlers) ReleaseClaim(
	ctx context.Context, r apigen.ReleaseClaimRequestObject,
) (apigen.ReleaseClaimResponseObject, error) {
	c, err := h.service.ReleaseClaim(ctx, r.ID)
	return apigen.ReleaseClaim200JSONResponse(claim(c)), err
}

func claim(c query.Claim) apigen.Claim {
	return apigen.Claim{
		ID:           c.ID,
		Group:        c.Group,
		Subscription: c.Subscription,
		InstanceID:   c.Holder,
		FencingToken: toInt64(c.Token),
		State:        apigen.ClaimState(c.State),
		Ready:        c.Ready,
		NotBefore:    timeOrNull(c.NotBefore),
		ClaimedAt:    responseTime(c.ClaimedAt),
		EndedAt:      timeOrNull(c.EndedAt),
		OrphanID:     orNull(c.OrphanID),
		Inherited:    orNull(c.Inherited),
	}
}

// toInt64 converts a counter to the int64 of the API. No counter comes near that type's limit.
func toInt64(n uint64) int64 { return int64(min(n, math.MaxInt64)) }
