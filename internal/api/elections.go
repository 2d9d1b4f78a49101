package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/wire"
)

// AcquireElection implements apigen.StrictServerInterface.
func (h *handlers) AcquireElection(
	ctx context.Context, request apigen.AcquireElectionRequestObject,
) (apigen.AcquireElectionResponseObject, error) {
	b := request.Body
	t, err := candidate(request.Params.Group, b.Group, request.Name, b.Identity)
	if err != nil {
		return nil, err
	}
	e, won, err := h.service.AcquireElection(ctx, coordinator.AcquireRequest{
		Group: t.Group, GroupInBody: t.GroupInBody, Name: t.Name, Identity: t.Identity, TTL: duration(b.TTLSeconds),
	})
	if err != nil {
		return nil, err
	}
	return apigen.AcquireElection200JSONResponse(electionAttempt(e, b.Identity, won)), nil
}

// RenewElection implements apigen.StrictServerInterface.
func (h *handlers) RenewElection(
	ctx context.Context, request apigen.RenewElectionRequestObject,
) (apigen.RenewElectionResponseObject, error) {
	t, err := term(request.Params.Group, request.Name, request.Body)
	if err != nil {
		return nil, err
	}
	e, err := h.service.RenewElection(ctx, t)
	if err != nil {
		return nil, err
	}
	return apigen.RenewElection200JSONResponse(electionAttempt(e, t.Identity, true)), nil
}

// ReleaseElection implements apigen.StrictServerInterface.
func (h *handlers) ReleaseElection(
	ctx context.Context, request apigen.ReleaseElectionRequestObject,
) (apigen.ReleaseElectionResponseObject, error) {
	t, err := term(request.Params.Group, request.Name, request.Body)
	if err != nil {
		return nil, err
	}
	e, err := h.service.ReleaseElection(ctx, t)
	if err != nil {
		return nil, err
	}
	return apigen.ReleaseElection200JSONResponse(election(e)), nil
}

// GetElection implements apigen.StrictServerInterface. The context of one that waits ends with the wait.
func (h *handlers) GetElection(
	ctx context.Context, request apigen.GetElectionRequestObject,
) (apigen.GetElectionResponseObject, error) {
	k := model.ElectionKey{Group: wire.Value(request.Params.Group), Name: request.Name}
	if request.Params.Wait == nil {
		e, err := h.service.Election(k)
		if err != nil {
			return nil, err
		}
		return apigen.GetElection200JSONResponse(election(e)), nil
	}
	e, err := h.service.AwaitElection(ctx, k, wire.Value(request.Params.Version))
	if err != nil {
		return nil, err
	}
	return apigen.GetElection200JSONResponse(election(e)), nil
}

// ListElections implements apigen.StrictServerInterface.
func (h *handlers) ListElections(
	_ context.Context, request apigen.ListElectionsRequestObject,
) (apigen.ListElectionsResponseObject, error) {
	p := request.Params
	at, err := page(p.Limit, p.Cursor)
	if err != nil {
		return nil, err
	}
	states, err := known[model.ElectionState](
		"/state", p.State,
		apigen.ElectionStateHeld, apigen.ElectionStateReleased, apigen.ElectionStateExpired,
	)
	if err != nil {
		return nil, err
	}
	list, err := h.service.Elections(coordinator.ElectionQuery{
		Page: at, Group: wire.Value(p.Group), Identity: wire.Value(p.Identity), State: states,
	})
	if err != nil {
		return nil, err
	}
	return apigen.ListElections200JSONResponse{
		Items: each(list.Items, election), NextCursor: textOrNull(list.NextCursor), Total: list.Total,
	}, nil
}

// candidate reads who calls, and about which election. A group in the query wins over one in the body.
func candidate(inQuery, inBody *string, name, identity string) (coordinator.Term, error) {
	t := coordinator.Term{Group: wire.Value(inQuery), Name: name, Identity: identity}
	var wrong wire.Fields
	if t.Group == "" && inBody != nil {
		t.Group, t.GroupInBody = wrong.Group(inBody), true
	}
	return t, wrong.Err()
}

// term is what a holder says that it holds.
func term(group *string, name string, b *apigen.TermRequest) (coordinator.Term, error) {
	t, err := candidate(group, b.Group, name, b.Identity)
	if b.Epoch < 0 {
		return t, invalid("/epoch", "is missing or negative; send the epoch that acquire answered")
	}
	t.Epoch = uint64(b.Epoch)
	return t, err
}

func electionAttempt(e coordinator.Election, identity string, won bool) apigen.ElectionAttempt {
	return apigen.ElectionAttempt{
		Group:                 e.Group,
		Name:                  e.Name,
		Identity:              identity,
		IsLeader:              won,
		CurrentLeader:         textOrNull(e.Leader),
		Epoch:                 signed(e.Epoch),
		TTLSeconds:            e.TTL.Seconds(),
		LeaseRemainingSeconds: e.Remaining.Seconds(),
		Version:               e.Version,
	}
}

func election(e coordinator.Election) apigen.Election {
	return apigen.Election{
		Group:                 e.Group,
		Name:                  e.Name,
		State:                 apigen.ElectionState(e.State),
		CurrentLeader:         textOrNull(e.Leader),
		Epoch:                 signed(e.Epoch),
		TTLSeconds:            e.TTL.Seconds(),
		LeaseRemainingSeconds: e.Remaining.Seconds(),
		AcquiredAt:            shown(e.AcquiredAt),
		RenewedAt:             shown(e.RenewedAt),
		EndedAt:               orNull(e.EndedAt),
		Version:               e.Version,
	}
}
