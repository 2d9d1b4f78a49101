package web

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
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
	formats := []string{"", receiverOf(&webhook.Webhook{})}
	for _, format := range webhook.Formats() {
		formats = append(formats, string(format.Name), format.Label)
	}
	q.Fields = []views.Field{
		selectField(paramFormat, "Receiver", formats...),
		{Name: paramURL, Label: "URL", Placeholder: "https://", Required: true, Max: "2048"},
		{Name: paramName, Label: "Name", Hint: "Optional; for pages, commands and files", Max: "63"},
		selectField(paramEvents, "Events", "", "Orphans for a program, alarms for people", "orphan.*", "Orphans",
			"subscription.*", "Alarms", "*", "All events"),
		f.groupChoice(pick(f.isOfTeam(), "All of your team's groups", "All groups")),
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
		out.Text = f.warnOfUnknownGroups(w.Groups)
		out.to = f.endpointAt(w.ID).String()
		if w.Format == "" { // only a program checks signatures
			out.secret = secretPage(textf("The secret of {}", f.webhookTitle(&w)), w.Secret, nil, slices.Concat(
				[]views.Link{{Label: "I have it", Href: f.BasePath + out.to}},
				f.actionLink("Send a test", "test", paramWebhook, w.ID, paramBack, out.to)))
		}
		return out, err
	}
	return q, nil
}

// registration reads only the fields that the chosen receiver has. The style sheet hides the others.
func (f *form) registration() webhook.Registration {
	oneOrNone := func(param string) []string { return pick(f.text(param) == "", nil, []string{f.values.Get(param)}) }
	r := webhook.Registration{
		URL: f.text(paramURL), Name: f.text(paramName), Format: f.values.Get(paramFormat),
		Groups: oneOrNone(paramIn), Description: f.values.Get(paramDescription), EventTypes: oneOrNone(paramEvents),
	}
	switch state.Format(r.Format) { //nolint:exhaustive // the others have no field of their own
	case state.FormatPagerDuty:
		r.RoutingKey, r.EventTypes = f.values.Get(paramRoutingKey), nil
	case state.FormatTemplate:
		r.Template = f.values.Get(paramTemplate)
	case state.FormatPing:
		r.EventTypes, r.Groups = nil, nil
	}
	return r
}

// warnOfUnknownGroups returns a sentence about the first of a webhook's groups that does not exist, or "".
func (f *form) warnOfUnknownGroups(groups []string) string {
	for _, group := range groups {
		if !strings.ContainsAny(group, "*?") && !slices.Contains(f.Reader.GroupNames(model.Team{}, group, 1), group) {
			known := f.Reader.GroupNames(model.Team{}, "", query.MaxGroups)
			return fmt.Sprintf("No worker or workload has the group %q yet%s", group, spelling.DidYouMean(group, known))
		}
	}
	return ""
}

// secretPage renders the page that shows a webhook's secret once.
func secretPage(title node, secret string, note node, next []views.Link) node {
	return block("confirm", views.Detail("secret", title,
		block("text", "It is shown here and never again. Give it to the receiver now."),
		views.Snippet("secret", secret), block("text", note), views.Buttons(next)))
}
