package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

func (h *handlers) RequestReplacement(
	ctx context.Context, r apigen.RequestReplacementRequestObject,
) (apigen.RequestReplacementResponseObject, error) {
	var wrong wire.Fields
	who := model.PeerKey{Group: wrong.Group(r.Body.Group), InstanceID: r.Body.InstanceID}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	decision, err := h.service.Replace(ctx, who, r.Body.Subscriptions)
	return apigen.RequestReplacement200JSONResponse{
		Outcome: string(decision.Outcome), Subscriptions: orEmpty(decision.Subscriptions),
		Detail: orNull(decision.Detail), StartWithinSeconds: decision.StartWithin.Seconds(),
	}, err
}
