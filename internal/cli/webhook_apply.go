package cli

import (
	"context"
	"fmt"
	"net/http"

	"github.com/coordsvc/coordsvc/client/rest"
)

// webhookStep applies a named webhook.
type webhookStep struct {
	webhookDeclaration

	change rest.WebhookChange
}

// appliedWebhook leaves out the URL and the template, which may hold secrets.
type appliedWebhook struct {
	Name    string             `json:"name"`
	ID      string             `json:"id,omitempty"`
	Created bool               `json:"created"`
	Changes []rest.FieldChange `json:"changes"`
	// Secret is a signing secret that the service has just generated.
	Secret string `json:"secret,omitempty"`
}

func putWebhook(name string, body *rest.WebhookRequest) request {
	r := request{method: http.MethodPut, path: itemPath(webhooksPath, name), body: body}
	if needsNewSecret(body) { // a retry would not return the secret again
		r.checkWith = "webhook list"
	}
	return r
}

func tryWebhook(name string, body *rest.WebhookRequest) request {
	return request{method: http.MethodPut, path: itemPath(webhooksPath, name) + "?dry_run=true", body: body}
}

func needsNewSecret(body *rest.WebhookRequest) bool {
	return body.Format == nil && body.Template == nil && body.Secret == nil
}

func (w *webhookStep) check(ctx context.Context, client *clientFlags) error {
	err := w.send(ctx, client, tryWebhook(w.name, &w.request))
	if err == nil && w.change.Created && needsNewSecret(&w.request) && !showsSecrets(client) {
		return &exitError{exitRefused, fmt.Errorf("%s: webhook %s needs `secret: ${HOOK_SECRET}`, because a generated "+
			"secret would end up in a log. Make one with `echo whsec_$(openssl rand -base64 32)`, and give it to the "+
			"receiver too", w.at(webhookKey), w.name)}
	}
	return err
}

// showsSecrets reports whether the output goes to a person, or to a program that has asked for it.
func showsSecrets(client *clientFlags) bool {
	return !client.quiet && (client.output.json || client.streams.terminal() != nil)
}

func (w *webhookStep) changes() bool { return w.change.Created || len(w.change.Changes) > 0 }

func (w *webhookStep) execute(ctx context.Context, client *clientFlags) error {
	return w.send(ctx, client, putWebhook(w.name, &w.request))
}

func (w *webhookStep) send(ctx context.Context, client *clientFlags, r request) (err error) {
	w.change, err = callFor[rest.WebhookChange](ctx, client, r)
	return w.locate(webhookKey, "webhook "+w.name, err)
}

func (w *webhookStep) report(client *clientFlags, tense string, result *applyResult) {
	applied := appliedWebhook{Name: w.name, Created: w.change.Created, Changes: w.change.Changes}
	if tense == "" || !w.change.Created {
		applied.ID = w.change.Webhook.ID
	}
	if needsNewSecret(&w.request) {
		applied.Secret = textOr(w.change.Webhook.Secret, "")
	}
	result.Webhooks = append(result.Webhooks, applied)
	switch {
	case w.change.Created:
		client.printf("webhook %s %sadded\n", w.name, tense)
	case w.changes():
		client.printf("webhook %s %schanged\n", w.name, tense)
	}
	for _, c := range w.change.Changes {
		if c.From == nil && c.To == nil {
			client.printf("  %s changes\n", c.Field)
		} else {
			client.printf("  %s changes from %s to %s\n", c.Field, printable(textOr(c.From, "null")),
				printable(textOr(c.To, "null")))
		}
	}
	if applied.Secret != "" {
		client.printf("  secret, shown this once: %s\n", applied.Secret)
	}
}
