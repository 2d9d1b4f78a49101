package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

func checkpointCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var value string
	var clears bool
	var former formerFlags
	cmd := &cobra.Command{
		Use: "checkpoint GROUP [SUBSCRIPTION]", Short: "Show, replace or undo checkpoints", Args: cobra.RangeArgs(1, 2),
		Long: `Show the checkpoints of a group or a subscription. --set and --clear restart the subscription from
the new value.

coordsvc keeps replaced and lost checkpoints for 30 days. --history lists these former values, and
--undo restores them, for one subscription or for a range such as 'tenant-{..}'.`,
		Example: `  coordsvc workload checkpoint pollers tenant-acme --set 1042
  coordsvc workload checkpoint pollers 'tenant-{..}' --undo --cause removal --within 2h`,
		RunE: func(cmd *cobra.Command, args []string) error {
			sets := cmd.Flags().Changed("set")
			switch {
			case former != formerFlags{}:
				return former.run(cmd.Context(), client, args, sets || clears)
			case sets && clears:
				return usageError("--set and --clear are both given; give one of them")
			case len(args) == 1 && (sets || clears):
				return usageError("--set and --clear need the name of a subscription")
			case len(args) == 1:
				return listCheckpoints(cmd.Context(), client, args[0])
			}
			call := request{method: http.MethodGet, path: checkpointsPath(args[0]) + "/" + url.PathEscape(args[1])}
			if clears {
				call.method = http.MethodDelete
				_, err := client.send(cmd.Context(), call)
				if err == nil {
					client.printf("cleared\n")
				}
				return err
			}
			if sets {
				var body rest.CheckpointRequest
				if err := json.Unmarshal([]byte(plaintext.Decode(value)), &body.Value); err != nil {
					return usageError(`--set is not JSON such as 1042, '"a text"' or '{"page": 7}': %w`, err)
				}
				call.method = http.MethodPut
				call.body = body
				warnIfUnknown(cmd.Context(), client, args[0], args[1])
			}
			c, err := callFor[decoded[rest.Checkpoint]](cmd.Context(), client, call)
			if err != nil {
				return err
			}
			client.printf("%s", checkpointTable(c))
			return client.printJSON(c)
		},
	}
	cmd.Flags().StringVar(&value, "set", "", "the new value, as JSON of up to 1 KiB")
	cmd.Flags().BoolVar(&clears, "clear", false, "remove the checkpoint")
	former.register(cmd)
	client.registerInGroup(cmd)
	return cmd
}

func checkpointsPath(group string) string { return workloadPath(group) + "/checkpoints" }

func warnIfUnknown(ctx context.Context, client *clientFlags, group, name string) {
	if _, err := get[rest.Placement](ctx, client, placementPath(group, name)); notFound(err) {
		client.streams.warnf("%q is neither declared nor offered in %q; the value waits for its first run", name, group)
	}
}

func listCheckpoints(ctx context.Context, client *clientFlags, group string) error {
	all, err := getAll[rest.Checkpoint](ctx, client, checkpointsPath(group), url.Values{})
	if err != nil {
		return err
	}
	if len(all) == 0 {
		client.warnOfUnknownGroups(ctx, group)
	}
	client.printf("%s", checkpointTable(all...))
	return client.printJSON(all)
}

func checkpointTable(all ...decoded[rest.Checkpoint]) table {
	rows := table{{
		"SUBSCRIPTION", instant.heading("SAVED"), "BY", verbatim.heading("VALUE"),
	}}
	for _, c := range all {
		value := checkpointText(c.value.Value)
		saved := c.value.SavedAt.Format(time.RFC3339)
		rows = append(rows, []any{c.value.Subscription, saved, textOr(c.value.SavedBy, "an operator"), value})
	}
	return rows
}

func checkpointText(raw *json.RawMessage) string {
	value := cmp.Or(raw, new(json.RawMessage)).Clone()
	_ = value.Format() // it undoes the API's escapes for HTML, and fails only without a value
	return string(value)
}
