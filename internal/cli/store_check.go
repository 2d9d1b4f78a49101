package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/settings"
	"github.com/coordsvc/coordsvc/internal/ledger"
)

func storeCheckCommand(s *streams) *cobra.Command {
	var commit string
	client := &clientFlags{streams: s}
	stopped := settings.NewFlags(s.environ)
	cmd := &cobra.Command{
		Use: "check --for COMMIT", Short: "List what the last release lacks, before a rollback", Args: cobra.NoArgs,
		Long: `Before a rollback, list the features in use that the last release lacks. Exit with 1 if that release
would lose data, leak it, or run work twice. Pass an admin's token. If the service is stopped, pass
serve's store settings instead.`,
		Example: `  coordsvc store check --for "$RELEASE"
  coordsvc store check --for "$RELEASE" --data-dir ./coordsvc-data`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !isLastRelease(commit) {
				return usageError("--for: %q is not the last release; this version can be rolled back only to %s",
					commit, app.LastRelease())
			}
			lacks, err := findLacks(cmd.Context(), client, stopped)
			if err != nil {
				return err
			}
			return printLacks(client, lacks)
		},
	}
	cmd.Flags().StringVar(&commit, "for", "", "the release, by its heading in the changelog")
	client.registerWithOutput(cmd)
	var ofService cobra.Command
	stopped.RegisterHidden(&ofService, "")
	cmd.Flags().AddFlagSet(ofService.Flags()) // skips the names that the client has
	return cmd
}

// isLastRelease accepts the commit in any length that Git prints.
func isLastRelease(commit string) bool {
	const shortest = 7
	commit = strings.TrimSpace(commit)
	return strings.HasPrefix(commit, app.LastRelease()) || commit == app.LastRelease()[:shortest]
}

func findLacks(ctx context.Context, client *clientFlags, stopped *settings.Flags) ([]app.UnsupportedFeature, error) {
	if stopped.AnyGiven() && client.server == "" {
		config, err := client.streams.load(stopped)
		if err != nil {
			return nil, err
		}
		return app.CheckStore(ctx, config.Options)
	}
	var b *ledger.Backup
	err := downloadBackup(ctx, client, func(body io.Reader) (err error) {
		b, err = ledger.ReadBackup(body)
		return err
	})
	if err != nil {
		return nil, err
	}
	return app.CheckBackup(ctx, b)
}

func printLacks(client *clientFlags, lacks []app.UnsupportedFeature) error {
	release := app.LastRelease()
	mustGo := slices.DeleteFunc(slices.Clone(lacks), func(l app.UnsupportedFeature) bool { return !l.Blocks() })
	mayStay := slices.DeleteFunc(slices.Clone(lacks), app.UnsupportedFeature.Blocks)
	for _, l := range slices.Concat(mustGo, mayStay) {
		client.printf("%s lacks %s%s\n  %s\n  %s\n", release, printable(l.Name), examplesOf(l), printable(l.Effect),
			printable(cmp.Or(l.Remedy, "It can stay.")))
	}
	if err := client.printJSON(lacks); err != nil {
		return err
	}
	if len(mustGo) > 0 {
		return fmt.Errorf("remove %d of these before you roll back to %s", len(mustGo), release)
	}
	client.printf("%s can run this store.\n", release)
	return nil
}

func examplesOf(l app.UnsupportedFeature) string {
	if l.Records == 0 {
		return ""
	}
	text := ": " + printable(strings.Join(slices.Compact(slices.Clone(l.Examples)), ", "))
	if more := l.Records - len(l.Examples); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
