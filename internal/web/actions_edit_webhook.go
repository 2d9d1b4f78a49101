package web

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// The form fields for editing a webhook. An existing header's field is named paramHeader plus the header's name.
const (
	paramTypes, paramGroups, paramHeader = "types", "groups", "header:"
	paramHeaderName, paramHeaderValue    = "header_name", "header_value"
)

const listSeparator = ", "

func (f *form) askEditWebhook() (*confirmation, error) {
	q, w, err := f.webhookConfirmation("Save", "Edit {}", "Its pending deliveries use the new settings.")
	q.seen = digest(w.ID, w.UpdatedAt.String())
	q.Facts = nil
	isBroken := !w.Enabled && !w.BrokenSince.IsZero()
	q.Effects = append(q.Effects, nodes(when(isBroken, "Saving enables the webhook again."))...)
	q.Fields = []views.Field{
		{Name: paramURL, Label: "URL", Placeholder: f.urlOf(w), Hint: "Leave it empty to keep the URL.", Max: "2048"},
		{
			Name: paramTypes, Label: "Event types", Value: strings.Join(w.EventTypes, listSeparator),
			Hint: "Types or families with commas between them, such as subscription.*", Required: true, Max: "8192",
		},
		{
			Name: paramGroups, Label: "Groups", Value: strings.Join(w.Groups, listSeparator),
			Hint: "Names with commas between them, or nothing for all groups", Max: "65536",
		},
	}
	for _, header := range slices.Sorted(maps.Keys(w.Headers)) {
		q.Fields = append(q.Fields, views.Field{
			Name: paramHeader + header, Label: "Header " + header, Value: w.Headers[header],
			Hint: "Replace the hidden value, or clear the field to remove the header.", Max: "8192",
		})
	}
	q.Fields = append(q.Fields,
		views.Field{Name: paramHeaderName, Label: "Name of a new header", Placeholder: "Authorization", Max: "255"},
		views.Field{Name: paramHeaderValue, Label: "Its value", Max: "8192"},
		views.Field{Name: paramDescription, Label: "Description", Value: w.Description, Max: "1024"})
	q.do = func(ctx context.Context) (outcome, error) {
		patch := f.webhookPatch(w)
		patch.Enabled = pick(isBroken, new(true), nil)
		_, err := f.Webhooks.Patch(ctx, w.ID, patch)
		return successOutcome("The webhook is saved"), err
	}
	return q, err
}

// webhookPatch builds a patch from the form. A redacted value that comes back unchanged keeps its secret.
func (f *form) webhookPatch(w *webhook.Webhook) webhook.Patch {
	headers := maps.Collect(maps.All(w.Headers))
	for header := range w.Headers {
		if f.values.Has(paramHeader + header) {
			headers[header] = f.text(paramHeader + header)
		}
	}
	maps.DeleteFunc(headers, func(_, value string) bool { return value == "" })
	if header, value := f.text(paramHeaderName), f.text(paramHeaderValue); header+value != "" {
		maps.DeleteFunc(headers, func(other, _ string) bool { return strings.EqualFold(other, header) })
		headers[header] = value
	}
	return webhook.Patch{
		URL:        pick(f.text(paramURL) == "", nil, new(f.text(paramURL))),
		EventTypes: f.changedList(paramTypes, w.EventTypes), Groups: f.changedList(paramGroups, w.Groups),
		Headers: &headers, Description: pick(f.values.Has(paramDescription), new(f.text(paramDescription)), nil),
	}
}

func (f *form) text(param string) string { return strings.TrimSpace(f.values.Get(param)) }

// changedList parses a comma-separated field. It returns nil if the field is unchanged, so that an existing name with a
// comma is not split.
func (f *form) changedList(param string, old []string) *[]string {
	if !f.values.Has(param) || f.text(param) == strings.Join(old, listSeparator) {
		return nil
	}
	list := each(strings.Split(f.text(param), ","), strings.TrimSpace)
	return new(slices.DeleteFunc(list, func(item string) bool { return item == "" }))
}

func (f *form) askRemoveWebhook() (*confirmation, error) {
	q, w, err := f.webhookConfirmation("Remove", "Remove {}?",
		"It is not called any more, and its pending deliveries are dropped.", "This cannot be undone.")
	q.Danger = true
	q.do = func(ctx context.Context) (outcome, error) {
		out := successOutcome("The webhook is removed")
		out.to = f.at("/webhooks").String()
		return out, f.Webhooks.Delete(ctx, w.ID)
	}
	return q, err
}
