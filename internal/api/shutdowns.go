package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/cluster"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) PostShutdown(
	ctx context.Context, r apigen.PostShutdownRequestObject,
) (apigen.PostShutdownResponseObject, error) {
	n, err := shutdownMessage(r.Body, typosOf(ctx))
	if err != nil {
		h.recordInvalidMessage(ctx, n.Key(), model.MessageShutdown, err)
		return nil, err
	}
	n.ReceivedAt = cluster.ReceivedAt(ctx)
	n.Team = auth.TeamOf(ctx)
	reply, err := h.service.HandleShutdown(ctx, n)
	if err != nil {
		h.recordInvalidMessage(ctx, n.Key(), model.MessageShutdown, err)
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
	if reply.Warnings != nil {
		out.Warnings = &reply.Warnings
	}
	for _, warning := range reply.Warnings {
		warn(ctx, warning)
	}
	if reply.NeverSeen {
		out.NeverSeen = new(true)
	}
	return out, nil
}

func shutdownMessage(b *apigen.ShutdownRequest, typos []string) (model.Shutdown, error) {
	var wrong wire.Fields
	n := model.Shutdown{
		Group:                wrong.Group(b.Group),
		GroupOmitted:         b.Group == nil,
		InstanceID:           b.InstanceID,
		Intent:               model.Intent(b.Intent),
		InitiatedAt:          wrong.Time("/initiated_at", b.InitiatedAt),
		ExpectedCompletionAt: wrong.Time("/expected_completion_at", b.ExpectedCompletionAt),
		Subscriptions:        wire.Value(b.Subscriptions),
		HasSubscriptions:     b.Subscriptions != nil,
		InFlightCount:        wire.Value(b.InFlightCount),
		HasInFlight:          b.InFlightCount != nil,
		Metadata:             wire.Value(b.Metadata),
		Incarnation:          wire.Value(b.Incarnation),
		Finished:             wire.Value(b.Finished),
		Transient:            wire.Value(b.Transient),
		NextRunWithin:        wire.Duration(wire.Value(b.NextRunWithinSeconds)),
		BeganAgo:             wire.Duration(wire.Value(b.BeganSecondsAgo)),
		StoppedAgo:           wire.Duration(wire.Value(b.StoppedSecondsAgo)),
		Typos:                typos,
	}
	wrong.RequireID(n.InstanceID, typos)
	if b.DrainTimeoutSeconds != nil {
		n.DrainTimeout = wire.Duration(*b.DrainTimeoutSeconds)
		n.HasDrainTimeout = true
	}
	return n, wrong.Err()
}

func notification(n *query.ShutdownView) apigen.ShutdownNotification {
	return apigen.ShutdownNotification{
		Group:                n.Group,
		InstanceID:           n.InstanceID,
		Intent:               apigen.Intent(n.Intent),
		InitiatedAt:          responseTime(n.InitiatedAt),
		ExpectedCompletionAt: responseTime(n.ExpectedCompletionAt),
		Deadline:             responseTime(n.Deadline),
		ReceivedAt:           responseTime(n.ReceivedAt),
		Subscriptions:        orEmpty(n.Subscriptions),
		InFlightCount:        n.InFlightCount,
		Metadata:             object(n.Metadata),
		Incarnation:          orNull(n.Incarnation),
	}
}
