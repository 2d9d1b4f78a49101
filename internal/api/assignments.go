package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (h *handlers) CreateAssignment(
	ctx context.Context, r apigen.CreateAssignmentRequestObject,
) (apigen.CreateAssignmentResponseObject, error) {
	b := r.Body
	if b.Subscriptions == nil {
		return nil, model.Invalid("/subscriptions", "is required")
	}
	var wrong wire.Fields
	message := model.Assignment{
		Group:            wrong.Group(b.Group),
		TargetInstanceID: b.TargetInstanceID,
		Subscriptions:    b.Subscriptions,
		SourceInstanceID: wire.Value(b.SourceInstanceID),
		AssignedAt:       wrong.Time("/assigned_at", b.AssignedAt),
		Priority:         wire.Value(b.Priority),
	}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	made, err := h.service.Assign(ctx, message)
	if err == nil && h.reader.IgnoresAssignments(model.PeerKey{Group: made.Group, InstanceID: made.Target}) {
		warn(ctx, "The target sends can_serve, so it ignores assignments. Move the subscription instead.")
	}
	return apigen.CreateAssignment201JSONResponse{
		Body:    assignment(made),
		Headers: apigen.CreateAssignment201ResponseHeaders{Location: h.location("/v1/assignments", made.ID)},
	}, err
}

func (h *handlers) ListAssignments(
	ctx context.Context, r apigen.ListAssignmentsRequestObject,
) (apigen.ListAssignmentsResponseObject, error) {
	p := r.Params
	states := enums[model.AssignmentState](p.State)
	list, err := h.readerOf(ctx).Assignments(query.AssignmentQuery{
		Page: page(p.Limit, p.Cursor), Group: wire.Value(p.Group), TargetInstanceID: wire.Value(p.TargetInstanceID),
		State: states,
	})
	return apigen.ListAssignments200JSONResponse{
		Items: mapSlice(list.Items, assignment), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func (h *handlers) GetAssignment(
	_ context.Context, r apigen.GetAssignmentRequestObject,
) (apigen.GetAssignmentResponseObject, error) {
	a, err := h.reader.AssignmentByID(r.ID)
	return apigen.GetAssignment200JSONResponse(assignment(a)), err
}

func (h *handlers) AcknowledgeAssignment(
	ctx context.Context, r apigen.AcknowledgeAssignmentRequestObject,
) (apigen.AcknowledgeAssignmentResponseObject, error) {
	a, err := h.service.AcknowledgeAssignment(ctx, r.ID)
	return apigen.AcknowledgeAssignment200JSONResponse(assignment(a)), err
}

func (h *handlers) WithdrawAssignment(
	ctx context.Context, r apigen.WithdrawAssignmentRequestObject,
) (apigen.WithdrawAssignmentResponseObject, error) {
	a, err := h.service.WithdrawAssignment(ctx, r.ID)
	return apigen.WithdrawAssignment200JSONResponse(assignment(a)), err
}

func assignment(a state.Assignment) apigen.Assignment {
	out := apigen.Assignment{
		ID:               a.ID,
		Group:            a.Group,
		TargetInstanceID: a.Target,
		Subscriptions:    orEmpty(a.Subscriptions),
		SourceInstanceID: orNull(a.Source),
		AssignedAt:       responseTime(a.AssignedAt),
		Priority:         a.Priority,
		State:            apigen.AssignmentState(a.State),
		ExpiresAt:        timeOrNull(a.ExpiresAt),
		DeliveredAt:      timeOrNull(a.DeliveredAt),
		EndedAt:          timeOrNull(a.EndedAt),
		EarlyEnd:         orNull(string(a.EarlyEnd)),
	}
	if a.State == model.AssignmentAcknowledged {
		out.AcknowledgedAt = out.EndedAt
	}
	return out
}
