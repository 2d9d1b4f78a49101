package web

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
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
func (s *site) webhooks(r *http.Request, v view) (templ.Component, error) {
	const title = "Webhooks · " + productTitle
	sum := s.Service.Glance(v.group)
	switch part := partName(r); part {
	case "":
		t, err := s.endpointTable(r, v, sum)
		if err != nil {
			return nil, err
		}
		events, err := s.webhookEvents(v, sum)
		return views.WebhooksPage(views.Webhooks{
			Page: s.page(r, v, sum, title), Glance: s.alerts(v, sum, title), Silences: s.silenceList(v, sum.Now),
			Endpoints: t, Events: events,
		}), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(v, sum, title)), nil
	case "silences":
		return views.SilencesPart(s.silenceList(v, sum.Now)), nil
	case "endpoints":
		t, err := s.endpointTable(r, v, sum)
		return views.EndpointsPart(t), err
	case "events":
		events, err := s.webhookEvents(v, sum)
		return views.EventsPart(events), err
	default:
		return nil, unknownPart(part)
	}
}

func (s *site) webhookEvents(v view, sum coordinator.Summary) (views.EventList, error) {
	v.group = "" // what happens to an endpoint belongs to no group
	return s.events(v, sum, eventsOf{types: []string{"webhook.*"}, none: "No endpoint was disabled lately."})
}

func (s *site) endpointTable(r *http.Request, v view, sum coordinator.Summary) (views.EndpointTable, error) {
	list, err := s.Webhooks.List(model.Page{Limit: endpointsPerPage, Cursor: v.cursor})
	if err != nil {
		return views.EndpointTable{}, err
	}
	t := views.EndpointTable{Part: s.partURL(v, "endpoints"), Shown: shown(len(list.Items), list.Total)}
	for i := range list.Items {
		t.Rows = append(t.Rows, s.endpointRow(v, sum.Now, &list.Items[i]))
	}
	first, next := v, v
	first.cursor, next.cursor = "", list.NextCursor
	if v.cursor != "" {
		t.First = s.url(first)
	}
	if list.NextCursor != "" {
		t.Next = s.url(next)
	}
	if list.Total == 0 {
		t.Curl = s.curlPost(r, "/v1/webhooks", `{"url": "https://example.com/hook", "event_types": ["orphan.*"]}`)
	}
	return t, nil
}

func (s *site) endpointURL(v view, id string) string {
	return s.url(view{route: endpointRoute(id), localTime: v.localTime})
}

func endpointRoute(id string) string { return "/webhooks/" + url.PathEscape(id) }

func (s *site) endpointRow(v view, now time.Time, w *webhook.Webhook) views.EndpointRow {
	row := views.EndpointRow{
		ID: elementID("w", w.ID), URL: w.URL, Href: s.endpointURL(v, w.ID), Description: w.Description,
		Status: endpointStatus(w), Events: some(w.EventTypes, patternsNamed), Groups: some(w.Groups, patternsNamed),
		Delivered: grouped(w.Counts.Delivered),
		Next:      optional(deadline(now, w.Counts.NextAttemptAt), w.Counts.NextAttemptAt),
	}
	if w.Counts.Pending > 0 {
		row.Pending = grouped(w.Counts.Pending)
	}
	if w.Counts.Dead > 0 {
		row.Dead = grouped(w.Counts.Dead)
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
func (s *site) endpoint(r *http.Request, v view, id string) (templ.Component, error) {
	w, err := s.Webhooks.Get(id)
	if err != nil {
		return nil, missing(err, "No such webhook", "It was never registered, or it was deleted.")
	}
	sum := s.Service.Glance(v.group)
	title := "Webhook · " + productTitle
	switch part := partName(r); part {
	case "":
		log, err := s.deliveryLog(r, v, sum, id)
		return views.EndpointPage(views.Endpoint{
			Page: s.page(r, v, sum, title), Glance: s.alerts(v, sum, title), Back: s.webhooksURL(v),
			Detail: s.endpointDetail(v, sum, &w), Log: log,
		}), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(v, sum, title)), nil
	case "endpoint":
		return views.EndpointPart(s.endpointDetail(v, sum, &w)), nil
	case "deliveries":
		log, err := s.deliveryLog(r, v, sum, id)
		return views.DeliveriesPart(log), err
	default:
		return nil, unknownPart(part)
	}
}

func (s *site) webhooksURL(v view) string {
	return s.url(view{route: "/webhooks", localTime: v.localTime})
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
		{Name: "Registered", At: optional(clockOf(sum.Now, w.CreatedAt), w.CreatedAt)},
		{Name: "Changed", At: optional(clockOf(sum.Now, w.UpdatedAt), w.UpdatedAt)},
	}
	if !w.OldSecretExpiresAt.IsZero() {
		d.Facts = append(d.Facts, views.Fact{
			Name: "Old secret signs until", At: optional(clockOf(sum.Now, w.OldSecretExpiresAt), w.OldSecretExpiresAt),
		})
	}
	for name := range w.Headers {
		d.Headers = append(d.Headers, views.Fact{Name: name, Text: w.Headers[name]})
	}
	sortFacts(d.Headers)
	d.Actions = s.webhookActions(v, w)
	return d
}

