package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

const webhooksPath = "/v1/webhooks"

func webhookCommand(s *streams) *cobra.Command {
	cmd := &cobra.Command{
		Use: "webhook", Short: "Manage and test webhooks, or receive their calls",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(webhookAddCommand(s), webhookListCommand(s), webhookSetCommand(s), webhookTestCommand(s),
		webhookListenCommand(s),
		deleteCommand(s, "remove NAME|ID", "Remove a webhook and its deliveries", webhooksPath))
	return cmd
}

// webhookFlags describe a new webhook.
type webhookFlags struct {
	sendingFlags

	name, format, routingKey, description string
	group                                 []string
	types                                 []string
}

func webhookAddCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var f webhookFlags
	cmd := &cobra.Command{
		Use: "add URL", Short: "Add a webhook; the token needs the scope admin", Args: cobra.ExactArgs(1),
		Long: `Add a webhook, and print its id. Without --format, also print its signing secret, which cannot be
shown again. That needs a terminal or -o json, so that the secret stays out of a pipeline's log.
If you already have a webhook with the given --name, replace its settings instead.`,
		Example: `  coordsvc webhook add https://hooks.slack.com/services/… --name chat --format slack --group orders
  coordsvc webhook add https://automation.example/hooks --type 'orphan.*,peer.stale'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := f.request(cmd, client, args[0])
			if err != nil {
				return err
			}
			f.name = strings.TrimSpace(f.name)
			if f.name == "" && cmd.Flags().Changed("name") {
				return usageError("--name is empty")
			}
			if err := checkSecretIsShown(cmd.Context(), client, f.name, &body); err != nil {
				return err
			}
			added, err := addWebhook(cmd.Context(), client, f.name, &body)
			if err != nil {
				return err
			}
			client.printf("%s", webhookTable(added))
			if added.value.Format == nil && added.value.Secret != nil {
				client.printf("\nsecret, shown this once: %s\n", textOr(added.value.Secret, ""))
			}
			return client.printJSON(added)
		},
	}
	cmd.Flags().StringVar(&f.name, "name", "", "a name to use in place of its id; running the command again then adds nothing")
	cmd.Flags().StringVar(&f.format, "format", "", webhook.FormatNames()+" (default: the events as JSON)")
	cmd.Flags().StringVar(&f.routingKey, "routing-key", "", "PagerDuty's integration key")
	parse.ListVar(cmd.Flags(), &f.types, "type", "the event types or families (default: orphan.*, or alarms with --format)")
	cmd.Flags().StringArrayVar(&f.group, "group", nil, "only events of these groups, as in a,b")
	f.register(cmd)
	cmd.Flags().StringVar(&f.description, "description", "", "a note for people")
	client.registerWithOutput(cmd)
	return cmd
}

// checkSecretIsShown refuses a webhook whose new signing secret would end up in a log.
func checkSecretIsShown(ctx context.Context, client *clientFlags, name string, body *rest.WebhookRequest) error {
	if !needsNewSecret(body) || showsSecrets(client) {
		return nil
	}
	if name != "" {
		change, err := callFor[rest.WebhookChange](ctx, client, tryWebhook(name, body))
		if err != nil || !change.Created {
			return err
		}
	}
	return &exitError{exitRefused, errors.New("the new webhook's signing secret would end up in a log. Run this in a " +
		"terminal, read the secret with -o json, or give `coordsvc apply` a file with your own secret")}
}

func addWebhook(
	ctx context.Context, client *clientFlags, name string, body *rest.WebhookRequest,
) (decoded[rest.Webhook], error) {
	if name == "" {
		return callFor[decoded[rest.Webhook]](ctx, client,
			request{method: http.MethodPost, path: webhooksPath, body: body, checkWith: "webhook list"})
	}
	change, err := callFor[struct {
		Webhook decoded[rest.Webhook] `json:"webhook"`
	}](ctx, client, putWebhook(name, body))
	return change.Webhook, err
}

func (f *webhookFlags) request(cmd *cobra.Command, client *clientFlags, to string) (rest.WebhookRequest, error) {
	ctx := cmd.Context()
	sending, err := f.given(cmd)
	body := rest.WebhookRequest{
		URL: strings.TrimSpace(to), Format: nonBlank(strings.ToLower(f.format)), RoutingKey: nonBlank(f.routingKey),
		Description: nonBlank(f.description), Headers: sending.Headers, Template: sending.Template,
		RemindEverySeconds: sending.RemindEverySeconds, Concurrency: sending.Concurrency,
	}
	if len(f.types) > 0 {
		client.streams.warnOfUnknownTypes(f.types)
		body.EventTypes = &f.types
	}
	if groups := client.groupsIn(ctx, f.group); groups != nil {
		client.warnOfUnknownGroups(ctx, slices.DeleteFunc(slices.Clone(groups), isPattern)...)
		body.Groups = &groups
	}
	return body, err
}

func webhookListCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var group []string
	cmd := &cobra.Command{
		Use: "list", Short: "List the webhooks, with their pending and dead deliveries",
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := getAll[rest.Webhook](cmd.Context(), client, webhooksPath, url.Values{})
			if err != nil {
				return err
			}
			groups := client.groupsIn(cmd.Context(), group)
			all = slices.DeleteFunc(all, func(w decoded[rest.Webhook]) bool { return !getsAnyOf(&w.value, groups) })
			client.printf("%s", webhookTable(all...))
			for i := range all {
				if reason := all[i].value.BrokenReason; reason != nil {
					s.warnf("%s", printable(*reason))
				}
			}
			return client.printJSON(map[string]any{"items": all})
		},
	}
	cmd.Flags().StringArrayVar(&group, "group", nil, "only the webhooks that get events of these groups, as in a,b")
	client.registerWithOutput(cmd)
	return cmd
}

// isPattern reports whether a webhook's group looks like one of a team's patterns.
func isPattern(group string) bool { return strings.ContainsAny(group, "*?") }

// getsAnyOf reports whether a webhook gets the events of one of some groups. No groups stand for all.
func getsAnyOf(w *rest.Webhook, groups []string) bool {
	reach := model.Team{Groups: w.Groups}
	if wire.Value(w.OfTeam) {
		reach.Patterns = w.Groups
	}
	return len(groups) == 0 || slices.ContainsFunc(groups, reach.Has)
}

func webhookTable(all ...decoded[rest.Webhook]) table {
	rows := table{{
		whole.heading("ID"), verbatim.heading("URL"), "FORMAT", "TYPES", "GROUPS", "PENDING", "DEAD",
		remark.heading("NOTE"), whole.heading("NAME"),
	}}
	for i := range all {
		w := &all[i].value
		note := w.Description
		switch {
		case !w.Enabled:
			note = "disabled: " + textOr(w.DisabledReason, "")
		case w.Counts.FailingSince != nil:
			note = "failing since " + timestamp(w.Counts.FailingSince)
		case w.Counts.Dropped != nil:
			note = droppedNote(w)
		}
		if w.Enabled && w.PausedUntil != nil {
			note = strings.TrimPrefix(note+"; paused by Retry-After until "+timestamp(w.PausedUntil), "; ")
		}
		if w.BrokenSince != nil {
			note = strings.TrimPrefix(note+"; broken, so nothing arrives", "; ")
		}
		rows = append(rows, []any{
			w.ID, w.URL, textOr(w.Format, ""), strings.Join(w.EventTypes, ","), orAll(w.Groups),
			w.Counts.Pending, w.Counts.Dead, note, textOr(w.Name, ""),
		})
	}
	return rows
}

func droppedNote(w *rest.Webhook) string {
	const enough = 32
	remedy := fmt.Sprintf("run `coordsvc webhook set %s --concurrency %d`", w.ID, enough)
	if w.Format != nil || w.Concurrency != nil && *w.Concurrency >= enough {
		remedy = "give it fewer event types, or raise --webhook-queue-limit"
	}
	return fmt.Sprintf("%d dropped, because its queue was full; %s", *w.Counts.Dropped, remedy)
}
