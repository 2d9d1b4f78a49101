package webhook

import (
	"cmp"
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	pingEvery = time.Minute
	// pingID is the delivery id under which a running ping is tracked.
	pingID = "ping"
)

func (c *scheduler) isPingDue() bool {
	stepsBack := c.w.PingedAt.After(c.now) // the clock was set back, or the last leader's was ahead
	return c.w.Format == state.FormatPing && c.w.Enabled && notify.CanWarnPeople(c.v) &&
		!c.waitFor(c.pausedUntil) && (stepsBack || !c.waitFor(c.w.PingedAt.Add(pingEvery)))
}

// ping calls a dead man's switch. It first stores a change, so that a ping proves that the store works.
func (e *Webhooks) ping(ctx context.Context, id string) attemptResult {
	const retryAfter = 5 * time.Second
	end := attemptResult{webhook: id, id: pingID}
	if err := e.changeAsService(ctx, id, func(w *state.Webhook, now time.Time) { w.PingedAt = now }); err != nil {
		end.pacedUntil = e.opts.Now().Add(retryAfter)
		return end
	}
	w := e.ledger.View().Webhooks.Get(id)
	if w == nil {
		return end
	}
	a, v, err := e.client.send(ctx, w, &state.Delivery{ID: newTestEventID(), WebhookID: id}, nil)
	e.opts.Metrics.Attempt(v.outcome, a.Duration)
	if err != nil || v.success && w.FailingSince.IsZero() {
		return end
	}
	var failingSince time.Time
	var failed *state.Attempt
	if !v.success {
		failingSince, failed = cmp.Or(w.FailingSince, a.At.UTC()), &a
		if w.FailingSince.IsZero() {
			e.log.WarnContext(ctx, "ping failed", "webhook_id", id, "error", a.Error)
		}
	}
	// If this is not stored, the next ping tries again.
	_ = e.changeAsService(ctx, id, func(w *state.Webhook, _ time.Time) {
		w.FailingSince, w.FailedPing = failingSince, failed
	})
	return end
}

// changeAsService changes a webhook's record for the service itself, so without validation or an audit record.
func (e *Webhooks) changeAsService(ctx context.Context, id string, change func(*state.Webhook, time.Time)) error {
	return e.ledger.Change(ctx, func(d *state.Draft) error {
		old, err := e.find(&d.State, id)
		if err != nil {
			return err
		}
		w := *old
		change(&w, d.Now.UTC())
		d.PutWebhook(&w)
		return nil
	})
}

// plainGet sends a GET without a body, which is the only request that Healthchecks, Cronitor and all versions of Uptime
// Kuma accept.
func plainGet(*state.Webhook, *message) []any { return []any{nil} }

func checkPing(w *state.Webhook, f *fieldErrors) {
	if len(w.EventTypes) > 0 {
		f.add("/event_types", "must be left out, because a dead man's switch gets no events")
	}
}
