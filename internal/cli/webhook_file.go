package cli

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// webhookKey makes a document a webhook. Its value is the webhook's name.
const webhookKey = "webhook"

// webhookDeclaration is a webhook of a file, with the values of its variables.
type webhookDeclaration struct {
	origin

	name    string
	request rest.WebhookRequest
}

type webhookDocument struct {
	Name        string            `yaml:"webhook"`
	URL         string            `yaml:"url"`
	Format      string            `yaml:"format"`
	Groups      *[]string         `yaml:"groups"`
	EventTypes  *[]string         `yaml:"event_types"`
	Headers     map[string]string `yaml:"headers"`
	RoutingKey  string            `yaml:"routing_key"`
	Secret      string            `yaml:"secret"`
	Template    string            `yaml:"template"`
	RemindEvery *fileDuration     `yaml:"remind_every"`
	Concurrency *int              `yaml:"concurrency"`
	Enabled     *bool             `yaml:"enabled"`
	Description string            `yaml:"description"`
	// Unknown has all other keys.
	Unknown map[string]yaml.Node `yaml:",inline"`
}

const webhookExample = `  webhook: chat                # its name
  url: ${SLACK_URL}
  format: slack                # or teams, pagerduty, template, ping; without it, the events as JSON
  groups: [orders]             # the default is all groups, or all of your team's

A webhook may also have event_types, headers, routing_key, secret, template, remind_every, concurrency,
enabled and description. In url, headers, routing_key, secret and template, ${NAME} is an environment
variable, ${file:PATH} the content of a file, and $$ a dollar sign.

Without a format, a new webhook's calls are signed with its secret. If it has none, coordsvc makes one, but
only if it can print that to a terminal or with -o json.`

func (r *setupReader) readWebhook(o origin) (webhookDeclaration, error) {
	var doc webhookDocument
	if err := o.node.Decode(&doc); err != nil {
		return webhookDeclaration{}, explainYAML(o.file, err)
	}
	wrong := append(doc.check(o), r.refuseVariables(o, "groups", wire.Value(doc.Groups)...))
	expand := func(key, text string) string {
		value, err := r.expand(o, key, text)
		wrong = append(wrong, err)
		return value
	}
	request := rest.WebhookRequest{
		URL: expand("url", doc.URL), Format: nonBlank(doc.Format), Groups: doc.Groups, EventTypes: doc.EventTypes,
		RoutingKey: nonBlank(expand("routing_key", doc.RoutingKey)), Secret: nonBlank(expand("secret", doc.Secret)),
		Template: nonBlank(expand("template", doc.Template)), RemindEverySeconds: (*float64)(doc.RemindEvery),
		Concurrency: doc.Concurrency, Enabled: doc.Enabled, Description: nonBlank(doc.Description),
	}
	for _, name := range slices.Sorted(maps.Keys(doc.Headers)) {
		doc.Headers[name] = expand("headers", doc.Headers[name])
		request.Headers = &doc.Headers
	}
	return webhookDeclaration{o, strings.TrimSpace(doc.Name), request}, errors.Join(wrong...)
}

// check finds the mistakes that the service could not notice.
func (doc *webhookDocument) check(o origin) (wrong []error) {
	known := strings.Fields("url format groups event_types headers routing_key secret template remind_every " +
		"concurrency enabled description")
	for _, key := range slices.Sorted(maps.Keys(doc.Unknown)) {
		hint := "; see `coordsvc apply --help`"
		if meant := spelling.NearMiss(key, known); meant != "" {
			hint = " (did you mean " + meant + "?)"
		}
		wrong = append(wrong, fmt.Errorf("%s: a webhook has no setting %s%s", o.at(key), key, hint))
	}
	if strings.TrimSpace(doc.Name) == "" {
		wrong = append(wrong, fmt.Errorf("%s: a webhook needs its name, as in `webhook: chat`", o.at(webhookKey)))
	}
	if o.index("groups") >= 0 && len(wire.Value(doc.Groups)) == 0 { // as when its last item was commented out
		wrong = append(wrong, fmt.Errorf("%s: groups is empty; leave it out to get the events of all groups", o.at("groups")))
	}
	return wrong
}
