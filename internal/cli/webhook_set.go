package cli

import (
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
)

// sendingFlags holds the flags for a webhook's delivery settings.
type sendingFlags struct {
	template    string
	remindEvery time.Duration
	concurrency int
	headers     []string
}

func (f *sendingFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.template, "template", "", "a file with the JSON body to send, or - for standard input")
	parse.LengthVar(cmd.Flags(), &f.remindEvery, "remind-every", 0,
		"repeat the message about an open alarm after this time; 0 for never")
	cmd.Flags().IntVar(&f.concurrency, "concurrency", 0, "how many calls may run at once, up to 64 (default 4)")
	cmd.Flags().StringArrayVar(&f.headers, "header", nil, "a header as NAME=VALUE; repeat for more")
}

// given returns a patch with the values of the flags that were set.
func (f *sendingFlags) given(cmd *cobra.Command) (body rest.WebhookPatch, _ error) {
	if cmd.Flags().Changed("remind-every") {
		body.RemindEverySeconds = new(f.remindEvery.Seconds())
	}
	if cmd.Flags().Changed("concurrency") {
		body.Concurrency = &f.concurrency
	}
	headers, err := keyValues("header", f.headers)
	if len(headers) > 0 {
		body.Headers = &headers
	}
	if f.template != "" && err == nil {
		var text string
		text, err = readText(f.template, cmd.InOrStdin())
		body.Template = &text
		if err == nil && strings.TrimSpace(text) == "" {
			err = usageError("--template: %s is empty", f.template)
		}
	}
	return body, err
}

func webhookSetCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var f sendingFlags
	var to, name, source string
	var enabled bool
	cmd := &cobra.Command{
		Use: "set NAME|ID", Short: "Change how a webhook is called", Args: cobra.ExactArgs(1),
		Long:    `Change a webhook, and send it the events that it has missed. --header replaces all its headers.`,
		Example: "  coordsvc webhook set automation --concurrency 32",
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := f.given(cmd)
			if err != nil {
				return err
			}
			body.URL = nonBlank(strings.TrimSpace(to))
			if cmd.Flags().Changed("enabled") {
				body.Enabled = &enabled
			}
			body.Name = nonBlank(name)
			if cmd.Flags().Changed("source") {
				body.Source = &source
			}
			if body == (rest.WebhookPatch{}) {
				return usageError("nothing to change; give a flag such as --url or --concurrency")
			}
			changed, err := callFor[decoded[rest.Webhook]](cmd.Context(), client,
				request{
					method: http.MethodPatch, path: itemPath(webhooksPath, args[0]), body: body,
					checkWith: "webhook list",
				})
			if err != nil {
				return err
			}
			client.printf("%s", webhookTable(changed))
			if w := &changed.value; body.Source == nil {
				s.warnOfApply(args[0],
					model.Origin{Source: textOr(w.Source, ""), AppliedBy: model.Applier(textOr(w.AppliedBy, ""))})
			}
			return client.printJSON(changed)
		},
	}
	cmd.Flags().StringVar(&to, "url", "", "the new URL")
	cmd.Flags().StringVar(&name, "name", "", "the new name; coordsvc apply then takes the webhook for that of its file")
	cmd.Flags().StringVar(&source, "source", "", "the --source of coordsvc apply that it belongs to, or nothing")
	cmd.Flags().BoolVar(&enabled, "enabled", false, "enable the webhook; --enabled=false disables it")
	f.register(cmd)
	client.registerWithOutput(cmd)
	return cmd
}
