package web

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

const endpointsPerPage, deliveriesPerPage = 50, 20

// webhooks renders the page of webhooks, with the counts of their deliveries.
func (p *screen) webhooks() []node {
	list, err := p.Webhooks.TroubleFirst(p.page(endpointsPerPage))
	p.failed(err)
	t := table(p, "endpoints", "Webhooks", endpointColumns(), list, p.endpointRow).ifEmpty(
		block("text", "No webhooks yet. One sends orphans to your program, or alarms to Slack, Teams or PagerDuty:"),
		views.Snippet("command", "coordsvc webhook add https://hooks.slack.com/services/… --format slack"))
	t.Form = views.Buttons(p.actionLink("Add a webhook", "add-webhook"))
	if p.reader.isLimited() {
		return []node{t.note(dim("These are your team's. The service's admin may have registered more."))}
	}
	return columns([]node{t},
		p.events(eventFilter{types: "webhook.*", none: "No webhook was disabled recently.", allGroups: true}))
}

func (p *screen) endpointRow(w *webhook.Webhook) views.Row {
	c := w.Counts
	test := p.actionLink("Send a test", "test", paramWebhook, w.ID, paramBack, p.endpointAt(w.ID).String())
	edit := p.actionLink("Edit", "edit-webhook", paramWebhook, w.ID)
	inState := func(status string, n int) node {
		return p.linkTo(p.endpointAt(w.ID).set(paramState, status), when(n > 0, n, status))
	}
	sent := cmp.Or(textf("last ping {}", p.ago(w.PingedAt)), inState(state.DeliveryDelivered, c.Delivered), dim("none"))
	return row(elementID("w", w.ID),
		all(p.linkTo(p.endpointAt(w.ID), name(p.webhookTitle(w))),
			subline(p.aboutWebhook(w)),
			subline(textf("belongs to {}", webhookOwner(w))), span("flag", when(w.IsManaged(), "from a file"))),
		p.endpointState(w),
		all(name(joinFirst(w.EventTypes, namesShown)), subline(textf("in {}", joinFirst(w.Groups, namesShown)))),
		all(sent, subline(inState(state.DeliveryPending, c.Pending)),
			when(w.Enabled, subline(p.nextAttempt(c.NextAttemptAt))),
			subline(coloured(toneWarning, inState(state.DeliveryDead, c.Dead))),
			subline(coloured(toneWarning, plural(c.Dropped, "1 dropped", "{} dropped"))),
			rowActions(slices.Concat(p.retryAllAction(w), edit, test), p.webhookTitle(w))))
}

// webhookTitle returns a webhook's name, or else its URL.
func (p *screen) webhookTitle(w *webhook.Webhook) string { return cmp.Or(w.Name, p.urlOf(w)) }

// aboutWebhook renders what a webhook's title leaves out.
func (p *screen) aboutWebhook(w *webhook.Webhook) node {
	return join(" · ", nodes(receiverOf(w), when(w.Name != "", name(p.urlOf(w))), name(w.Description)))
}

// receiverOf says what kind of receiver a webhook has.
func receiverOf(w *webhook.Webhook) string {
	for _, format := range webhook.Formats() {
		if string(format.Name) == w.Format {
			return format.Label
		}
	}
	return cmp.Or(w.Format, "A program, with signed JSON")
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
			name(p.webhookTitle(&w)),
			block("dim", p.aboutWebhook(&w)),
			block("state", p.endpointState(&w)),
			block("text", name(w.BrokenReason)),
			views.Buttons(
				slices.Concat(p.retryAllAction(&w), on("Edit", "edit-webhook"), on("Send a test", "test"),
					pick(w.Format == "", on("Rotate the secret", "rotate-secret"), nil),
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
			p.failedPing(&w),
			section("Event types", items("tags", each(w.EventTypes, name))),
			section("Groups", items("tags", each(w.Groups, name))),
			section("Headers", pairs(w.Headers)),
		),
		table(p, "deliveries", "Deliveries", deliveryColumns(), list, p.deliveryRow).
			links(p.choices(p.control(paramState), p.get(paramState))...).
			ifEmpty(pick(p.has(paramState), "No delivery is in this state.", "Nothing was sent yet.")),
	}
}

func (p *screen) failedPing(w *webhook.Webhook) node {
	if w.FailedPing == nil {
		return nil
	}
	return section("Last ping", items("attempts", []node{p.attempt(w, w.FailedPing)}))
}
