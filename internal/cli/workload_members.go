package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

func workloadAddCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var config string
	cmd := &cobra.Command{
		Use: "add GROUP SUBSCRIPTION...", Short: "Add members, or replace their config", Args: cobra.MinimumNArgs(2),
		Long: `Add members: subscriptions that come and go at run time. Workers offer them with an open range such as 'tenant-{..}'.
Another config restarts a member. Without --config, it has none afterwards.`,
		Example: `  coordsvc workload add pollers tenant-acme --config '{"plan": "gold"}'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			var value *json.RawMessage
			if cmd.Flags().Changed("config") {
				if err := json.Unmarshal([]byte(strings.TrimPrefix(config, "\ufeff")), &value); err != nil {
					return usageError(`--config is not JSON such as '{"plan": "gold"}': %w`, err)
				}
			}
			_, err := editMembers(cmd.Context(), client, args[0], args[1:], func(names []string) rest.MemberEdit {
				var put []rest.Member
				for _, name := range names {
					put = append(put, rest.Member{Subscription: name, Config: value})
				}
				return rest.MemberEdit{Put: &put}
			})
			return err
		},
	}
	cmd.Flags().StringVar(&config, "config", "", "JSON of up to 1 KiB, which the owner receives")
	client.registerReading(cmd)
	return cmd
}

func workloadRemoveCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "remove GROUP SUBSCRIPTION...", Short: "Remove members, which stops them", Args: cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			total, err := editMembers(cmd.Context(), client, args[0], args[1:], func(names []string) rest.MemberEdit {
				return rest.MemberEdit{Remove: &names}
			})
			if err == nil && total.Removed == 0 {
				s.warnf("none of them is a member of %q; a name of its workload is removed with `workload apply`", args[0])
			}
			return err
		},
	}
	client.registerReading(cmd)
	return cmd
}

// editedAtOnce keeps a request below the service's limit of 1 MiB.
const editedAtOnce = 200

func editMembers(
	ctx context.Context, client *clientFlags, group string, patterns []string, edit func([]string) rest.MemberEdit,
) (total rest.MemberCounts, _ error) {
	names, err := expandTyped(client.streams, patterns)
	if err != nil {
		return total, err
	}
	for part := range slices.Chunk(names, editedAtOnce) {
		got, err := callFor[rest.MemberCounts](ctx, client,
			request{method: http.MethodPatch, path: workloadPath(group) + "/subscriptions", body: edit(part)})
		if err != nil {
			return total, fmt.Errorf("from %s on: %w", printable(part[0]), err)
		}
		total.Added += got.Added
		total.Changed += got.Changed
		total.Removed += got.Removed
	}
	client.printf("%d added, %d changed, %d removed\n", total.Added, total.Changed, total.Removed)
	return total, client.printJSON(total)
}

func expandTyped(s *streams, patterns []string) ([]string, error) {
	for i := range patterns {
		patterns[i] = strings.TrimSpace(patterns[i])
		if _, err := ranges.Parse(patterns[i]); err != nil {
			return nil, usageError("%q %w", patterns[i], err)
		}
		if strings.Contains(patterns[i], ",") {
			s.warnf("%q is one name; separate names with spaces", patterns[i])
		}
	}
	if n := ranges.Count(patterns); n > ranges.MaxNames {
		return nil, usageError("these are %d names; give at most %d at once", n, ranges.MaxNames)
	}
	s.warnOfLiterals(patterns...)
	return ranges.Expand(patterns), nil
}
