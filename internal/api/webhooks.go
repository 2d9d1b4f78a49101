package api

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/webhook"
	"github.com/coordsvc/coordsvc/internal/wire"
)

// CreateWebhook implements apigen.StrictServerInterface.
func (h *handlers) CreateWebhook(
	ctx context.Context, request apigen.CreateWebhookRequestObject,
) (apigen.CreateWebhookResponseObject, error) {
	b := request.Body
	made, err := h.opts.Webhooks.Create(ctx, webhook.Registration{
		URL:         b.URL,
		EventTypes:  wire.Value(b.EventTypes),
		Groups:      wire.Value(b.Groups),
		Headers:     wire.Value(b.Headers),
		Description: wire.Value(b.Description),
		Secret:      wire.Value(b.Secret),
		Disabled:    b.Enabled != nil && !*b.Enabled,
	})
	if err != nil {
		return nil, err
	}
	return apigen.CreateWebhook201JSONResponse{
		Body:    endpoint(made),
		Headers: apigen.CreateWebhook201ResponseHeaders{Location: h.location("/v1/webhooks", made.ID)},
	}, nil
}

// ListWebhooks implements apigen.StrictServerInterface.
func (h *handlers) ListWebhooks(
	ctx context.Context, request apigen.ListWebhooksRequestObject,
) (apigen.ListWebhooksResponseObject, error) {
	at, err := page(request.Params.Limit, request.Params.Cursor)
	if err != nil {
		return nil, err
	}
	list, err := h.opts.Webhooks.List(ctx, at)
	if err != nil {
		return nil, err
	}
	return apigen.ListWebhooks200JSONResponse{
		Items: each(list.Items, endpoint), NextCursor: textOrNull(list.NextCursor), Total: list.Total,
	}, nil
}

// GetWebhook implements apigen.StrictServerInterface.
func (h *handlers) GetWebhook(
	ctx context.Context, request apigen.GetWebhookRequestObject,
) (apigen.GetWebhookResponseObject, error) {
	w, err := h.opts.Webhooks.Get(ctx, request.ID)
	if err != nil {
		return nil, err
	}
	return apigen.GetWebhook200JSONResponse(endpoint(w)), nil
}

// UpdateWebhook implements apigen.StrictServerInterface.
func (h *handlers) UpdateWebhook(
	ctx context.Context, request apigen.UpdateWebhookRequestObject,
) (apigen.UpdateWebhookResponseObject, error) {
	b := request.Body
	w, err := h.opts.Webhooks.Patch(ctx, request.ID, webhook.Patch{
		URL: b.URL, EventTypes: b.EventTypes, Groups: b.Groups, Headers: b.Headers, Description: b.Description,
		Enabled: b.Enabled,
	})
	if err != nil {
		return nil, err
	}
	return apigen.UpdateWebhook200JSONResponse(endpoint(w)), nil
}

// DeleteWebhook implements apigen.StrictServerInterface.
func (h *handlers) DeleteWebhook(
	ctx context.Context, request apigen.DeleteWebhookRequestObject,
) (apigen.DeleteWebhookResponseObject, error) {
	if err := h.opts.Webhooks.Delete(ctx, request.ID); err != nil {
		return nil, err
	}
	return apigen.DeleteWebhook204Response{}, nil
}

// TestWebhook implements apigen.StrictServerInterface.
func (h *handlers) TestWebhook(
	ctx context.Context, request apigen.TestWebhookRequestObject,
) (apigen.TestWebhookResponseObject, error) {
	d, err := h.opts.Webhooks.Test(ctx, request.ID)
	if err != nil {
		return nil, err
	}
	return apigen.TestWebhook202JSONResponse{
		Body:    delivery(d),
		Headers: apigen.TestWebhook202ResponseHeaders{Location: h.location("/v1/deliveries", d.ID)},
	}, nil
}

// RotateWebhookSecret implements apigen.StrictServerInterface.
func (h *handlers) RotateWebhookSecret(
	ctx context.Context, request apigen.RotateWebhookSecretRequestObject,
) (apigen.RotateWebhookSecretResponseObject, error) {
	var rotation webhook.RotateSecret
	if b := request.Body; b != nil {
		rotation.Secret = wire.Value(b.Secret)
		if b.OverlapSeconds != nil {
			overlap := duration(*b.OverlapSeconds)
			rotation.Overlap = &overlap
		}
	}
	w, err := h.opts.Webhooks.RotateSecret(ctx, request.ID, rotation)
	if err != nil {
		return nil, err
	}
	return apigen.RotateWebhookSecret200JSONResponse(endpoint(w)), nil
}

func endpoint(w webhook.Webhook) apigen.Webhook {
	return apigen.Webhook{
		ID:                 w.ID,
		URL:                w.URL,
		EventTypes:         orEmpty(w.EventTypes),
		Groups:             orEmpty(w.Groups),
		Headers:            orEmptyMap(w.Headers),
		Description:        w.Description,
		Enabled:            w.Enabled,
		DisabledReason:     textOrNull(w.DisabledReason),
		DisabledAt:         orNull(w.DisabledAt),
		CreatedAt:          shown(w.CreatedAt),
		UpdatedAt:          shown(w.UpdatedAt),
		OldSecretExpiresAt: orNull(w.OldSecretExpiresAt),
		Secret:             textOrNull(w.Secret),
		Counts: apigen.WebhookCounts{
			Pending:       w.Counts.Pending,
			Delivered:     w.Counts.Delivered,
			Dead:          w.Counts.Dead,
			FailingSince:  orNull(w.Counts.FailingSince),
			NextAttemptAt: orNull(w.Counts.NextAttemptAt),
		},
	}
}

// secondsOrNull is null for no time at all.
func secondsOrNull(d time.Duration) *float64 {
	if d == 0 {
		return nil
	}
	return seconds(&d)
}
