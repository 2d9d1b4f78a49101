package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
)

func (h *handlers) GetGroup(_ context.Context, r apigen.GetGroupRequestObject) (apigen.GetGroupResponseObject, error) {
	w, err := h.reader.AnyWorkload(r.Group)
	return apigen.GetGroup200JSONResponse(workload(&w)), err
}

func (h *handlers) ListGroupSubscriptions(
	_ context.Context, r apigen.ListGroupSubscriptionsRequestObject,
) (apigen.ListGroupSubscriptionsResponseObject, error) {
	list, err := h.reader.AnyPlacements(r.Group, page(r.Params.Limit, r.Params.Cursor))
	return apigen.ListGroupSubscriptions200JSONResponse{
		Items: mapSlice(list.Items, placement), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func (h *handlers) GetGroupSubscription(
	_ context.Context, r apigen.GetGroupSubscriptionRequestObject,
) (apigen.GetGroupSubscriptionResponseObject, error) {
	p, runs, err := h.reader.AnyPlacement(model.SubscriptionKey{Group: r.Group, Subscription: r.Name})
	return apigen.GetGroupSubscription200JSONResponse(h.placementWithRuns(&p, runs)), err
}
