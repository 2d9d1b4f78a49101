package webhook

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxQueuedTests limits the test events that may be queued although the queue is full.
const maxQueuedTests = 100

// Test queues a webhook.test event.
func (e *Webhooks) Test(ctx context.Context, id string) (state.Delivery, error) {
	var queued *state.Delivery
	err := e.ledger.Change(ctx, func(d *state.Draft) error {
		w, err := e.find(&d.State, id)
		if err != nil {
			return err
		}
		if n := notify.CountPending(&d.State, w.ID); n >= e.opts.QueueLimit+maxQueuedTests {
			return fmt.Errorf("%d deliveries are pending: %w", n, model.ErrLimit)
		}
		event := model.Event{
			ID: newTestEventID(), Type: model.EventWebhookTest, Timestamp: d.Now.UTC(),
			Data: model.EventData{Epoch: d.Epoch, WebhookID: w.ID, URL: notify.PublicURL(w)},
		}
		body, err := json.Marshal(&event)
		if err != nil {
			return fmt.Errorf("encode test event: %w", err)
		}
		one := notify.NewDelivery(d.Now, w.ID, &event, body, "")
		one.Test = true
		one.Manual = true
		d.PutDelivery(one)
		queued = one
		return nil
	})
	if err != nil {
		return state.Delivery{}, err
	}
	return *queued, nil
}

// Retry makes a delivery due at once, with a fresh schedule. It also revives the dead ones that must arrive first.
func (e *Webhooks) Retry(ctx context.Context, id string) (state.Delivery, error) {
	seen, err := e.findDelivery(id)
	if err != nil {
		return state.Delivery{}, err
	}
	var again *state.Delivery
	err = e.ledger.Change(ctx, func(d *state.Draft) error {
		old := cmp.Or(d.Deliveries.Get(id), seen)
		w, err := e.find(&d.State, old.WebhookID)
		switch {
		case err != nil:
			return err
		case !w.Enabled && !old.Test:
			return fmt.Errorf("webhook %s: %w", w.ID, ErrWebhookDisabled)
		}
		for _, earlier := range notify.DeadPredecessors(&d.State, old) {
			d.PutDelivery(dueAgain(earlier, d.Now))
		}
		again = dueAgain(old, d.Now)
		if old.AttemptCount > 0 || old.Test || old.Dead != "" || old.NextAttemptAt.After(d.Now) {
			d.PutDelivery(again)
		} // otherwise its first attempt is due already
		return nil
	})
	if err != nil {
		return state.Delivery{}, err
	}
	return *again, nil
}

func dueAgain(old *state.Delivery, now time.Time) *state.Delivery {
	one := *old
	one.Dead = ""
	one.FinishedAt = time.Time{}
	one.NextAttemptAt = now.UTC()
	one.Manual = true
	one.FailuresInARow = 0
	return &one
}
