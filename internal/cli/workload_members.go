package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/plaintext"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

func workloadAddCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var config string
	cmd := &cobra.Command{
		Use: "add GROUP SUBSCRIPTION...", Short: "Add members, or replace their config", Args: cobra.MinimumNArgs(2),
		Long: `Add members, which are subscriptions that come and go at run time. For an existing member, --config
replaces its config, and restarts it if that has changed. Commas separate names. With - as the
name, read one name from each line of standard input.`,
		Example: `  coordsvc workload add pollers tenant-acme --config '{"plan": "gold"}'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			var value *json.RawMessage
			if cmd.Flags().Changed("config") {
				if err := json.Unmarshal([]byte(plaintext.Decode(config)), &value); err != nil {
					return usageError(`--config is not JSON such as '{"plan": "gold"}': %w`, err)
				}
			}
			names, err := typedMembers(cmd, client, args[0], args[1:])
			if err != nil {
				return err
			}
			client.warnOfUnknownGroups(cmd.Context(), args[0])
			edited := names
			if !cmd.Flags().Changed("config") { // the API would remove the config of an existing member
				if edited, err = withoutMembers(cmd.Context(), client, args[0], names); err != nil {
					return err
				}
			}
			_, err = editMembers(cmd.Context(), client, args[0], edited, func(names []string) rest.MemberEdit {
				var put []rest.Member
				for _, name := range names {
					put = append(put, rest.Member{Subscription: name, Config: value})
				}
				return rest.MemberEdit{Put: &put}
			})
			if err == nil {
				client.warnOfUnoffered(cmd.Context(), args[0], names)
			}
			return err
		},
	}
	cmd.Flags().StringVar(&config, "config", "", "JSON of up to 1 KiB, which the owner receives; null for none")
	client.registerInGroup(cmd)
	return cmd
}

// withoutMembers returns the names that are not members of a group yet.
func withoutMembers(ctx context.Context, client *clientFlags, group string, names []string) ([]string, error) {
	query := url.Values{}
	if len(names) == 1 {
		query.Set("prefix", names[0])
	}
	members, err := getAll[rest.Member](ctx, client, workloadPath(group)+"/members", query)
	if err != nil && !notFound(err) {
		return nil, err
	}
	existing := make(map[string]bool, len(members))
	for i := range members {
		existing[members[i].value.Subscription] = true
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return existing[name] }), nil
}

func workloadRemoveCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "remove GROUP SUBSCRIPTION...", Short: "Remove members, which stops them, or retire jobs",
		Args: cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			names, err := typedMembers(cmd, client, args[0], args[1:])
			if err != nil {
				return err
			}
			total, err := editMembers(cmd.Context(), client, args[0], names, func(names []string) rest.MemberEdit {
				return rest.MemberEdit{Remove: &names}
			})
			if err == nil && total.Removed == 0 {
				s.warnf("none of them is a member or a job of %q; a name of its workload is removed with "+
					"`workload apply`", args[0])
				client.warnOfUnknownGroups(cmd.Context(), args[0])
			}
			return err
		},
	}
	client.registerInGroup(cmd)
	return cmd
}

// editBatchSize keeps a request below the service's limit of 1 MiB.
const editBatchSize = 200

func editMembers(
	ctx context.Context, client *clientFlags, group string, names []string, edit func([]string) rest.MemberEdit,
) (total rest.MemberCounts, _ error) {
	for part := range slices.Chunk(names, editBatchSize) {
		got, err := callFor[rest.MemberCounts](ctx, client,
			request{method: http.MethodPatch, path: workloadPath(group) + "/subscriptions", body: edit(part)})
		if err != nil {
			return total, fmt.Errorf("stopped at %s: %w", printable(part[0]), err)
		}
		total.Added += got.Added
		total.Changed += got.Changed
		total.Removed += got.Removed
	}
	return total, client.printCounts(total)
}

func (f *clientFlags) printCounts(total rest.MemberCounts) error {
	f.printf("%d added, %d changed, %d removed\n", total.Added, total.Changed, total.Removed)
	return f.printJSON(total)
}

// typedMembers expands the lists and ranges in a command's arguments. "-" stands for the lines of standard input.
func typedMembers(cmd *cobra.Command, client *clientFlags, group string, args []string) ([]string, error) {
	typed := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "-" })
	patterns := client.subscriptionsIn(cmd.Context(), group, typed)
	if len(typed) < len(args) {
		text, err := readText("-", cmd.InOrStdin())
		if err != nil {
			return nil, err
		}
		lines := nameLines(text)
		client.streams.warnOfOddLines(lines)
		patterns = append(patterns, lines...)
	}
	for _, pattern := range patterns {
		if _, err := ranges.Parse(pattern); err != nil {
			return nil, usageError("%q %w", pattern, err)
		}
	}
	if n := ranges.Count(patterns); n > ranges.MaxNames {
		return nil, usageError("these are %d names; give at most %d at once", n, ranges.MaxNames)
	}
	client.streams.warnOfLiterals(patterns...)
	return ranges.Expand(patterns), nil
}

// warnOfUnoffered warns of the given subscriptions that no worker offers to run. It checks only the first page of those
// that are not running.
func (f *clientFlags) warnOfUnoffered(ctx context.Context, group string, names []string) {
	path := workloadPath(group) + "/subscriptions?condition=missing&condition=unserved&limit=1000"
	missing, _ := get[page[rest.Placement]](ctx, f, path) // the change has succeeded, so a missing warning is no error
	var unoffered []string
	for i := range missing.Items {
		p := &missing.Items[i].value
		if textOr(p.Reason, "") == "no_worker" && slices.Contains(names, p.Subscription) {
			unoffered = append(unoffered, p.Subscription)
		}
	}
	if len(unoffered) > 0 {
		f.streams.warnf("no worker of %q offers %q, so that does not run yet", group, firstNames(unoffered))
	}
}
