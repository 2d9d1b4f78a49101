package web

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

const endpointsPerPage, deliveriesPerPage = 50, 20

// webhooks renders the page of webhooks, with the counts of their deliveries.
func (p *screen) webhooks() []node {
	list, err := p.Webhooks.List(p.page(endpointsPerPage))
	p.failed(err)
	t := table(p, "endpoints", "Webhooks", endpointColumns(), list,
		func(w *webhook.Webhook) views.Row {
			c := w.Counts
			test := p.actionLink("Send a test", "test", paramWebhook, w.ID, paramBack, p.endpointAt(w.ID).String())
			edit := p.actionLink("Edit", "edit-webhook", paramWebhook, w.ID)
			return row(
				elementID("w", w.ID),
				all(p.linkTo(p.endpointAt(w.ID), name(p.urlOf(w))),
					subline(name(cmp.Or(w.Name, w.ID)), w.Format, name(w.Description)),
					span("flag", when(w.OfTeam, "a team's")), span("flag", when(w.IsManaged(), "from a file"))),
				p.endpointState(
					w,
				),
				all(
					name(joinFirst(w.EventTypes, namesShown)),
					subline(textf("in {}", joinFirst(w.Groups, namesShown))),
				),
				all(
					pick(
						w.PingedAt.IsZero(),
						textf("{} delivered", c.Delivered),
						textf("last ping {}", p.ago(w.PingedAt)),
					),
					subline(plural(c.Pending, "1 pending", "{} pending")),
					when(
						w.Enabled,
						subline(p.nextAttempt(c.NextAttemptAt)),
					),
					subline(coloured(toneWarning, plural(c.Dead, "1 dead", "{} dead"))),
					subline(coloured(toneWarning, plural(c.Dropped, "1 dropped", "{} dropped"))),
					rowActions(slices.Concat(p.retryAllAction(w), edit, test), w.URL),
				),
			)
		}).ifEmpty(block("text", "No webhooks yet. One sends orphans to your program, or alarms to Slack, Teams or PagerDuty:"),
		views.Snippet("command", "coordsvc webhook add https://hooks.slack.com/services/… --format slack"))
	t.Form = views.Buttons(p.actionLink("Add a webhook", "add-webhook"))
	if p.reader.isLimited() {
		return []node{t.note(dim("These are your team's. The service's admin may have registered more."))}
	}
	return columns([]node{t},
		p.events(eventFilter{types: "webhook.*", none: "No webhook was disabled recently.", allGroups: true}))
}

