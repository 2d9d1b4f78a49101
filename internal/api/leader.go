package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) GetLeader(context.Context, apigen.GetLeaderRequestObject) (apigen.GetLeaderResponseObject, error) {
	return apigen.GetLeader200JSONResponse(leader(h.service.Leader())), nil
}

func (h *handlers) HandOffLeadership(
	ctx context.Context, _ apigen.HandOffLeadershipRequestObject,
) (apigen.HandOffLeadershipResponseObject, error) {
	released, err := h.service.Handoff(ctx)
	return apigen.HandOffLeadership200JSONResponse{Released: released}, err
}

func leader(l query.Leader) apigen.Leader {
	return apigen.Leader{
		Identity: orNull(l.Identity), IsLeader: l.IsLeader, Epoch: toInt64(l.Epoch), Replica: l.Replica,
	}
}
