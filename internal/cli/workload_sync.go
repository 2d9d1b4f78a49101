package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

func workloadSyncCommand(s *streams) *cobra.Command {
	flags := &clientFlags{streams: s}
	var file string
	var o client.SyncOptions
	cmd := &cobra.Command{
		Use: "sync GROUP [RANGE] -f FILE", Short: "Make a group's members equal to a file", Args: cobra.RangeArgs(1, 2),
		Long: `Add, change and remove members until they match a file. With an open range such as 'tenant-{..}',
members outside that range are left alone. The file has one of these formats:

  lines   one name on each; # begins a comment
  CSV     a header row with a column "name" or "subscription"; the others become the config, as strings
  JSON    {"NAME": CONFIG}, ["NAME"], or [{"subscription": "NAME", "config": CONFIG}]

If a row is invalid, the other rows still take effect, and the exit code is 3.`,
		Example: "  coordsvc workload sync pollers -f tenants.csv",
		RunE: func(cmd *cobra.Command, args []string) error {
			pattern := "{..}"
			if len(args) == 2 {
				pattern = args[1]
			}
			if _, isOpen := ranges.Open(pattern); !isOpen || file == "" {
				return usageError("give the file with -f, and as a range only an open one, such as 'tenant-{..}'")
			}
			text, err := readText(file, cmd.InOrStdin())
			if err != nil {
				return err
			}
			parsed, err := parseMembers(text)
			if err != nil {
				return usageError("%s: %w", file, err)
			}
			for _, warning := range parsed.warnings[:min(len(parsed.warnings), maxRowsShown)] {
				s.warnf("%s", warning)
			}
			return syncMembers(cmd.Context(), flags, args[0], pattern, parsed.members, o)
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "a file, or - for standard input (required)")
	cmd.Flags().BoolVar(&o.Force, "force", false, "allow the removal of more than half of the members")
	cmd.Flags().BoolVar(&o.DryRun, "dry-run", false, "only show what would change")
	flags.registerInGroup(cmd)
	return cmd
}

func syncMembers(
	ctx context.Context, f *clientFlags, group, pattern string, wanted memberTable, o client.SyncOptions,
) error {
	c, err := f.connect()
	if err != nil {
		return err
	}
	defer c.close()
	token, err := c.bearer(ctx)
	if err != nil {
		return classify(c.servers, err)
	}
	members, err := client.NewMembers(client.Options{
		Servers: c.servers, Group: group, Token: token, HTTPClient: c.http, RequestTimeout: f.timeout,
	})
	if err != nil {
		return usageError("%w", err)
	}
	defer members.Close()
	names := slices.Sorted(maps.Keys(wanted))
	prefix, _ := ranges.Open(pattern)
	inRange := func(name string) bool { return strings.HasPrefix(name, prefix) }
	if len(names) > 0 && !slices.ContainsFunc(names, inRange) {
		return usageError("no name of the file is in %s, so nothing was changed", pattern)
	}
	f.streams.warnOfOddLines(names)
	f.streams.warnOfRanges("file", names[:min(len(names), 5)])
	f.warnOfUnknownGroups(ctx, group)
	verb := "removed"
	if o.DryRun {
		verb = "would remove"
		o.Check = checkMember
		f.streams.warnf("this is a dry run: it changes nothing, and checks no quota")
	}
	o.OnRemove = func(name string) { f.streams.warnf("%s %s", verb, printable(name)) }
	changes, err := members.SyncWith(ctx, pattern, wanted, o)
	invalid, someInvalid := errors.AsType[*client.InvalidRowsError](err)
	if err != nil && !someInvalid {
		return syncError(c.servers, err)
	}
	if err := f.printCounts(rest.MemberCounts(changes)); err != nil {
		return err
	}
	if someInvalid {
		return &exitError{exitRefused, invalidRows(invalid.Rows)}
	}
	f.warnOfUnoffered(ctx, group, names)
	return nil
}

func checkMember(name, config string) error {
	return model.DefaultLimits().CheckMember(model.Member{Subscription: name, Config: config})
}

// syncError gives an error of the Go package its exit code.
func syncError(servers []string, err error) error {
	if errors.Is(err, client.ErrRemovesMost) {
		words := strings.NewReplacer("client: ", "", "use force", "nothing was changed. Add --force")
		return &exitError{exitRefused, errors.New(words.Replace(err.Error()))}
	}
	if refused, is := errors.AsType[*client.RefusedError](err); is {
		err = &apiError{status: refused.Status, kind: refused.Type, detail: refused.Detail}
	}
	return classify(servers, err)
}

func invalidRows(causes map[string]error) error {
	var text strings.Builder
	if len(causes) == 1 {
		text.WriteString("skipped 1 invalid row:")
	} else {
		fmt.Fprintf(&text, "skipped %d invalid rows:", len(causes))
	}
	for _, name := range slices.Sorted(maps.Keys(causes))[:min(len(causes), maxRowsShown)] {
		cause := strings.TrimPrefix(causes[name].Error(), "client: ")
		if refused, is := errors.AsType[*client.RefusedError](causes[name]); is {
			cause = refused.Detail
		}
		fmt.Fprintf(&text, "\n  %q: %s", name, printable(cause))
	}
	return errors.New(text.String())
}
