package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) GetOrphanedSubscriptions(
	_ context.Context, r apigen.GetOrphanedSubscriptionsRequestObject,
) (apigen.GetOrphanedSubscriptionsResponseObject, error) {
	var wrong wire.Fields
	group := wrong.Group(r.Params.Group)
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	return apigen.GetOrphanedSubscriptions200JSONResponse(h.reader.OrphanedSubscriptions(group)), nil
}

func (h *handlers) ListOrphans(
	ctx context.Context, r apigen.ListOrphansRequestObject,
) (apigen.ListOrphansResponseObject, error) {
	p := r.Params
	states := enums[model.OrphanState](p.State)
	cause := model.Status(wire.Value(p.Cause))
	q := query.OrphanQuery{
		Page: page(p.Limit, p.Cursor), Group: wire.Value(p.Group), State: states, Cause: cause,
		Subscription: wire.Value(p.Subscription),
		InstanceID:   wire.Value(p.InstanceID), Claimable: wire.Value(p.Claimable), Version: wire.Value(p.Version),
	}
	read := h.readerOf(ctx).Orphans
	// A wait of 0 is ignored, because generated clients send it as the default.
	if wait, _ := readWait(wire.Value(p.Wait)); wait > 0 || p.Wait != nil && q.Claimable {
		if !q.Claimable {
			return nil, model.Invalid("/wait", "is for orphans that can be claimed; add claimable=true, or leave it out")
		}
		read = func(q query.OrphanQuery) (model.List[query.Orphan], error) {
			return h.readerOf(ctx).AwaitOrphans(ctx, q)
		}
	}
	list, err := read(q)
	if err != nil {
		return nil, err
	}
	out := apigen.ListOrphans200JSONResponse{
		Items: mapSlice(list.Items, orphan), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}
	if p.Version != nil {
		out.Version = new(query.VersionOf(list))
	}
	return out, nil
}

func (h *handlers) GetOrphan(
	_ context.Context, r apigen.GetOrphanRequestObject,
) (apigen.GetOrphanResponseObject, error) {
	o, err := h.reader.Orphan(r.ID)
	return apigen.GetOrphan200JSONResponse(orphan(o)), err
}

func (h *handlers) DismissOrphan(
	ctx context.Context, r apigen.DismissOrphanRequestObject,
) (apigen.DismissOrphanResponseObject, error) {
	reason := wire.Value(wire.Value(r.Body).Reason)
	o, err := h.service.DismissOrphan(ctx, r.ID, reason)
	return apigen.DismissOrphan200JSONResponse(orphan(o)), err
}

func orphan(o query.Orphan) apigen.Orphan {
	return apigen.Orphan{
		ID:            o.ID,
		Group:         o.Group,
		Subscription:  o.Subscription,
		InstanceID:    o.InstanceID,
		Episode:       toInt64(o.Episode),
		Cause:         apigen.OrphanCause(o.Cause),
		Intent:        orNull(apigen.Intent(o.Intent)),
		State:         apigen.OrphanState(o.State),
		Resolution:    orNull(apigen.OrphanResolution(o.Resolution)),
		DismissReason: orNull(o.DismissReason),
		DismissedBy:   orNull(o.DismissedBy),
		OpenedAt:      responseTime(o.OpenedAt),
		ResolvedAt:    timeOrNull(o.ResolvedAt),
		Deadline:      timeOrNull(o.Deadline),
		LastSeen:      timeOrNull(o.LastSeen),
		CoveredBy:     orEmpty(o.CoveredBy),
		HeldUntil:     timeOrNull(o.DelayedUntil),
		Claim:         optional(o.Claim, claim),
	}
}

func (h *handlers) DismissOutage(
	ctx context.Context, r apigen.DismissOutageRequestObject,
) (apigen.DismissOutageResponseObject, error) {
	k := model.SubscriptionKey{Group: r.Group, Subscription: r.Name}
	dismissed, err := h.service.DismissOutage(ctx, k, wire.Value(wire.Value(r.Body).Reason))
	return apigen.DismissOutage200JSONResponse{Items: mapSlice(dismissed, orphan), Total: len(dismissed)}, err
}
