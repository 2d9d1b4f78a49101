package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (h *handlers) CreatePlan(
	ctx context.Context, request apigen.CreatePlanRequestObject,
) (apigen.CreatePlanResponseObject, error) {
	var wrong wire.Fields
	r := coordinator.PlanRequest{
		Group: wrong.Group(request.Body.Group), Strategy: model.Strategy(wire.Value(request.Body.Strategy)),
	}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	p, err := h.service.MakePlan(ctx, r)
	return apigen.CreatePlan201JSONResponse{
		Body:    plan(p),
		Headers: apigen.CreatePlan201ResponseHeaders{Location: h.location("/v1/plans", p.ID)},
	}, err
}

func (h *handlers) ListPlans(
	ctx context.Context, request apigen.ListPlansRequestObject,
) (apigen.ListPlansResponseObject, error) {
	plans := h.readerOf(ctx).Plans(wire.Value(request.Params.Group))
	return apigen.ListPlans200JSONResponse{Items: mapSlice(plans, plan), Total: len(plans)}, nil
}

func (h *handlers) GetPlan(
	_ context.Context, request apigen.GetPlanRequestObject,
) (apigen.GetPlanResponseObject, error) {
	p, err := h.reader.PlanByID(request.ID)
	return apigen.GetPlan200JSONResponse(plan(p)), err
}

func (h *handlers) ApplyPlan(
	ctx context.Context, request apigen.ApplyPlanRequestObject,
) (apigen.ApplyPlanResponseObject, error) {
	p, err := h.service.ApplyPlan(ctx, request.ID)
	return apigen.ApplyPlan200JSONResponse(plan(p)), err
}

func plan(p state.Plan) apigen.Plan {
	return apigen.Plan{
		ID:            p.ID,
		Group:         p.Group,
		Strategy:      apigen.PlanStrategy(p.Strategy),
		Choices:       mapSlice(p.Choices, planChoice),
		Omitted:       p.Omitted,
		CreatedAt:     responseTime(p.CreatedAt),
		ExpiresAt:     responseTime(p.ExpiresAt),
		AppliedAt:     timeOrNull(p.AppliedAt),
		AssignmentIds: orEmpty(p.AssignmentIDs),
	}
}

func planChoice(c model.Choice) apigen.PlanChoice {
	return apigen.PlanChoice{
		Subscription: c.Subscription, OrphanID: c.OrphanID, TargetInstanceID: c.TargetInstanceID, Reason: c.Reason,
	}
}
