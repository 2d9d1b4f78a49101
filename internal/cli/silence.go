package cli

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
)

const silencesPath = "/v1/silences"

func silenceCommand(s *streams) *cobra.Command {
	cmd := &cobra.Command{
		Use: "silence", Short: "Add, list and end silences, which hold webhook calls back",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(silenceAddCommand(s), silenceListCommand(s),
		deleteCommand(s, "end ID", "End a silence now", silencesPath))
	return cmd
}

func silenceAddCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var group []string
	var id, subscription, reason string
	var lasts time.Duration
	cmd := &cobra.Command{
		Use: "add", Short: "Hold the webhook calls about a group, workers or subscriptions back",
		Long: `Hold back the webhook calls about a group, a worker or a subscription. When the silence ends,
coordsvc sends the alarms that are still open.`,
		Example: "  coordsvc silence add --group orders --instance-id 'worker-eu-*' --for 1h --reason 'new kernel'",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if nonBlank(reason) == nil || lasts == 0 {
				return usageError("give --for and --reason, as in --for 1h --reason 'new kernel'")
			}
			body := rest.SilenceRequest{
				InstanceID: nonBlank(id), Subscription: nonBlank(subscription), Reason: reason,
				DurationSeconds: new(lasts.Seconds()),
			}
			groups := client.groupsIn(cmd.Context(), group)
			client.warnOfUnknownGroups(cmd.Context(), groups...)
			if groups == nil {
				groups = []string{""}
			}
			var added []decoded[rest.Silence]
			for _, group := range groups {
				body.Group = nonBlank(group)
				silence, err := callFor[decoded[rest.Silence]](cmd.Context(), client,
					request{method: http.MethodPost, path: silencesPath, body: body, checkWith: "silence list"})
				if err != nil && len(added) > 0 {
					return fmt.Errorf("the groups before %q are silenced: %w", group, err)
				} else if err != nil {
					return err
				}
				added = append(added, silence)
			}
			return printSilences(client, added)
		},
	}
	cmd.Flags().StringArrayVar(&group, "group", nil, "silence these groups, as in a,b")
	cmd.Flags().StringVar(&id, "instance-id", "", "only workers that match this pattern, such as 'worker-eu-*'")
	cmd.Flags().StringVar(&subscription, "subscription", "", "only subscriptions that match this pattern")
	parse.LengthVar(cmd.Flags(), &lasts, "for", 0, "how long it lasts, such as 1h or 2d (required)")
	cmd.Flags().StringVar(&reason, "reason", "", "the reason, for other operators (required)")
	client.registerWithOutput(cmd)
	return cmd
}

func silenceListCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var group []string
	cmd := &cobra.Command{
		Use: "list", Short: "List the silences, and those that have ended within a day",
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := get[page[rest.Silence]](cmd.Context(), client, silencesPath)
			if err != nil {
				return err
			}
			groups := client.groupsIn(cmd.Context(), group)
			return printSilences(client, slices.DeleteFunc(all.Items, func(s decoded[rest.Silence]) bool {
				return s.value.Group != nil && !overlap(groups, []string{*s.value.Group})
			}))
		},
	}
	cmd.Flags().StringArrayVar(&group, "group", nil, "only the silences that apply to these groups, as in a,b")
	client.registerWithOutput(cmd)
	return cmd
}

func printSilences(client *clientFlags, all []decoded[rest.Silence]) error {
	rows := table{{
		whole.heading("ID"), "GROUP", "WORKERS", "SUBSCRIPTIONS", instant.heading("UNTIL"), "HELD BACK",
		remark.heading("REASON"),
	}}
	for i := range all {
		s := &all[i].value
		until := timestamp(&s.Until)
		if !s.Active {
			until = "(ended)"
		}
		rows = append(rows, []any{
			s.ID, textOr(s.Group, orAll(nil)), textOr(s.InstanceID, orAll(nil)), textOr(s.Subscription, orAll(nil)),
			until, s.SilencedDeliveries, s.Reason,
		})
	}
	client.printf("%s", rows)
	return client.printJSON(map[string]any{"items": all})
}
