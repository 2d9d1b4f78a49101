package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

func (h *handlers) webhooks(ctx context.Context) *webhook.Webhooks {
	return h.opts.Webhooks.For(auth.TeamOf(ctx))
}

func (h *handlers) CreateWebhook(
	ctx context.Context, r apigen.CreateWebhookRequestObject,
) (apigen.CreateWebhookResponseObject, error) {
	made, err := h.webhooks(ctx).Create(ctx, registration(r.Body))
	return apigen.CreateWebhook201JSONResponse{
		Body:    h.webhookResponse(ctx, made),
		Headers: apigen.CreateWebhook201ResponseHeaders{Location: h.location("/v1/webhooks", made.ID)},
	}, err
}

func registration(b *apigen.WebhookRequest) webhook.Registration {
	return webhook.Registration{
		URL:         b.URL,
		EventTypes:  wire.Value(b.EventTypes),
		Groups:      wire.Value(b.Groups),
		Headers:     wire.Value(b.Headers),
		Description: wire.Value(b.Description),
		Secret:      wire.Value(b.Secret),
		Format:      wire.Value(b.Format),
		RoutingKey:  wire.Value(b.RoutingKey),
		Template:    wire.Value(b.Template),
		RemindEvery: wire.Duration(wire.Value(b.RemindEverySeconds)),
		Concurrency: wire.Value(b.Concurrency),
		Disabled:    b.Enabled != nil && !*b.Enabled,
		Source:      wire.Value(b.Source),
		Applied:     wire.Value(b.Applied),
	}
}

func (h *handlers) PutWebhook(
	ctx context.Context, r apigen.PutWebhookRequestObject,
) (apigen.PutWebhookResponseObject, error) {
	change, err := h.webhooks(ctx).Put(ctx, r.ID, registration(r.Body), wire.Value(r.Params.DryRun))
	return apigen.PutWebhook200JSONResponse{
		Webhook: h.webhookResponse(ctx, change.Webhook), Created: change.Created,
		Changes: mapSlice(change.Fields, func(c webhook.FieldChange) apigen.FieldChange {
			return apigen.FieldChange{Field: c.Field, From: orNull(c.From), To: orNull(c.To)}
		}),
	}, err
}

