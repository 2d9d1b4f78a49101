package webhook

import (
	"strings"

	"github.com/coordsvc/coordsvc/internal/state"
)

type object = map[string]any

const linkLabel = "Open the dashboard"

// slack encodes a message for a Slack incoming webhook. Users' text goes only into fields that Slack does not format,
// and < is escaped, so it cannot contain a mention or a disguised link.
func slack(_ *state.Webhook, m *message) []any {
	escaped := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace
	var blocks []object
	for _, text := range m.lines {
		blocks = append(blocks, object{
			"type": "section", "text": object{"type": "plain_text", "text": escaped(text), "emoji": false},
		})
	}
	link := object{"type": "mrkdwn", "text": "<" + escaped(m.link) + "|" + linkLabel + ">", "verbatim": true}
	// Other chats with Slack-compatible webhooks show only the "text" field, and act on mentions in it.
	const maxBytes = 2500
	whole := cutText(escapeMentions(escaped(strings.Join(m.lines, "\n"))), maxBytes) + "\n" + escaped(m.link)
	return []any{object{
		"text": whole, "mrkdwn": false, "unfurl_links": false, "unfurl_media": false,
		"blocks": append(blocks, object{"type": "section", "text": link}),
	}}
}

// teams returns an Adaptive Card for a workflow's webhook. A TextRun has no Markdown, unlike a TextBlock.
func teams(_ *state.Webhook, m *message) []any {
	var body []object
	for i, text := range m.lines {
		// Teams would evaluate {{DATE()}} as a function.
		run := object{"type": "TextRun", "text": strings.ReplaceAll(text, "{", "{\u200b")}
		if i == 0 {
			run["weight"] = "bolder"
		}
		body = append(body, object{"type": "RichTextBlock", "inlines": []object{run}})
	}
	return []any{object{"type": "message", "attachments": []object{{
		"contentUrl":  nil, // a workflow's trigger requires it
		"contentType": "application/vnd.microsoft.card.adaptive",
		"content": object{
			"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2",
			"body": body, "actions": []object{{"type": "Action.OpenUrl", "title": linkLabel, "url": m.link}},
		},
	}}}}
}
