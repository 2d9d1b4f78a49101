package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) AcquireElection(
	ctx context.Context, r apigen.AcquireElectionRequestObject,
) (apigen.AcquireElectionResponseObject, error) {
	b := r.Body
	t, err := parseCandidate(r.Params.Group, b.Group, r.Name, b.Identity)
	if err != nil {
		return nil, err
	}
	t.TTL = wire.Duration(b.TTLSeconds)
	t.Starting = wire.Value(b.Starting)
	e, won, err := h.service.AcquireElection(ctx, t)
	return apigen.AcquireElection200JSONResponse(electionAttempt(e, b.Identity, won)), err
}

func (h *handlers) RenewElection(
	ctx context.Context, r apigen.RenewElectionRequestObject,
) (apigen.RenewElectionResponseObject, error) {
	t, err := parseLease(r.Params.Group, r.Name, r.Body)
	if err != nil {
		return nil, err
	}
	e, err := h.service.RenewElection(ctx, t)
	return apigen.RenewElection200JSONResponse(electionAttempt(e, t.Identity, true)), err
}

func (h *handlers) ReleaseElection(
	ctx context.Context, r apigen.ReleaseElectionRequestObject,
) (apigen.ReleaseElectionResponseObject, error) {
	t, err := parseLease(r.Params.Group, r.Name, r.Body)
	if err != nil {
		return nil, err
	}
	e, err := h.service.ReleaseElection(ctx, t)
	return apigen.ReleaseElection200JSONResponse(election(e)), err
}

func (h *handlers) GetElection(
	ctx context.Context, r apigen.GetElectionRequestObject,
) (apigen.GetElectionResponseObject, error) {
	k := model.ElectionKey{Group: wire.Value(r.Params.Group), Name: r.Name}
	if r.Params.Wait == nil {
		e, err := h.reader.Election(k)
		return apigen.GetElection200JSONResponse(election(e)), err
	}
	e, err := h.reader.AwaitElection(ctx, k, wire.Value(r.Params.Version))
	return apigen.GetElection200JSONResponse(election(e)), err
}

func (h *handlers) ListElections(
	ctx context.Context, r apigen.ListElectionsRequestObject,
) (apigen.ListElectionsResponseObject, error) {
	p := r.Params
	states := enums[model.ElectionState](p.State)
	list, err := h.readerOf(ctx).Elections(query.ElectionQuery{
		Page: page(p.Limit, p.Cursor), Group: wire.Value(p.Group), Identity: wire.Value(p.Identity), State: states,
	})
	return apigen.ListElections200JSONResponse{
		Items: mapSlice(list.Items, election), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

// parseCandidate returns the election and the caller's identity from a request. A group in the query takes precedence
// over one in the body.
func parseCandidate(inQuery, inBody *string, name, identity string) (coordinator.Lease, error) {
	t := coordinator.Lease{Group: wire.Value(inQuery), Name: name, Identity: identity}
	var wrong wire.Fields
	if t.Group == "" && inBody != nil {
		t.Group = wrong.Group(inBody)
	}
	return t, wrong.Err()
}

// parseLease returns the lease that a request claims to hold.
func parseLease(group *string, name string, b *apigen.TermRequest) (coordinator.Lease, error) {
	t, err := parseCandidate(group, b.Group, name, b.Identity)
	if b.Epoch < 0 {
		return t, model.Invalid("/epoch", "is missing or negative; send the epoch that acquire returned")
	}
	t.Epoch = uint64(b.Epoch)
	return t, err
}

func electionAttempt(e query.Election, identity string, won bool) apigen.ElectionAttempt {
	return apigen.ElectionAttempt{
		Group:                 e.Group,
		Name:                  e.Name,
		Identity:              identity,
		IsLeader:              won,
		CurrentLeader:         orNull(e.Leader),
		Epoch:                 toInt64(e.Epoch),
		TTLSeconds:            e.TTL.Seconds(),
		LeaseRemainingSeconds: e.Remaining.Seconds(),
		Version:               e.Version,
	}
}

func election(e query.Election) apigen.Election {
	return apigen.Election{
		Group:                 e.Group,
		Name:                  e.Name,
		State:                 apigen.ElectionState(e.State),
		CurrentLeader:         orNull(e.Leader),
		Epoch:                 toInt64(e.Epoch),
		TTLSeconds:            e.TTL.Seconds(),
		LeaseRemainingSeconds: e.Remaining.Seconds(),
		AcquiredAt:            responseTime(e.AcquiredAt),
		RenewedAt:             responseTime(e.RenewedAt),
		EndedAt:               timeOrNull(e.EndedAt),
		Version:               e.Version,
	}
}
