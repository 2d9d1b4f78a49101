package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (h *handlers) ListCheckpoints(
	_ context.Context, r apigen.ListCheckpointsRequestObject,
) (apigen.ListCheckpointsResponseObject, error) {
	if r.Group == "" { // an empty group would select all groups
		return nil, model.Invalid("/group", "is empty")
	}
	list, err := h.reader.Checkpoints(r.Group, page(r.Params.Limit, r.Params.Cursor))
	return apigen.ListCheckpoints200JSONResponse{
		Items: mapSlice(list.Items, checkpoint), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func (h *handlers) GetCheckpoint(
	_ context.Context, r apigen.GetCheckpointRequestObject,
) (apigen.GetCheckpointResponseObject, error) {
	c, err := h.reader.Checkpoint(model.SubscriptionKey{Group: r.Group, Subscription: r.Name})
	if err != nil {
		return nil, err
	}
	return apigen.GetCheckpoint200JSONResponse(checkpoint(c)), nil
}

func (h *handlers) SetCheckpoint(
	ctx context.Context, r apigen.SetCheckpointRequestObject,
) (apigen.SetCheckpointResponseObject, error) {
	if len(r.Body.Value) == 0 || r.Body.Value.Kind() == 'n' {
		return nil, model.Invalid("/value", "is required; to clear the checkpoint, send DELETE")
	}
	var wrong wire.Fields
	value := readConfig(&wrong, "/value", &r.Body.Value)
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	c, err := h.service.SetCheckpoint(ctx, model.SubscriptionKey{Group: r.Group, Subscription: r.Name}, value)
	if err != nil {
		return nil, err
	}
	return apigen.SetCheckpoint200JSONResponse(checkpoint(c)), nil
}

func (h *handlers) ClearCheckpoint(
	ctx context.Context, r apigen.ClearCheckpointRequestObject,
) (apigen.ClearCheckpointResponseObject, error) {
	_, err := h.service.SetCheckpoint(ctx, model.SubscriptionKey{Group: r.Group, Subscription: r.Name}, "")
	return apigen.ClearCheckpoint204Response{}, err
}

func checkpoint(c *state.Checkpoint) apigen.Checkpoint {
	save := c.SaveOfValue()
	if save.At.IsZero() { // only a step's schedule was stored
		save = state.Save{By: c.SavedBy, At: c.SavedAt}
	}
	return apigen.Checkpoint{
		Subscription: c.Subscription, Value: configBody(c.Value), SavedAt: responseTime(save.At),
		SavedBy:   orNull(save.By),
		SteppedAt: timeOrNull(c.SteppedAt),
	}
}

func (h *handlers) ListFormerCheckpoints(
	_ context.Context, r apigen.ListFormerCheckpointsRequestObject,
) (apigen.ListFormerCheckpointsResponseObject, error) {
	if r.Group == "" { // an empty group would select all groups
		return nil, model.Invalid("/group", "is empty")
	}
	filter := formerFilter(wire.Value(r.Params.Pattern), r.Params.Cause, r.Params.WithinSeconds, r.Params.Earlier)
	list, err := h.reader.FormerCheckpoints(r.Group, filter, page(r.Params.Limit, r.Params.Cursor))
	return apigen.ListFormerCheckpoints200JSONResponse{
		Items: mapSlice(list.Items, formerCheckpoint), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func (h *handlers) UndoCheckpoints(
	ctx context.Context, r apigen.UndoCheckpointsRequestObject,
) (apigen.UndoCheckpointsResponseObject, error) {
	filter := formerFilter(r.Body.Pattern, r.Body.Cause, r.Body.WithinSeconds, r.Body.Earlier)
	changed, err := h.service.UndoCheckpoints(ctx, r.Group, filter)
	return apigen.UndoCheckpoints200JSONResponse{Changed: changed}, err
}

func (h *handlers) AcceptCheckpoints(
	ctx context.Context, r apigen.AcceptCheckpointsRequestObject,
) (apigen.AcceptCheckpointsResponseObject, error) {
	accepted, err := h.service.AcceptRewinds(ctx, r.Group, r.Body.Pattern)
	return apigen.AcceptCheckpoints200JSONResponse{Accepted: accepted}, err
}

func formerFilter(pattern string, cause *string, within *float64, earlier *bool) model.FormerFilter {
	return model.FormerFilter{
		Pattern: pattern, Cause: model.FormerCause(wire.Value(cause)), Within: wire.Duration(wire.Value(within)),
		Earlier: wire.Value(earlier),
	}
}

func formerCheckpoint(f *state.FormerCheckpoint) apigen.FormerCheckpoint {
	return apigen.FormerCheckpoint{
		Subscription: f.Subscription, Cause: string(f.Cause), LostAt: responseTime(f.LostAt),
		Value:   configBody(f.Value),
		Earlier: &f.Earlier,
	}
}
