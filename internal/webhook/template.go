package webhook

import (
	"encoding/json"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/plaintext"
	"github.com/coordsvc/coordsvc/internal/state"
)

const maxTemplateBytes = 8 << 10

// placeholder matches a {{name}} in a template. It can match only inside a string, because JSON has no {{ elsewhere.
var placeholder = regexp.MustCompile(`\{\{([^{}"]*)\}\}`)

// placeholders returns the value of each placeholder.
func placeholders(m *message) map[string]string {
	return map[string]string{
		"title":         escapeMentions(m.lines[0]),
		"text":          escapeMentions(strings.Join(m.lines, "\n")),
		"link":          m.link,
		"group":         escapeMentions(m.group),
		"subscriptions": escapeMentions(m.subscriptions),
		"worker":        escapeMentions(m.worker),
		"type":          string(m.kind),
		"status":        m.status,
		"key":           m.key,
	}
}

// escapeMentions inserts a zero-width space into text that a chat would treat as a mention or a disguised link.
func escapeMentions(text string) string {
	return strings.NewReplacer("@", "@\u200b", "<", "<\u200b", "](", "]\u200b(").Replace(text)
}

func fillTemplate(w *state.Webhook, m *message) []any {
	fill := func(status string) any {
		values := placeholders(m)
		values["status"] = status
		return json.RawMessage(placeholder.ReplaceAllStringFunc(w.Template, func(found string) string {
			quoted, _ := json.Marshal(values[placeholderName(found)]) //nolint:errchkjson // a string has an encoding
			return string(quoted[1 : len(quoted)-1])
		}))
	}
	if m.kind == model.EventWebhookTest && usesPlaceholder(w.Template, "key") {
		// A test message fires and resolves, because paging services know no other status.
		return []any{fill(statusFiring), fill(statusResolved)}
	}
	return []any{fill(m.status)}
}

func usesPlaceholder(template, name string) bool {
	return slices.ContainsFunc(placeholder.FindAllString(template, -1),
		func(found string) bool { return placeholderName(found) == name })
}

func placeholderName(found string) string { return strings.Trim(found, "{} ") }

func cleanTemplate(text string) string { return strings.TrimSpace(plaintext.Decode(text)) }

func checkTemplate(w *state.Webhook, f *fieldErrors) {
	const pointer = "/template"
	var syntax *json.SyntaxError
	switch text := w.Template; {
	case text == "":
		f.add(pointer, "is required with this format")
	case len(text) > maxTemplateBytes:
		f.add(pointer, "has %d bytes, at most %d are allowed", len(text), maxTemplateBytes)
	case !utf8.ValidString(text):
		f.add(pointer, "is not UTF-8")
	case errors.As(json.Unmarshal([]byte(text), new(json.RawMessage)), &syntax):
		line := 1 + strings.Count(text[:min(int(syntax.Offset), len(text))], "\n")
		f.add(pointer, `is not JSON in line %d: %s. Use straight quotes, also around a placeholder: "{{text}}"`, line, syntax)
	default:
		checkPlaceholders(text, f)
	}
}

func checkPlaceholders(text string, f *fieldErrors) {
	known := slices.Sorted(maps.Keys(placeholders(&message{lines: []string{""}})))
	for _, found := range placeholder.FindAllString(text, -1) {
		if !slices.Contains(known, placeholderName(found)) {
			f.add("/template", "has %+.64q, but the placeholders are %s", found, strings.Join(known, ", "))
			return
		}
	}
	if strings.Contains(placeholder.ReplaceAllString(text, ""), "{{") {
		f.add("/template", "has a {{ without its }}")
	}
}
