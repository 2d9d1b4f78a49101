package web

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// hooks is the webhooks of a stage; only what pages read is there.
type hooks struct {
	Webhooks

	stage      *stage
	endpoints  []webhook.Webhook
	deliveries []state.Delivery
	silences   []state.Silence
	// away fails every call.
	away bool
}

func (h *hooks) TroubleFirst(page model.Page) (model.List[webhook.Webhook], error) {
	if h.away {
		return model.List[webhook.Webhook]{}, fmt.Errorf("webhooks are not loaded yet: %w", model.ErrUnavailable)
	}
	return paged(h.stage, page.Cursor, model.List[webhook.Webhook]{
		Items: slices.Clone(h.endpoints), Total: len(h.endpoints),
	})
}

func (h *hooks) Get(id string) (webhook.Webhook, error) {
	for _, w := range h.endpoints {
		if w.ID == id {
			return w, nil
		}
	}
	return webhook.Webhook{}, fmt.Errorf("webhook %s: %w", id, model.ErrNotFound)
}

func (h *hooks) Deliveries(
	id string, req webhook.DeliveriesRequest,
) (model.List[state.Delivery], error) {
	var l model.List[state.Delivery]
	for _, d := range h.deliveries {
		if d.WebhookID == id && (req.Status == "" || req.Status == d.Status()) {
			l.Items = append(l.Items, d)
		}
	}
	l.Total = len(l.Items)
	return paged(h.stage, req.Cursor, l)
}

func (h *hooks) Delivery(id string) (state.Delivery, error) {
	for _, d := range h.deliveries {
		if d.ID == id {
			return d, nil
		}
	}
	return state.Delivery{}, fmt.Errorf("delivery %s: %w", id, model.ErrNotFound)
}

func (h *hooks) ActiveSilences() []state.Silence {
	return slices.DeleteFunc(slices.Clone(h.silences), func(s state.Silence) bool { return !s.Active(now) })
}

func (h *hooks) Silence(id string) (state.Silence, error) {
	for _, s := range h.silences {
		if s.ID == id {
			return s, nil
		}
	}
	return state.Silence{}, fmt.Errorf("silence %s: %w", id, model.ErrNotFound)
}

// silencing has two silences, one of them about a hostile name.
func silencing() *stage {
	s := hooked()
	s.hooks.silences = []state.Silence{
		{
			ID: "sil_1", Group: "orders", InstanceID: "worker-eu-*", Reason: "new kernel", CreatedAt: ago(time.Hour),
			Until: now.Add(time.Hour), Silenced: 12,
		},
		{
			ID: "sil_2", Subscription: "<script>alert(1)</script>*", Reason: "<b>disks</b>", CreatedAt: ago(time.Hour),
			Until: now.Add(50 * time.Hour),
		},
		{ID: "sil_3", Group: "billing", Reason: "over", CreatedAt: ago(2 * time.Hour), Until: ago(time.Hour)},
	}
	return s
}

