package web

import (
	"context"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// The fields of a new webhook.
const (
	paramURL, paramFormat, paramEvents = "url", "format", "events"
	paramRoutingKey, paramDescription  = "routing_key", "description"
	paramTemplate                      = "template"
)

func (f *form) askAddWebhook() (*confirmation, error) {
	q := newConfirmation("Add the webhook", textf("Add a webhook"))
	q.needsToken = true
	q.Effects = nodes("The service calls it from now on. You can send it a test next.")
	formats := []string{"", "A program: signed JSON"}
	for _, format := range webhook.Formats() {
		formats = append(formats, string(format.Name), format.Label)
	}
	q.Fields = []views.Field{
		{Name: paramURL, Label: "URL", Placeholder: "https://", Required: true, Max: "2048"},
		selectField(paramFormat, "Receiver", formats...),
		selectField(paramEvents, "Events", "", "Orphans for a program, alarms for people", "orphan.*", "Orphans",
			"subscription.*", "Alarms", "*", "All events"),
		f.groupField(paramIn, "All groups"),
		{Name: paramRoutingKey, Label: "Routing key", Hint: "Only for PagerDuty", Max: "255"},
		{
			Name: paramTemplate, Label: "Template", Hint: `Only for a template, such as {"text": "{{text}}"}`,
			Max: "8192", Multiline: true,
		},
		{Name: paramDescription, Label: "Description", Max: "1024"},
	}
	q.do = func(ctx context.Context) (outcome, error) {
		w, err := f.Webhooks.Create(ctx, f.registration())
		out := successOutcome("The webhook is added")
		out.to = f.endpointAt(w.ID).String()
		if w.Format == "" { // only a program checks signatures
			out.secret = secretPage(textf("The secret of {}", w.URL), w.Secret, nil, slices.Concat(
				[]views.Link{{Label: "I have it", Href: f.BasePath + out.to}},
				f.actionLink("Send a test", "test", paramWebhook, w.ID, paramBack, out.to)))
		}
		return out, err
	}
	return q, nil
}

func (f *form) registration() webhook.Registration {
	oneOrNone := func(param string) []string {
		return pick(f.values.Get(param) == "", nil, []string{f.values.Get(param)})
	}
	return webhook.Registration{
		URL: strings.TrimSpace(f.values.Get(paramURL)), Format: f.values.Get(paramFormat),
		EventTypes: oneOrNone(paramEvents), Groups: oneOrNone(paramIn),
		RoutingKey: f.values.Get(paramRoutingKey), Description: f.values.Get(paramDescription),
		Template: f.values.Get(paramTemplate),
	}
}

// secretPage renders the page that shows a webhook's secret once.
func secretPage(title node, secret string, note node, next []views.Link) node {
	return block("confirm", views.Detail("secret", title,
		block("text", "It is shown here and never again. Give it to the receiver now."),
		views.Snippet("secret", secret), block("text", note), views.Buttons(next)))
}