func (s *site) deliveryLog(r *http.Request, v view, sum coordinator.Summary, id string) (views.DeliveryLog, error) {
	list, err := s.Webhooks.Deliveries(id, webhook.DeliveriesRequest{
		Page: model.Page{Limit: deliveriesPerPage, Cursor: v.cursor}, Status: v.state,
	})
	if err != nil {
		return views.DeliveryLog{}, err
	}
	l := views.DeliveryLog{
		Part: s.partURL(v, "deliveries"), Shown: shown(len(list.Items), list.Total), Filtered: v.state != "",
	}
	for _, state := range []string{"", "pending", "delivered", "dead"} {
		to := v
		to.state, to.cursor = state, ""
		l.States = append(l.States, views.NavLink{
			Label: cmp.Or(capital(state), "All"), Href: s.url(to), Current: v.state == state,
		})
	}
	for i := range list.Items {
		l.Rows = append(l.Rows, s.deliveryRow(v, sum.Now, &list.Items[i]))
	}
	first, next := v, v
	first.cursor, next.cursor = "", list.NextCursor
	if v.cursor != "" {
		l.First = s.url(first)
	}
	if list.NextCursor != "" {
		l.Next = s.url(next)
	}
	return l, nil
}

func (s *site) deliveryRow(v view, now time.Time, d *state.Delivery) views.DeliveryRow {
	row := views.DeliveryRow{
		ID: elementID("m", d.ID), Name: d.ID, Event: string(d.EventType), Test: d.Test,
		Href:   s.url(view{route: deliveryRoute(d.ID), localTime: v.localTime}),
		Status: deliveryStatus(d), Cause: deliveryCause(d.Dead),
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
	switch d.Status() {
	case state.DeliveryPending:
		return views.Status{Key: "stale", Label: "Pending"}
	case state.DeliveryDelivered:
		return views.Status{Key: "healthy", Label: "Delivered"}
	case state.DeliveryDead:
		return views.Status{Key: "overdue", Label: "Dead"}
	}
	return views.Status{Key: "unknown", Label: d.Status()}
}

func deliveryCause(c string) string { return strings.ReplaceAll(c, "_", " ") }

// attemptText is the outcome of an attempt in a few words, and whether it was good.
func attemptText(a *state.Attempt) (text string, good bool) {
	if a.Status == 0 {
		return a.Error, false
	}
	return strconv.Itoa(a.Status) + " " + http.StatusText(a.Status), a.Status >= 200 && a.Status < 300 && a.Error == ""
}

// delivery is the page of one delivery with its attempts.
func (s *site) delivery(r *http.Request, v view, id string) (templ.Component, error) {
	d, err := s.Webhooks.Delivery(id)
	if err != nil {
		return nil, missing(err, "No such delivery",
			"It was never made, or it has left the log: finished deliveries go by age.")
	}
	sum := s.Service.Glance(v.group)
	title := string(d.EventType) + " · " + productTitle
	switch part := partName(r); part {
	case "":
		detail, err := s.deliveryDetail(r, v, sum, &d)
		return views.DeliveryPage(views.Delivery{
			Page: s.page(r, v, sum, title), Glance: s.alerts(v, sum, title), Back: s.endpointURL(v, d.WebhookID),
			Detail: detail,
		}), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(v, sum, title)), nil
	case "delivery":
		detail, err := s.deliveryDetail(r, v, sum, &d)
		return views.DeliveryPart(detail), err
	default:
		return nil, unknownPart(part)
	}
}

func (s *site) deliveryDetail(
	r *http.Request, v view, sum coordinator.Summary, d *state.Delivery,
) (views.DeliveryDetail, error) {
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
		{Name: "Created", At: optional(clockOf(sum.Now, d.CreatedAt), d.CreatedAt)},
	}
	if !d.FinishedAt.IsZero() {
		m.Facts = append(m.Facts, views.Fact{
			Name: "Finished", At: optional(clockOf(sum.Now, d.FinishedAt), d.FinishedAt),
		})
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