func (h *handlers) ListWebhooks(
	ctx context.Context, r apigen.ListWebhooksRequestObject,
) (apigen.ListWebhooksResponseObject, error) {
	list, err := h.webhooks(ctx).List(page(r.Params.Limit, r.Params.Cursor))
	show := func(w webhook.Webhook) apigen.Webhook { return h.webhookResponse(ctx, w) }
	return apigen.ListWebhooks200JSONResponse{
		Items: mapSlice(list.Items, show), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func (h *handlers) GetWebhook(
	ctx context.Context, r apigen.GetWebhookRequestObject,
) (apigen.GetWebhookResponseObject, error) {
	w, err := h.webhooks(ctx).Get(r.ID)
	return apigen.GetWebhook200JSONResponse(h.webhookResponse(ctx, w)), err
}

func (h *handlers) UpdateWebhook(
	ctx context.Context, r apigen.UpdateWebhookRequestObject,
) (apigen.UpdateWebhookResponseObject, error) {
	b := r.Body
	w, err := h.webhooks(ctx).Patch(ctx, r.ID, webhook.Patch{
		URL: b.URL, EventTypes: b.EventTypes, Groups: b.Groups, Headers: b.Headers, Description: b.Description,
		Enabled: b.Enabled, Format: b.Format, RoutingKey: b.RoutingKey, Template: b.Template,
		RemindEvery: optional(b.RemindEverySeconds, wire.Duration), Concurrency: b.Concurrency,
		Name: b.Name, Source: b.Source,
	})
	return apigen.UpdateWebhook200JSONResponse(h.webhookResponse(ctx, w)), err
}

func (h *handlers) DeleteWebhook(
	ctx context.Context, r apigen.DeleteWebhookRequestObject,
) (apigen.DeleteWebhookResponseObject, error) {
	return apigen.DeleteWebhook204Response{}, h.webhooks(ctx).Delete(ctx, r.ID)
}

func (h *handlers) TestWebhook(
	ctx context.Context, r apigen.TestWebhookRequestObject,
) (apigen.TestWebhookResponseObject, error) {
	d, err := h.webhooks(ctx).Test(ctx, r.ID)
	return apigen.TestWebhook202JSONResponse{
		Body:    h.delivery(ctx, d),
		Headers: apigen.TestWebhook202ResponseHeaders{Location: h.location("/v1/deliveries", d.ID)},
	}, err
}

func (h *handlers) RotateWebhookSecret(
	ctx context.Context, r apigen.RotateWebhookSecretRequestObject,
) (apigen.RotateWebhookSecretResponseObject, error) {
	b := wire.Value(r.Body)
	rotation := webhook.RotateSecret{Secret: wire.Value(b.Secret), Overlap: optional(b.OverlapSeconds, wire.Duration)}
	w, err := h.webhooks(ctx).RotateSecret(ctx, r.ID, rotation)
	return apigen.RotateWebhookSecret200JSONResponse(h.webhookResponse(ctx, w)), err
}

func (h *handlers) mayChangeWebhook(ctx context.Context, webhookID string) bool {
	p := auth.From(ctx).For(auth.Admin)
	return p.Scope.Allows(auth.Admin) && h.reachesWebhook(p, webhookID)
}

// reachesWebhook reports whether a webhook that the caller may read is also among those of one of the caller's roles.
func (h *handlers) reachesWebhook(role auth.Principal, webhookID string) bool {
	if role.Entries == nil { // the caller has only this role
		return true
	}
	_, err := h.opts.Webhooks.For(role.Team()).Get(webhookID)
	return err == nil
}

// isPrunable is also true for an operator, who may not remove the webhook, so that `apply` can refuse to begin.
func (h *handlers) isPrunable(ctx context.Context, w *webhook.Webhook) bool {
	p := auth.From(ctx).For(auth.Operator).For(auth.Admin)
	return w.AppliedBy == p.Team().Applier() && h.reachesWebhook(p, w.ID)
}

// webhookResponse converts a webhook for a response. Only a caller who may change the URL sees more than its host,
// because the rest often holds a key.
func (h *handlers) webhookResponse(ctx context.Context, w webhook.Webhook) apigen.Webhook {
	editable := h.mayChangeWebhook(ctx, w.ID)
	if editable {
		w.URL = w.AdminURL
	} else {
		w.Template = ""
	}
	return apigen.Webhook{
		ID:                 w.ID,
		Name:               orNull(w.Name),
		Source:             orNull(w.Source),
		AppliedBy:          orNull(string(w.AppliedBy)),
		Prunable:           orNull(h.isPrunable(ctx, &w)),
		Editable:           orNull(editable),
		OfTeam:             orNull(w.OfTeam),
		URL:                w.URL,
		Format:             orNull(w.Format),
		Template:           orNull(w.Template),
		RemindEverySeconds: orNull(w.RemindEvery.Seconds()),
		Concurrency:        orNull(w.Concurrency),
		PingedAt:           timeOrNull(w.PingedAt),
		BrokenSince:        timeOrNull(w.BrokenSince),
		BrokenReason:       orNull(w.BrokenReason),
		AddedBy:            orNull(w.AddedBy),
		PausedUntil:        timeOrNull(w.PausedUntil),
		EventTypes:         orEmpty(w.EventTypes),
		Groups:             orEmpty(w.Groups),
		Headers:            orEmptyMap(w.Headers),
		Description:        w.Description,
		Enabled:            w.Enabled,
		DisabledReason:     orNull(w.DisabledReason),
		DisabledAt:         timeOrNull(w.DisabledAt),
		CreatedAt:          responseTime(w.CreatedAt),
		UpdatedAt:          responseTime(w.UpdatedAt),
		OldSecretExpiresAt: timeOrNull(w.OldSecretExpiresAt),
		Secret:             orNull(w.Secret),
		Counts: apigen.WebhookCounts{
			Pending:       w.Counts.Pending,
			Delivered:     w.Counts.Delivered,
			Dead:          w.Counts.Dead,
			Dropped:       orNull(w.Counts.Dropped),
			FailingSince:  timeOrNull(w.Counts.FailingSince),
			NextAttemptAt: timeOrNull(w.Counts.NextAttemptAt),
		},
	}
}
