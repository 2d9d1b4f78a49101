package web

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

const (
	endpointsPerPage  = 50
	deliveriesPerPage = 20
	patternsNamed     = 3
)

// webhooks is the page at /webhooks: the endpoints, and how their deliveries do.
func (s *site) webhooks(p *screen) (templ.Component, error) {
	lists := views.Box("lead", p.part("endpoints", s.endpointTable), p.part("silences", s.silenceList))
	events := s.events(p, eventsOf{types: "webhook.*", none: "No endpoint was disabled lately.", allGroups: true})
	return views.Box("cols", lists, events), nil
}

func (s *site) endpointTable(p *screen) (templ.Component, error) {
	list, err := s.Webhooks.List(p.page(endpointsPerPage))
	curl := s.curlPost(p.r, "/v1/webhooks", `{"url": "https://example.com/hook", "event_types": ["orphan.*"]}`)
	return views.EndpointsPart(table(s, p, "endpoints", list, s.endpointRow), curl), err
}

func endpointRoute(id string) string { return "/webhooks/" + url.PathEscape(id) }

func (s *site) endpointRow(v view, now time.Time, w *webhook.Webhook) views.EndpointRow {
	row := views.EndpointRow{
		ID: elementID("w", w.ID), URL: w.URL, Href: s.pageURL(v, endpointRoute(w.ID)), Description: w.Description,
		Status: endpointStatus(w), Events: some(w.EventTypes, patternsNamed), Groups: some(w.Groups, patternsNamed),
		Delivered: grouped(w.Counts.Delivered), Pending: unlessZero(w.Counts.Pending), Dead: unlessZero(w.Counts.Dead),
		Next: optional(deadline(now, w.Counts.NextAttemptAt), w.Counts.NextAttemptAt),
	}
	switch {
	case !w.Enabled:
		row.Reason, row.Since = w.DisabledReason, optional(ageOf(now, w.DisabledAt), w.DisabledAt)
		row.Next = nil // what is pending is held
	case !w.Counts.FailingSince.IsZero():
		row.Since = optional(ageOf(now, w.Counts.FailingSince), w.Counts.FailingSince)
	}
	return row
}

func endpointStatus(w *webhook.Webhook) views.Status {
	switch {
	case !w.Enabled:
		return views.Status{Key: "terminated", Label: "Disabled"}
	case !w.Counts.FailingSince.IsZero():
		return views.Status{Key: "overdue", Label: "Failing"}
	}
	return views.Status{Key: "healthy", Label: "Enabled"}
}

// endpoint is the page of one endpoint with its delivery log.
func (s *site) endpoint(p *screen) (templ.Component, error) {
	w, err := s.Webhooks.Get(p.id)
	if err != nil {
		return nil, missing(err, "No such webhook", "It was never registered, or it was deleted.")
	}
	p.title, p.back = "Webhook", views.Link{Label: "All webhooks", Href: s.pageURL(p.v, "/webhooks")}
	detail := p.fixed("endpoint", views.EndpointPart(s.endpointDetail(p.v, p.sum, &w)))
	return views.Box("stack", detail, p.part("deliveries", s.deliveryLog)), nil
}

func (s *site) endpointDetail(v view, sum coordinator.Summary, w *webhook.Webhook) views.EndpointDetail {
	d := views.EndpointDetail{
		Part: s.partURL(v, "endpoint"), Row: s.endpointRow(v, sum.Now, w), Patterns: w.EventTypes, Groups: w.Groups,
	}
	d.Facts = []views.Fact{
		{Name: "Id", Text: w.ID},
		{Name: "Pending", Text: grouped(w.Counts.Pending)},
		{Name: "Delivered", Text: grouped(w.Counts.Delivered)},
		{Name: "Dead", Text: grouped(w.Counts.Dead)},
		clockFact("Registered", sum.Now, w.CreatedAt),
		clockFact("Changed", sum.Now, w.UpdatedAt),
	}
	if !w.OldSecretExpiresAt.IsZero() {
		d.Facts = append(d.Facts, clockFact("Old secret signs until", sum.Now, w.OldSecretExpiresAt))
	}
	d.Headers, d.Actions = sortedFacts(w.Headers), s.webhookActions(v, w)
	return d
}

func (s *site) deliveryLog(p *screen) (templ.Component, error) {
	var states []views.NavLink
	for _, o := range deliveryStateOptions() {
		to := p.v
		to.state, to.cursor = o.value, ""
		states = append(states, views.NavLink{Label: o.label, Href: s.url(to), Current: p.v.state == o.value})
	}
	q := webhook.DeliveriesRequest{Page: p.page(deliveriesPerPage), Status: p.v.state}
	list, err := s.Webhooks.Deliveries(p.id, q)
	return views.DeliveriesPart(table(s, p, "deliveries", list, s.deliveryRow), states), err
}