// hooked has endpoints and deliveries in every state.
func hooked() *stage {
	s := rollout()
	h := &hooks{stage: s}
	s.hooks = h
	h.endpoints = []webhook.Webhook{
		{
			ID: "wh_1", URL: "https://automation.example/coordsvc", EventTypes: []string{"orphan.*"},
			Description: "Scales the fleet", Groups: []string{"orders", "billing"},
			Headers: map[string]string{"X-Team": "[redacted]", "Authorization": "[redacted]"}, Enabled: true,
			CreatedAt: ago(90 * time.Hour), UpdatedAt: ago(2 * time.Hour), OldSecretExpiresAt: now.Add(22 * time.Hour),
			Counts: webhook.Counts{
				Pending: 2, Delivered: 1204, Dead: 1, NextAttemptAt: now.Add(25 * time.Second),
			},
		},
		{
			ID: "wh_2", URL: "https://pager.example/v2/enqueue?routing=eu",
			EventTypes: []string{"peer.stale", "peer.terminated", "group.*", "subscription.*", "leader.changed"},
			Enabled:    true, CreatedAt: ago(50 * time.Hour), UpdatedAt: ago(50 * time.Hour),
			Counts: webhook.Counts{
				Pending: 31, Delivered: 40, FailingSince: ago(47 * time.Minute),
				NextAttemptAt: now.Add(4*time.Minute + 8*time.Second),
			},
		},
		{
			ID: "wh_3", URL: "http://10.0.0.9:9000/hook", EventTypes: []string{"*"}, Enabled: false,
			DisabledReason: "the endpoint answered 410", DisabledAt: ago(26 * time.Hour),
			CreatedAt: ago(400 * time.Hour), UpdatedAt: ago(26 * time.Hour),
			Counts: webhook.Counts{Pending: 7, Delivered: 12, Dead: 3, NextAttemptAt: ago(time.Hour)},
		},
	}
	body := json.RawMessage(`{"id":"evt_03","type":"orphan.detected","timestamp":"2026-03-14T12:03:04Z","data":{"group":"orders","instance_id":"orders-worker-7d9f4-9bbrt","uncovered":["orders.audit"]}}`)
	h.deliveries = []state.Delivery{
		{
			ID: "msg_1", WebhookID: "wh_1", EventID: "evt_01", EventType: "orphan.claimed",
			CreatedAt: ago(time.Second), NextAttemptAt: now,
		},
		{
			ID: "msg_2", WebhookID: "wh_1", EventID: "evt_02", EventType: "orphan.detected",
			CreatedAt: ago(7 * time.Second), NextAttemptAt: now.Add(25 * time.Second),
			AttemptCount: 3,
			Attempts: []state.Attempt{
				{
					At: ago(7 * time.Second), Error: "dial tcp 10.0.0.7:443: connect: connection refused",
					Duration: 3 * time.Millisecond,
				},
				{At: ago(6 * time.Second), Error: "no answer within 15s", Duration: 15 * time.Second},
				{
					At: ago(5 * time.Second), Status: 503, Error: "the receiver answered 503",
					Duration: 812 * time.Millisecond, Response: "<html>\\n<h1>busy</h1>\\nplease come back later",
					RetryAfter: 30 * time.Second,
				},
			},
		},
		{
			ID: "msg_3", WebhookID: "wh_1", EventID: "evt_03", EventType: "orphan.detected",
			CreatedAt: ago(22 * time.Second), FinishedAt: ago(22 * time.Second),
			AttemptCount: 1, Attempts: []state.Attempt{
				{At: ago(22 * time.Second), Status: 204, Duration: 41 * time.Millisecond},
			},
		},
		{
			ID: "msg_4", WebhookID: "wh_1", EventID: "evt_04", EventType: "orphan.escalated",
			Dead: notify.DeadExhausted, CreatedAt: ago(80 * time.Hour),
			FinishedAt: ago(4 * time.Hour), AttemptCount: 214,
			Attempts: []state.Attempt{
				{At: ago(4 * time.Hour), Status: 500, Duration: 2 * time.Second, Response: "oops"},
			},
		},
		{
			ID: "msg_5", WebhookID: "wh_1", EventID: "evt_test_5", EventType: "webhook.test", Test: true,
			CreatedAt: ago(89 * time.Hour), FinishedAt: ago(89 * time.Hour),
			AttemptCount: 1, Attempts: []state.Attempt{
				{At: ago(89 * time.Hour), Status: 200, Duration: 120 * time.Millisecond, Response: "ok"},
			},
		},
		{
			ID: "msg_6", WebhookID: "wh_3", EventID: "evt_06", EventType: "peer.joined",
			CreatedAt: ago(27 * time.Hour), NextAttemptAt: ago(time.Hour),
		},
	}
	for i := range h.deliveries {
		h.deliveries[i].Event = body
	}
	return s
}

// hostileHooks answers with markup wherever a receiver or a registrant may write.
func hostileHooks() *stage {
	s := hostile()
	evil := `"><script>alert(1)</script>`
	s.hooks = &hooks{
		stage: s,
		endpoints: []webhook.Webhook{{
			ID: `"><script>`, URL: `javascript:alert(1)//"><img src=x>`, EventTypes: []string{evil},
			Groups: []string{evil}, Description: evil, Headers: map[string]string{evil: "[redacted]"},
			DisabledReason: evil, DisabledAt: ago(time.Minute), CreatedAt: now, UpdatedAt: now,
		}},
		deliveries: []state.Delivery{{
			ID: `"><i>`, WebhookID: `"><script>`, EventID: evil,
			EventType: model.EventType(evil), CreatedAt: now,
			AttemptCount: 1, Event: json.RawMessage(`{"</code><script>":"<img>"}`),
			Attempts: []state.Attempt{
				{At: now, Status: 200, Response: `</code></pre><script>alert(1)</script>`, Error: evil},
			},
		}},
	}
	return s
}
