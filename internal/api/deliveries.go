package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

func (h *handlers) ListDeliveries(
	ctx context.Context, r apigen.ListDeliveriesRequestObject,
) (apigen.ListDeliveriesResponseObject, error) {
	status := string(wire.Value(r.Params.Status))
	list, err := h.webhooks(ctx).Deliveries(r.ID,
		webhook.DeliveriesRequest{Page: page(r.Params.Limit, r.Params.Cursor), Status: status})
	show := func(d state.Delivery) apigen.Delivery { return h.delivery(ctx, d) }
	return apigen.ListDeliveries200JSONResponse{
		Items: mapSlice(list.Items, show), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func (h *handlers) GetDelivery(
	ctx context.Context, r apigen.GetDeliveryRequestObject,
) (apigen.GetDeliveryResponseObject, error) {
	d, err := h.webhooks(ctx).Delivery(r.ID)
	return apigen.GetDelivery200JSONResponse(h.delivery(ctx, d)), err
}

func (h *handlers) RetryDelivery(
	ctx context.Context, r apigen.RetryDeliveryRequestObject,
) (apigen.RetryDeliveryResponseObject, error) {
	d, err := h.webhooks(ctx).Retry(ctx, r.ID)
	return apigen.RetryDelivery202JSONResponse(h.delivery(ctx, d)), err
}

// delivery converts a delivery for a response. Only a caller who may edit the webhook sees what its receiver has said,
// because that often repeats a secret of the request.
func (h *handlers) delivery(ctx context.Context, d state.Delivery) apigen.Delivery {
	out := apigen.Delivery{
		ID:            d.ID,
		WebhookID:     d.WebhookID,
		EventID:       d.EventID,
		EventType:     string(d.EventType),
		Status:        apigen.DeliveryStatus(d.Status()),
		Cause:         orNull(d.Dead),
		Test:          d.Test,
		CreatedAt:     responseTime(d.CreatedAt),
		NextAttemptAt: timeOrNull(d.NextAttemptAt),
		FinishedAt:    timeOrNull(d.FinishedAt),
		AttemptCount:  d.AttemptCount,
		Attempts:      mapSlice(d.Attempts, attempt),
	}
	if h.mayChangeWebhook(ctx, d.WebhookID) {
		out.Sent = orNull(d.Sent)
	} else {
		for i := range out.Attempts {
			out.Attempts[i].Response = nil
		}
	}
	if len(d.Event) > 0 {
		out.Event = new(object(d.Event))
	}
	return out
}

func attempt(a state.Attempt) apigen.DeliveryAttempt {
	return apigen.DeliveryAttempt{
		At: responseTime(a.At), DurationSeconds: a.Duration.Seconds(), Status: orNull(a.Status), Error: orNull(a.Error),
		Response: orNull(a.Response), RetryAfterSeconds: orNull(a.RetryAfter.Seconds()),
	}
}