func (s *site) deliveryRow(v view, now time.Time, d *state.Delivery) views.DeliveryRow {
	row := views.DeliveryRow{
		ID: elementID("m", d.ID), Name: d.ID, Event: string(d.EventType), Test: d.Test,
		Href:   s.url(view{route: deliveryRoute(d.ID), localTime: v.localTime}),
		Status: deliveryStatus(d), Cause: spaced(d.Dead),
		Created: ageOf(now, d.CreatedAt), Finished: optional(ageOf(now, d.FinishedAt), d.FinishedAt),
		Attempts: counted(d.AttemptCount, "attempt", "attempts"),
	}
	if d.Status() == state.DeliveryPending {
		row.Next = optional(deadline(now, d.NextAttemptAt), d.NextAttemptAt)
	}
	if n := len(d.Attempts); n > 0 {
		row.Last, row.LastOK = attemptText(&d.Attempts[n-1])
	}
	return row
}

func deliveryRoute(id string) string { return "/webhooks/deliveries/" + url.PathEscape(id) }

func deliveryStatus(d *state.Delivery) views.Status {
	return badge(d.Status(), map[string]string{
		state.DeliveryPending: "stale", state.DeliveryDelivered: "healthy", state.DeliveryDead: "overdue",
	})
}

// attemptText is the outcome of an attempt in a few words, and whether it was good.
func attemptText(a *state.Attempt) (text string, good bool) {
	if a.Status == 0 {
		return a.Error, false
	}
	return strconv.Itoa(a.Status) + " " + http.StatusText(a.Status), a.Status >= 200 && a.Status < 300 && a.Error == ""
}

// delivery is the page of one delivery with its attempts.
func (s *site) delivery(p *screen) (templ.Component, error) {
	d, err := s.Webhooks.Delivery(p.id)
	if err != nil {
		return nil, missing(err, "No such delivery",
			"It was never made, or it has left the log: finished deliveries go by age.")
	}
	p.title = string(d.EventType)
	p.back = views.Link{Label: "All deliveries of this webhook", Href: s.pageURL(p.v, endpointRoute(d.WebhookID))}
	detail, err := s.deliveryDetail(p.v, p.sum, &d)
	return p.fixed("delivery", views.DeliveryPart(detail)), err
}

func (s *site) deliveryDetail(v view, sum coordinator.Summary, d *state.Delivery) (views.DeliveryDetail, error) {
	m := views.DeliveryDetail{
		Part: s.partURL(v, "delivery"), Row: s.deliveryRow(v, sum.Now, d), Body: indented(d.Event),
	}
	w, err := s.Webhooks.Get(d.WebhookID)
	if err != nil {
		return m, missing(err, "No such delivery", "Its webhook was deleted.")
	}
	m.URL = w.URL
	m.Facts = []views.Fact{
		{Name: "Id", Text: d.ID},
		{Name: "Event", Text: d.EventID},
		clockFact("Created", sum.Now, d.CreatedAt),
	}
	if !d.FinishedAt.IsZero() {
		m.Facts = append(m.Facts, clockFact("Finished", sum.Now, d.FinishedAt))
	}
	if !w.Enabled && d.Status() == state.DeliveryPending {
		m.Row.Next, m.Row.Cause = nil, "held: the webhook is disabled"
	}
	for i := len(d.Attempts) - 1; i >= 0; i-- {
		a := &d.Attempts[i]
		row := views.AttemptRow{At: clockOf(sum.Now, a.At), Duration: length(a.Duration), Response: a.Response}
		row.Text, row.Good = attemptText(a)
		if a.Status != 0 {
			// The status is told already; what may follow is a hint.
			row.Error = strings.TrimLeft(strings.TrimPrefix(a.Error, "the receiver answered "+strconv.Itoa(a.Status)),
				":;, ")
		}
		if a.RetryAfter > 0 {
			row.RetryAfter = "asked to wait " + length(a.RetryAfter)
		}
		m.Attempts = append(m.Attempts, row)
	}
	if w.Enabled || d.Test {
		m.Actions = s.link("Retry now", "retry", v, one(paramMessage, d.ID), false)
	}
	if more := d.AttemptCount - len(d.Attempts); more > 0 {
		m.More = "and " + counted(more, "earlier attempt", "earlier attempts")
	}
	return m, nil
}