func endpointColumns() []views.Column {
	return []views.Column{
		{Name: "Webhook"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Events", Width: views.WidthEvents, Wide: true},
		{Name: "Deliveries", Width: views.WidthWhen, Wide: true},
	}
}

// urlOf returns as much of a webhook's URL as the user may see. The query often has a key, so no page shows it.
func (p *screen) urlOf(w *webhook.Webhook) string {
	u, err := url.Parse(w.AdminURL)
	if err != nil || u.Host == "" || !p.mayDoTo("edit-webhook", paramWebhook, w.ID) {
		return w.URL
	}
	return u.Scheme + "://" + u.Host + u.Path
}

// webhookOwner says whose webhook it is. A team has no name, so its groups stand for it.
func webhookOwner(w *webhook.Webhook) node {
	if !w.OfTeam {
		return textf("the service's admin")
	}
	return cmp.Or(textf("the team of {}", joinFirst(w.Groups, namesShown)), textf("a team"))
}

// managerOf names the command that manages a workload or a webhook. It returns nil for one that was made by hand.
func managerOf(o model.Origin) node {
	return when(o.IsManaged(), span("command", "coordsvc apply", textf("--source {}", o.Source)))
}

func (v view) endpointAt(id string) view { return v.at("/webhooks/" + url.PathEscape(id)) }

func (m renderTime) nextAttempt(at time.Time) node { return textf("next attempt {}", m.clock(at)) }

func (m renderTime) endpointState(w *webhook.Webhook) node {
	switch {
	case !w.BrokenSince.IsZero():
		return all(
			views.Badge(status(toneAlarm, "Broken")),
			subline(name(w.DisabledReason)),
			subline(m.ago(w.BrokenSince)),
		)
	case !w.Enabled:
		return all(views.Badge(status(toneNeutral, "Disabled")), subline(name(w.DisabledReason)),
			subline(m.ago(w.DisabledAt)))
	case !w.Counts.FailingSince.IsZero():
		return all(views.Badge(status(toneWarning, "Failing")), subline(textf("for {}", m.age(w.Counts.FailingSince))))
	}
	return views.Badge(status(toneGood, "Enabled"))
}

// mayDisable reports whether to offer the action "Disable". It is also offered for a disabled webhook that still has
// its alarm, because disabling it by hand ends that alarm.
func mayDisable(w *webhook.Webhook) bool { return w.Enabled || !w.BrokenSince.IsZero() }

func (p *screen) retryAllAction(w *webhook.Webhook) []views.Link {
	return pick(w.Enabled && w.Counts.Dead > 0, p.actionLink("Retry all dead", "retry-all", paramWebhook, w.ID), nil)
}

// endpoint renders the page of one webhook with its deliveries.
func (p *screen) endpoint() []node {
	w, err := p.Webhooks.Get(p.id)
	if p.failed(nameNotFound(err, "webhook")) {
		return nil
	}
	list, err := p.Webhooks.Deliveries(
		p.id,
		webhook.DeliveriesRequest{Page: p.page(deliveriesPerPage), Status: p.get(paramState)},
	)
	p.failed(err)
	p.setRecordTitle("Webhook", "All webhooks", p.at("/webhooks"))
	on := func(label, action string) []views.Link { return p.actionLink(label, action, paramWebhook, w.ID) }
	return []node{
		views.Detail(
			"endpoint",
			name(p.urlOf(&w)),
			block("dim", join(" · ", nodes(name(w.Name), name(w.Description)))),
			block("state", p.endpointState(&w)),
			block("text", name(w.BrokenReason)),
			views.Buttons(
				slices.Concat(p.retryAllAction(&w), on("Edit", "edit-webhook"), on("Send a test", "test"),
					on("Rotate the secret", "rotate-secret"),
					pick(w.Enabled, nil, on("Enable", "enable")), pick(mayDisable(&w), on("Disable", "disable"), nil),
					on("Remove", "remove-webhook")),
			),
			views.Facts(
				fact("Id", name(w.ID)),
				fact("Belongs to", webhookOwner(&w)),
				fact("Managed by", managerOf(w.Origin)),
				fact("Pending", w.Counts.Pending),
				fact("Delivered", w.Counts.Delivered),
				fact(
					"Dead",
					w.Counts.Dead,
				),
				fact("Dropped", when(w.Counts.Dropped > 0, textf("{}, because the queue was full", w.Counts.Dropped))),
				fact("Calls at once", when(w.Concurrency > 0, w.Concurrency)),
				fact("Reminders", when(w.RemindEvery > 0, textf("every {}", durationText(w.RemindEvery)))),
				fact("Last ping", p.clock(w.PingedAt)),
				fact("Registered", p.clock(w.CreatedAt)),
				fact("Added by", name(w.AddedBy)),
				fact("Changed", p.clock(w.UpdatedAt)),
				fact("Old secret signs until", p.clock(w.OldSecretExpiresAt)),
			),
			section("Event types", items("tags", each(w.EventTypes, name))),
			section("Groups", items("tags", each(w.Groups, name))),
			section("Headers", pairs(w.Headers)),
		),
		table(p, "deliveries", "Deliveries", deliveryColumns(), list, p.deliveryRow).
			links(p.choices(p.control(paramState), p.get(paramState))...).
			ifEmpty(pick(p.has(paramState), "No delivery is in this state.", "Nothing was sent yet.")),
	}
}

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

// delivery renders the page of one delivery with its attempts.
func (p *screen) delivery() []node {
	d, err := p.Webhooks.Delivery(p.id)
	w, gone := p.Webhooks.Get(d.WebhookID)
	if p.failed(nameNotFound(cmp.Or(err, gone), "delivery")) {
		return nil
	}
	p.setRecordTitle(string(d.EventType), "All deliveries of this webhook", p.endpointAt(w.ID))
	showsResponses := p.mayDoTo("edit-webhook", paramWebhook, w.ID) // they often repeat a secret of the request
	var attempts []node
	for _, a := range slices.Backward(d.Attempts) {
		hint := strings.TrimLeft(strings.TrimPrefix(a.Error, "the receiver answered "+strconv.Itoa(a.Status)), ":;, ")
		attempts = append(attempts, all(span("at", p.clock(a.At)), block(
			"",
			all(
				attemptText(&a),
				dim(durationText(a.Duration)),
				dim(textf(pick(a.URLNumber == w.URLNumber, "to {}", "to an earlier URL, {}"), a.To)),
				when(a.RetryAfter > 0, dim(textf("asked to wait {}", durationText(a.RetryAfter)))),
			),
			when(a.Status != 0, block("late", name(hint))),
			when(showsResponses && a.Response != "", views.Code(a.Response)),
		)))
	}
	next := pick(w.Enabled, p.nextAttempt(d.NextAttemptAt), textf("held: the webhook is disabled"))
	return []node{
		views.Detail(
			"delivery",
			all(d.EventType, subline(textf("for the webhook {}", cmp.Or(w.Name, w.ID)))),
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
			section("Body", code(d.Event)),
		),
	}
}
