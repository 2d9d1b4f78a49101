package web

import (
	"cmp"
	"context"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// webhookConfirmation returns a confirmation about the webhook that the form names.
func (f *form) webhookConfirmation(button, title string, effects ...any) (*confirmation, *webhook.Webhook, error) {
	w, err := f.Webhooks.Get(f.values.Get(paramWebhook))
	q := newConfirmation(button, textf(title, name(f.webhookTitle(&w))), w.ID, w.DisabledAt.String())
	q.Effects = nodes(effects...)
	q.Facts = []views.Fact{
		fact("URL", when(w.Name != "", name(f.urlOf(&w)))),
		fact("Receiver", receiverOf(&w)), fact("Belongs to", webhookOwner(&w)),
		fact("State", f.endpointState(&w)), fact("Pending", w.Counts.Pending), fact("Description", name(w.Description)),
	}
	return q, &w, nameNotFound(err, "webhook")
}

// warnOfApply returns the warning for a dialog that changes a webhook, or nil if no file manages it.
func warnOfApply(w *webhook.Webhook) []node {
	return nodes(when(w.IsManaged(), textf("This webhook is managed by {}. The next apply undoes this change, "+
		"unless you also make it in the file.", managerOf(w.Origin))))
}

func (f *form) askTest() (*confirmation, error) {
	q, w, err := f.webhookConfirmation("Send a test", "Send a test to {}?",
		"One test message is sent, without retries.", "The delivery log shows the answer.")
	q.needsToken = true
	q.do = func(ctx context.Context) (outcome, error) {
		d, err := f.Webhooks.Test(ctx, w.ID)
		out := successOutcome("A test is on its way")
		out.Text = d.ID
		return out, err
	}
	return q, err
}

// askRotate builds the confirmation for rotating a webhook's secret. The new secret is shown once.
func (f *form) askRotate() (*confirmation, error) {
	q, w, err := f.webhookConfirmation("Rotate the secret", "Rotate the secret of {}?",
		"The next page shows the new secret once. Give it to the receiver.",
		"Until the overlap ends, every delivery carries the signatures of both secrets.")
	// If the form is sent twice, even to another replica, the second rotation must not discard a secret that is still
	// in use.
	q.seen = digest(w.ID, w.UpdatedAt.String(), w.OldSecretExpiresAt.String())
	q.needsToken = true
	q.Danger = true
	q.Fields = []views.Field{selectField(paramOverlap, "Overlap",
		"24h", "24 hours", "1h", "1 hour", "168h", "7 days", "0s", "None: the old secret leaked")}
	q.Warnings = nodes(
		when(
			w.OldSecretExpiresAt.After(f.Now()),
			"The previous secret is still valid. Rotating now revokes it immediately.",
		),
		when(w.IsManaged(), textf("This webhook is managed by {}. If its file has a secret, the next apply undoes "+
			"this change.", managerOf(w.Origin))),
	)
	q.do = func(ctx context.Context) (outcome, error) {
		overlap, err := f.duration(paramOverlap)
		if err != nil {
			return outcome{}, err
		}
		rotated, err := f.Webhooks.RotateSecret(ctx, w.ID, webhook.RotateSecret{Overlap: &overlap})
		old := cmp.Or(textf("The old one also signs until {}.", f.clock(rotated.OldSecretExpiresAt)),
			textf("The old one is revoked."))
		next := []views.Link{{Label: "I have it", Href: f.BasePath + f.back}}
		page := secretPage(textf("The new secret of {}", w.URL), rotated.Secret, old, next)
		return outcome{objects: 1, secret: page}, err
	}
	return q, err
}

func (f *form) askEnable() (*confirmation, error) {
	q, w, err := f.webhookConfirmation("Enable", "Enable {}?", "It gets new events, and its pending deliveries.",
		"It gets the open alarms, but no other event from the time while it was disabled.")
	return f.switchWebhook(q, w, true), err
}

func (f *form) askDisable() (*confirmation, error) {
	q, w, err := f.webhookConfirmation(
		"Disable",
		"Disable {}?",
		"It is not called any more. New events are not sent to it, not even later.",
		"Its pending deliveries wait until it is enabled.",
	)
	return f.switchWebhook(q, w, false), err
}

func (f *form) switchWebhook(q *confirmation, w *webhook.Webhook, on bool) *confirmation {
	result := pick(on, "The webhook is enabled", "The webhook is disabled")
	q.Danger = !on
	q.Warnings = warnOfApply(w)
	q.noChangeMessage = pick(on && w.Enabled || !on && !mayDisable(w), result, "")
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := f.Webhooks.Patch(ctx, w.ID, webhook.Patch{Enabled: &on})
		return successOutcome(result), err
	}
	return q
}

const (
	retryEffect = "A retry is due at once, with a fresh schedule. It keeps its id, so the receiver can detect a duplicate."
	retryOrder  = "Earlier events about the same work are sent first."
)

func (f *form) askRetry() (*confirmation, error) {
	d, err := f.Webhooks.Delivery(f.values.Get(paramMessage))
	w, gone := f.Webhooks.Get(d.WebhookID)
	q := newConfirmation("Retry now", textf("Deliver {} again?", string(d.EventType)), d.ID, d.Status())
	q.Effects = nodes(retryEffect, retryOrder)
	q.Facts = []views.Fact{
		fact("To", name(f.webhookTitle(&w))),
		fact("Delivery", name(d.ID)),
		fact("State", deliveryBadge(&d)),
		fact("Attempts", d.AttemptCount),
	}
	if !w.Enabled && !d.Test {
		_, q.Blocked = describeError(webhook.ErrWebhookDisabled)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := f.Webhooks.Retry(ctx, d.ID)
		return successOutcome("The delivery is due now"), err
	}
	return q, nameNotFound(cmp.Or(err, gone), "delivery")
}

// askRetryAll builds the confirmation for retrying a webhook's dead deliveries, up to listLimit at a time.
func (f *form) askRetryAll() (*confirmation, error) {
	q, w, err := f.webhookConfirmation(
		"Retry all dead",
		"Retry the dead deliveries of {}?",
		retryEffect,
		retryOrder,
	)
	if err != nil {
		return nil, err
	}
	dead, err := f.Webhooks.Deliveries(
		w.ID,
		webhook.DeliveriesRequest{Page: model.Page{Limit: listLimit}, Status: state.DeliveryDead},
	)
	q.Facts = append(q.Facts, fact("Dead", dead.Total))
	q.Warnings = nodes(when(dead.Total > listLimit, textf("One step retries {}. Repeat it for the rest.", listLimit)))
	if !w.Enabled {
		_, q.Blocked = describeError(webhook.ErrWebhookDisabled)
	} else if len(dead.Items) == 0 {
		q.noChangeMessage = "No delivery is dead"
	}
	slices.Reverse(dead.Items) // the oldest first
	c := selection[state.Delivery]{
		noun: "delivery", nouns: "deliveries", list: dead.Items,
		names: func(d *state.Delivery) (string, string, node) { return "", d.ID, nil },
	}
	q.do = func(ctx context.Context) (outcome, error) {
		return c.applyToEach(resultMessages{many: "%s due now"}, func(d *state.Delivery) (bool, error) {
			_, err := f.Webhooks.Retry(ctx, d.ID)
			return true, err
		})
	}
	return q, err
}
