package web

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

func deliveryColumns() []views.Column {
	return []views.Column{
		{Name: "Event"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Last attempt", Width: views.WidthOwner, Wide: true},
		{Name: "Time", Width: views.WidthWhen, Wide: true},
	}
}

func (p *screen) deliveryRow(d *state.Delivery) views.Row {
	last := dim("none yet")
	if n := len(d.Attempts); n > 0 {
		last = all(attemptText(&d.Attempts[n-1]), subline(plural(d.AttemptCount, "1 attempt", "{} attempts")))
	}
	return row(
		elementID("m", d.ID),
		all(
			p.linkTo(p.at("/webhooks/deliveries/"+url.PathEscape(d.ID)), d.EventType),
			subline(p.subjectOf(d)),
			span("flag", when(d.Test, "test")),
		),
		all(deliveryBadge(d), subline(enumWords(d.Dead))),
		last,
		all(p.ago(d.CreatedAt), when(d.Status() == state.DeliveryPending, subline(p.nextAttempt(d.NextAttemptAt)))),
	)
}

// subjectOf names the group and the worker of a delivery's event.
func (p *screen) subjectOf(d *state.Delivery) node {
	e, err := notify.EventOf(d)
	if err != nil || e.Data.Group == "" {
		return nil
	}
	return join(" · ", nodes(p.groupLink(e.Data.Group), p.peerLink(e.Data.Group, e.Data.InstanceID)))
}

func deliveryBadge(d *state.Delivery) node {
	// A message about an alarm is marked as delivered if it became redundant before an attempt succeeded.
	if n := len(d.Attempts); d.Status() == state.DeliveryDelivered && n > 0 && d.Attempts[n-1].Error != "" {
		return views.Badge(status(toneNeutral, "No longer needed"))
	}
	return badge(d.Status(), map[string]string{
		state.DeliveryPending: toneAttention, state.DeliveryDelivered: toneGood, state.DeliveryDead: toneWarning,
	})
}

func attemptText(a *state.Attempt) node {
	good := a.Status >= 200 && a.Status < 300 && a.Error == ""
	return coloured(
		pick(good, toneGood, toneWarning),
		pick(a.Status == 0, name(a.Error), all(a.Status, http.StatusText(a.Status))),
	)
}

// attempt renders one call. A response often repeats a secret of the request, so only an editor sees it.
func (p *screen) attempt(w *webhook.Webhook, a *state.Attempt) node {
	hint := strings.TrimLeft(strings.TrimPrefix(a.Error, "the receiver answered "+strconv.Itoa(a.Status)), ":;, ")
	return all(span("at", p.clock(a.At)), block("",
		all(attemptText(a), dim(durationText(a.Duration)),
			dim(textf(pick(a.URLNumber == w.URLNumber, "to {}", "to an earlier URL, {}"), a.To)),
			when(a.RetryAfter > 0, dim(textf("asked to wait {}", durationText(a.RetryAfter))))),
		when(a.Status != 0, block("late", name(hint))),
		when(a.Response != "" && p.mayDoTo("edit-webhook", paramWebhook, w.ID), views.Code(a.Response))))
}

// delivery renders the page of one delivery with its attempts.
func (p *screen) delivery() []node {
	d, err := p.Webhooks.Delivery(p.id)
	w, gone := p.Webhooks.Get(d.WebhookID)
	if p.failed(nameNotFound(cmp.Or(err, gone), "delivery")) {
		return nil
	}
	p.setRecordTitle(string(d.EventType), "All deliveries of this webhook", p.endpointAt(w.ID))
	var attempts []node
	for _, a := range slices.Backward(d.Attempts) {
		attempts = append(attempts, p.attempt(&w, &a))
	}
	mayEdit := p.mayDoTo("edit-webhook", paramWebhook, w.ID)
	next := pick(w.Enabled, p.nextAttempt(d.NextAttemptAt), textf("held: the webhook is disabled"))
	return []node{
		views.Detail(
			"delivery",
			all(d.EventType, subline(textf("to {}", p.webhookTitle(&w)), "·", receiverOf(&w))),
			block(
				"state",
				deliveryBadge(&d),
				dim(enumWords(d.Dead)),
				when(d.Status() == state.DeliveryPending, span("", next)),
				span("flag", when(d.Test, "test")),
			),
			views.Buttons(pick(w.Enabled || d.Test, p.actionLink("Retry now", "retry", paramMessage, d.ID), nil)),
			views.Facts(fact("Id", name(d.ID)), fact("Event", name(d.EventID)), fact("Created", p.clock(d.CreatedAt)),
				fact("Finished", p.clock(d.FinishedAt))),
			section("Attempts", cmp.Or(items("attempts", attempts), dim("None yet.")),
				dim(plural(d.AttemptCount-len(d.Attempts), "and 1 earlier attempt", "and {} earlier attempts"))),
			section("What was sent", when(mayEdit, code([]byte(d.Sent)))),
			section(pick(w.Format == "", "Body", "The event that caused it"), code(d.Event)),
		),
	}
}
