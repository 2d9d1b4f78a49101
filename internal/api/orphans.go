package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/wire"
)

// GetOrphanedSubscriptions implements apigen.StrictServerInterface.
func (h *handlers) GetOrphanedSubscriptions(
	_ context.Context, request apigen.GetOrphanedSubscriptionsRequestObject,
) (apigen.GetOrphanedSubscriptionsResponseObject, error) {
	var wrong wire.Fields
	group := wrong.Group(request.Params.Group)
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	view := apigen.OrphanedSubscriptions(h.service.OrphanedSubscriptions(group))
	if view == nil {
		view = apigen.OrphanedSubscriptions{}
	}
	return apigen.GetOrphanedSubscriptions200JSONResponse(view), nil
}

// ListOrphans implements apigen.StrictServerInterface. The context of one that waits ends with the wait.
func (h *handlers) ListOrphans(
	ctx context.Context, request apigen.ListOrphansRequestObject,
) (apigen.ListOrphansResponseObject, error) {
	p := request.Params
	at, err := page(p.Limit, p.Cursor)
	if err != nil {
		return nil, err
	}
	states, err := known[model.OrphanState](
		"/state", p.State,
		apigen.OrphanStateOpen, apigen.OrphanStateHeld, apigen.OrphanStateResolved,
	)
	if err != nil {
		return nil, err
	}
	cause, err := knownOne[model.Status](
		"/cause", p.Cause,
		apigen.OrphanCauseDraining, apigen.OrphanCauseTerminated, apigen.OrphanCauseStale, apigen.OrphanCauseDropped,
	)
	if err != nil {
		return nil, err
	}
	q := coordinator.OrphanQuery{
		Page: at, Group: wire.Value(p.Group), State: states, Cause: cause, Subscription: wire.Value(p.Subscription),
		InstanceID: wire.Value(p.InstanceID), Claimable: wire.Value(p.Claimable), Version: wire.Value(p.Version),
	}
	read := h.service.Orphans
	if p.Wait != nil {
		if !q.Claimable {
			return nil, invalid("/wait", "is for orphans that can be claimed; add claimable=true, or leave it out")
		}
		read = func(q coordinator.OrphanQuery) (model.List[coordinator.Orphan], error) {
			return h.service.AwaitOrphans(ctx, q)
		}
	}
	list, err := read(q)
	if err != nil {
		return nil, err
	}
	out := apigen.ListOrphans200JSONResponse{
		Items: each(list.Items, orphan), NextCursor: textOrNull(list.NextCursor), Total: list.Total,
	}
	if p.Version != nil {
		out.Version = new(coordinator.VersionOf(list))
	}
	return out, nil
}

// GetOrphan implements apigen.StrictServerInterface.
func (h *handlers) GetOrphan(
	_ context.Context, request apigen.GetOrphanRequestObject,
) (apigen.GetOrphanResponseObject, error) {
	o, err := h.service.Orphan(request.ID)
	if err != nil {
		return nil, err
	}
	return apigen.GetOrphan200JSONResponse(orphan(o)), nil
}

// DismissOrphan implements apigen.StrictServerInterface.
func (h *handlers) DismissOrphan(
	ctx context.Context, request apigen.DismissOrphanRequestObject,
) (apigen.DismissOrphanResponseObject, error) {
	reason := ""
	if request.Body != nil {
		reason = wire.Value(request.Body.Reason)
	}
	o, err := h.service.DismissOrphan(ctx, request.ID, reason)
	if err != nil {
		return nil, err
	}
	return apigen.DismissOrphan200JSONResponse(orphan(o)), nil
}

func orphan(o coordinator.Orphan) apigen.Orphan {
	out := apigen.Orphan{
		ID:            o.ID,
		Group:         o.Group,
		Subscription:  o.Subscription,
		InstanceID:    o.InstanceID,
		Episode:       signed(o.Episode),
		Cause:         apigen.OrphanCause(o.Cause),
		Intent:        textOrNull(apigen.Intent(o.Intent)),
		State:         apigen.OrphanState(o.State),
		Resolution:    textOrNull(apigen.OrphanResolution(o.Resolution)),
		DismissReason: textOrNull(o.DismissReason),
		OpenedAt:      shown(o.OpenedAt),
		ResolvedAt:    orNull(o.ResolvedAt),
		Deadline:      orNull(o.Deadline),
		LastSeen:      orNull(o.LastSeen),
		CoveredBy:     orEmpty(o.CoveredBy),
		HeldUntil:     orNull(o.HeldUntil),
	}
	if o.Claim != nil {
		c := claim(*o.Claim)
		out.Claim = &c
	}
	return out
}
