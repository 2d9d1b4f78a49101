package web

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// The form fields for editing a webhook. An existing header's field is named paramHeader plus the header's name.
const (
	paramTypes, paramGroups, paramHeader = "types", "groups", "header:"
	paramHeaderName, paramHeaderValue    = "header_name", "header_value"
)

// paramName is the webhook's name. paramWas plus a field's name is a hidden field with the value that the form showed.
const paramName, paramWas = "name", "was:"

const listSeparator = ", "

// askEditWebhook changes only the fields that the user has edited, so that it keeps what somebody else has changed
// since the form was opened.
func (f *form) askEditWebhook() (*confirmation, error) {
	q, w, err := f.webhookConfirmation("Save", "Edit {}", "Its pending deliveries use the new settings.")
	q.seen = digest(w.ID)
	q.Facts = []views.Fact{fact("Receiver", receiverOf(w)), fact("Belongs to", webhookOwner(w))}
	isBroken := !w.Enabled && !w.BrokenSince.IsZero()
	q.Effects = append(q.Effects, nodes(when(isBroken, "Saving enables the webhook again."))...)
	q.Warnings = warnOfApply(w)
	q.Fields = f.webhookFields(w)
	f.keepOnlyEdits(q)
	q.do = func(ctx context.Context) (outcome, error) {
		patch := f.webhookPatch(w)
		patch.Enabled = pick(isBroken, new(true), nil)
		saved, err := f.Webhooks.Patch(ctx, w.ID, patch)
		out := successOutcome("The webhook is saved")
		out.Text = f.warnOfUnknownGroups(saved.Groups)
		return out, err
	}
	return q, err
}

// webhookFields returns the fields that a webhook of this format has.
func (f *form) webhookFields(w *webhook.Webhook) []views.Field {
	fields := []views.Field{
		{Name: paramURL, Label: "URL", Placeholder: f.urlOf(w), Hint: "Leave it empty to keep the URL.", Max: "2048"},
	}
	switch state.Format(w.Format) { //nolint:exhaustive // the others have no field of their own
	case state.FormatPagerDuty:
		fields = append(fields, views.Field{
			Name: paramRoutingKey, Label: "Routing key", Hint: "Leave it empty to keep the key.", Max: "255",
		})
	case state.FormatTemplate:
		fields = append(fields, views.Field{
			Name: paramTemplate, Label: "Template", Value: w.Template, Required: true, Max: "8192", Multiline: true,
		})
	}
	if state.Format(w.Format) != state.FormatPing {
		fields = append(fields, views.Field{
			Name: paramTypes, Key: "event_types", Label: "Event types",
			Value: strings.Join(w.EventTypes, listSeparator),
			Hint:  "Types or families with commas between them, such as subscription.*", Required: true, Max: "8192",
		}, views.Field{
			Name: paramGroups, Label: "Groups", Value: strings.Join(w.Groups, listSeparator),
			Hint: f.groupsHint(w), Max: "65536",
		})
	}
	for _, header := range slices.Sorted(maps.Keys(w.Headers)) {
		fields = append(fields, views.Field{
			Name: paramHeader + header, Label: "Header " + header, Value: w.Headers[header],
			Hint: "Replace the hidden value, or clear the field to remove the header.", Max: "8192",
		})
	}
	fields = append(fields,
		views.Field{Name: paramHeaderName, Label: "Name of a new header", Placeholder: "Authorization", Max: "255"},
		views.Field{Name: paramHeaderValue, Label: "Its value", Max: "8192"})
	if !w.IsManaged() { // the next apply would add a second webhook under the old name
		fields = append(fields,
			views.Field{Name: paramName, Label: "Name", Value: w.Name, Hint: "For commands and files", Max: "63"})
	}
	return append(fields, views.Field{Name: paramDescription, Label: "Description", Value: w.Description, Max: "1024"})
}

