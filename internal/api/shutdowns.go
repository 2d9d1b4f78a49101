package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/service"
)

// PostShutdown implements apigen.StrictServerInterface.
func (h *handlers) PostShutdown(
	ctx context.Context, request apigen.PostShutdownRequestObject,
) (apigen.PostShutdownResponseObject, error) {
	n, err := shutdownMessage(request.Body)
	if err != nil {
		return nil, err
	}
	n.ReceivedAt = h.opts.ReceivedAt(ctx)
	reply, err := h.service.Shutdown(ctx, n)
	if err != nil {
		return nil, err
	}
	out := apigen.PostShutdown202JSONResponse{
		Notification: notification(&reply.Notification),
		Status:       apigen.PeerStatus(reply.Status),
		Outcome:      apigen.ShutdownReplyOutcome(reply.Outcome),
	}
	if reply.Status == model.StatusDraining || reply.Status == model.StatusTerminated {
		out.TimeRemainingSeconds = seconds(&reply.TimeRemaining)
	}
	return out, nil
}

func shutdownMessage(b *apigen.ShutdownRequest) (model.Shutdown, error) {
	var wrong wrongFields
	n := model.Shutdown{
		Group:                wrong.group(b.Group),
		InstanceID:           b.InstanceID,
		Intent:               model.Intent(b.Intent),
		InitiatedAt:          wrong.time("/initiated_at", b.InitiatedAt),
		ExpectedCompletionAt: wrong.time("/expected_completion_at", b.ExpectedCompletionAt),
		Subscriptions:        value(b.Subscriptions),
		HasSubscriptions:     b.Subscriptions != nil,
		InFlightCount:        value(b.InFlightCount),
		HasInFlight:          b.InFlightCount != nil,
		Metadata:             value(b.Metadata),
		Incarnation:          value(b.Incarnation),
		Finished:             value(b.Finished),
	}
	if b.DrainTimeoutSeconds != nil {
		n.DrainTimeout, n.HasDrainTimeout = duration(*b.DrainTimeoutSeconds), true
	}
	return n, wrong.err()
}

func notification(n *service.ShutdownView) apigen.ShutdownNotification {
	return apigen.ShutdownNotification{
		Group:                n.Group,
		InstanceID:           n.InstanceID,
		Intent:               apigen.Intent(n.Intent),
		InitiatedAt:          shown(n.InitiatedAt),
		ExpectedCompletionAt: shown(n.ExpectedCompletionAt),
		Deadline:             shown(n.Deadline),
		ReceivedAt:           shown(n.ReceivedAt),
		Subscriptions:        orEmpty(n.Subscriptions),
		InFlightCount:        n.InFlightCount,
		Metadata:             object(n.Metadata),
		Incarnation:          textOrNull(n.Incarnation),
	}
}
