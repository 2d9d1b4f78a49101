package web

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

func (s *site) chosenWebhook(f *form) (webhook.Webhook, error) {
	w, err := s.Webhooks.Get(f.values.Get(paramWebhook))
	return w, missing(err, "No such webhook", "It was deleted meanwhile, or never registered.")
}

func webhookFacts(w *webhook.Webhook) []views.Fact {
	list := []views.Fact{
		{Name: "State", Text: endpointStatus(w).Label}, {Name: "Pending", Text: grouped(w.Counts.Pending)},
	}
	if w.Description != "" {
		list = append(list, views.Fact{Name: "Description", Text: w.Description})
	}
	return list
}

// askTest sends one test event.
func (s *site) askTest(f *form) (*question, error) {
	w, err := s.chosenWebhook(f)
	if err != nil {
		return nil, err
	}
	q := &question{seen: digest(w.ID), once: true}
	q.page = views.Confirm{
		Before: "Send a test to ", Name: w.URL, After: "?", Button: "Send a test", Facts: webhookFacts(&w),
		Consequences: []views.Sentence{
			sentence(words("One event of the type webhook.test is sent, signed like any other, once; a failure is not repeated.")),
			sentence(words("It stands in the delivery log with what the receiver answered.")),
		},
	}
	q.do = func(ctx context.Context) (outcome, error) {
		d, err := s.Webhooks.Test(ctx, w.ID)
		return outcome{
			result: views.Result{Tone: views.ToneInfo, Title: "A test is on its way", Text: d.ID}, objects: 1,
		}, err
	}
	return q, nil
}

// askRotate gives an endpoint a new secret, which is shown once.
func (s *site) askRotate(f *form) (*question, error) {
	w, err := s.chosenWebhook(f)
	if err != nil {
		return nil, err
	}
	// A form that is sent twice must not throw away a secret that still signs, at another replica neither.
	q := &question{seen: digest(w.ID, w.UpdatedAt.String(), w.OldSecretExpiresAt.String()), once: true}
	q.page = views.Confirm{
		Before: "Rotate the secret of ", Name: w.URL, After: "?", Button: "Rotate the secret", Danger: true,
		Facts: webhookFacts(&w),
		Consequences: []views.Sentence{
			sentence(words("A new secret is made and shown once, on the next page. Give it to the receiver.")),
			sentence(words("Until the overlap ends, every delivery carries the signatures of both secrets; then the old one signs no more.")),
		},
		Fields: []views.Field{{Name: paramOverlap, Kind: views.FieldSelect, Label: "Overlap", Choices: overlaps()}},
	}
	if w.OldSecretExpiresAt.After(s.Now()) {
		q.page.Warning = sentence(words("The previous secret is still valid. Rotating now revokes it immediately."))
	}
	q.do = func(ctx context.Context) (outcome, error) {
		overlap, err := time.ParseDuration(f.values.Get(paramOverlap))
		if err != nil {
			return outcome{}, model.Invalid("/overlap", "must be chosen")
		}
		rotated, err := s.Webhooks.RotateSecret(ctx, w.ID, webhook.RotateSecret{Overlap: &overlap})
		if err != nil {
			return outcome{}, err
		}
		return outcome{
			objects: 1, secret: &views.Secret{
				URL: rotated.URL, Value: rotated.Secret, Back: s.backURL(f), Until: s.untilOld(&rotated),
			},
		}, nil
	}
	return q, nil
}

func (s *site) untilOld(w *webhook.Webhook) *views.Instant {
	if w.OldSecretExpiresAt.IsZero() {
		return nil
	}
	return until(s.Now(), w.OldSecretExpiresAt)
}

func overlaps() []views.Choice {
	return []views.Choice{
		{Value: "24h", Label: "24 hours", Selected: true},
		{Value: "1h", Label: "1 hour"},
		{Value: "168h", Label: "7 days"},
		{Value: "0s", Label: "None: the old secret leaked"},
	}
}

// askEnable lets an endpoint be called again.
func (s *site) askEnable(f *form) (*question, error) {
	w, err := s.chosenWebhook(f)
	if err != nil {
		return nil, err
	}
	q := &question{seen: digest(w.ID, w.DisabledAt.String())}
	q.page = views.Confirm{
		Before: "Enable ", Name: w.URL, After: "?", Button: "Enable", Facts: webhookFacts(&w),
		Consequences: []views.Sentence{
			sentence(words("It hears of events from now on. What happened while it was disabled is not sent.")),
			sentence(words("Deliveries that waited are made: " + grouped(w.Counts.Pending) +
				". Its count of failures begins anew.")),
		},
	}
	if w.Enabled {
		q.already = alreadySo("The webhook is enabled", "")
	} else if w.DisabledReason != "" {
		q.page.Facts = append(q.page.Facts, views.Fact{Name: "Disabled because", Text: w.DisabledReason})
	}
	q.do = func(ctx context.Context) (outcome, error) { return s.switchWebhook(ctx, w.ID, true) }
	return q, nil
}

// askDisable stops calling an endpoint.
func (s *site) askDisable(f *form) (*question, error) {
	w, err := s.chosenWebhook(f)
	if err != nil {
		return nil, err
	}
	q := &question{seen: digest(w.ID, w.DisabledAt.String())}
	q.page = views.Confirm{
		Before: "Disable ", Name: w.URL, After: "?", Button: "Disable", Danger: true, Facts: webhookFacts(&w),
		Consequences: []views.Sentence{
			sentence(words("It is not called any more. Events that happen meanwhile are not sent to it, not even later.")),
			sentence(words("Deliveries that wait are held until it is enabled again: " + grouped(w.Counts.Pending) +
				".")),
		},
	}
	if !w.Enabled {
		q.already = alreadySo("The webhook is disabled", "")
	}
	q.do = func(ctx context.Context) (outcome, error) { return s.switchWebhook(ctx, w.ID, false) }
	return q, nil
}

func (s *site) switchWebhook(ctx context.Context, id string, on bool) (outcome, error) {
	_, err := s.Webhooks.Patch(ctx, id, webhook.Patch{Enabled: &on})
	title := "The webhook is disabled"
	if on {
		title = "The webhook is enabled"
	}
	return outcome{result: done(title), objects: 1}, err
}

// askRetry makes a delivery due at once.
func (s *site) askRetry(f *form) (*question, error) {
	d, err := s.Webhooks.Delivery(f.values.Get(paramMessage))
	if err != nil {
		return nil, missing(err, "No such delivery", "It has left the log: finished deliveries go by age.")
	}
	w, err := s.Webhooks.Get(d.WebhookID)
	if err != nil {
		return nil, missing(err, "No such webhook", "It was deleted meanwhile.")
	}
	q := &question{seen: digest(d.ID, d.Status())}
	q.page = views.Confirm{
		Before: "Deliver ", Name: string(d.EventType), After: " again?", Button: "Retry now",
		Facts: []views.Fact{
			{Name: "To", Text: w.URL},
			{Name: "Delivery", Text: d.ID},
			{Name: "State", Text: deliveryStatus(&d).Label},
			{Name: "Attempts", Text: grouped(d.AttemptCount)},
		},
		Consequences: []views.Sentence{
			sentence(words("It is due at once, with a fresh schedule of retries, under the same id: a receiver that has it already can tell.")),
		},
	}
	if !w.Enabled && !d.Test {
		_, q.page.Blocked = inWords(webhook.ErrWebhookDisabled)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := s.Webhooks.Retry(ctx, d.ID)
		return outcome{result: done("The delivery is due now"), objects: 1}, err
	}
	return q, nil
}