func (f *form) groupsHint(w *webhook.Webhook) string {
	switch {
	case !w.OfTeam:
		return "Names with commas between them, or nothing for all groups"
	case f.reader.isLimited():
		return "Names with commas between them, or nothing for all of your team's groups"
	}
	return "You can remove groups, but only the team can add one."
}

// keepOnlyEdits removes the fields from the submission that the user has left as they were. If somebody else has
// changed an edited field too, the user must confirm again.
func (f *form) keepOnlyEdits(q *confirmation) {
	// A browser removes the line breaks from an input's value, and changes those of a textarea.
	isSame := func(a, b string) bool {
		withoutBreaks := strings.NewReplacer("\r", "", "\n", "").Replace
		return strings.TrimSpace(withoutBreaks(a)) == strings.TrimSpace(withoutBreaks(b))
	}
	for _, field := range q.Fields {
		if field.Value != "" {
			q.Hidden = append(q.Hidden, views.Hidden{Name: paramWas + field.Name, Value: field.Value})
		}
		typed, was := f.values.Get(field.Name), f.values.Get(paramWas+field.Name)
		switch {
		case !f.posted || !f.values.Has(field.Name) || isSame(typed, was):
			f.values.Del(field.Name)
		case !isSame(was, field.Value) && !isSame(typed, field.Value):
			q.isOutdated = true
			q.Warnings = append(q.Warnings, textf("Somebody has changed {} to “{}”. Saving replaces that.",
				field.Label, cmp.Or(field.Value, "nothing")))
		}
	}
}

// webhookPatch builds a patch from the edited fields.
func (f *form) webhookPatch(w *webhook.Webhook) webhook.Patch {
	return webhook.Patch{
		URL: f.edited(paramURL), RoutingKey: f.edited(paramRoutingKey), Template: f.edited(paramTemplate),
		EventTypes: f.editedList(paramTypes), Groups: f.editedList(paramGroups), Headers: f.editedHeaders(w),
		Name: pick(w.IsManaged(), nil, f.edited(paramName)), Description: f.edited(paramDescription),
	}
}

// editedHeaders returns all headers, or nil if none was edited. A redacted value keeps its secret.
func (f *form) editedHeaders(w *webhook.Webhook) *map[string]string {
	headers := maps.Collect(maps.All(w.Headers))
	for header := range w.Headers {
		if value := f.edited(paramHeader + header); value != nil {
			headers[header] = *value
		}
	}
	maps.DeleteFunc(headers, func(_, value string) bool { return value == "" })
	if header, value := f.text(paramHeaderName), f.text(paramHeaderValue); header+value != "" {
		maps.DeleteFunc(headers, func(other, _ string) bool { return strings.EqualFold(other, header) })
		headers[header] = value
	}
	return pick(maps.Equal(headers, w.Headers), nil, &headers)
}

func (f *form) text(param string) string {
	return strings.TrimSpace(strings.ReplaceAll(f.values.Get(param), "\r\n", "\n"))
}

func (f *form) edited(param string) *string {
	return pick(f.values.Has(param), new(f.text(param)), nil)
}

func (f *form) editedList(param string) *[]string {
	if !f.values.Has(param) {
		return nil
	}
	list := each(strings.Split(f.text(param), ","), strings.TrimSpace)
	return new(slices.DeleteFunc(list, func(item string) bool { return item == "" }))
}

func (f *form) askRemoveWebhook() (*confirmation, error) {
	q, w, err := f.webhookConfirmation("Remove", "Remove {}?",
		"It is not called any more, and its pending deliveries are dropped.", "This cannot be undone.")
	q.Danger = true
	q.Warnings = warnOfApply(w)
	q.do = func(ctx context.Context) (outcome, error) {
		out := successOutcome("The webhook is removed")
		out.to = f.at("/webhooks").String()
		return out, f.Webhooks.Delete(ctx, w.ID)
	}
	return q, err
}
