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
		Use: "check --for COMMIT", Short: "List what an older release would refuse or lose", Args: cobra.NoArgs,
		Long: `Before a rollback, list what an older release would refuse or lose, and exit with 1 if you have to
remove something first. Pass an admin's token. If the service is stopped, pass serve's store
settings instead.`,
		Example: `  coordsvc store check --for "$RELEASE"
  coordsvc store check --for "$RELEASE" --data-dir ./coordsvc-data`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			release, err := releaseOf(commit)
			if err != nil {
				return err
			}
			lacks, err := findLacks(cmd.Context(), client, stopped, release)
			if err != nil {
				return err
			}
			return printLacks(client, release, lacks)
		},
	}
	cmd.Flags().StringVar(&commit, "for", "", "the release, by its heading in the changelog")
	client.registerWithOutput(cmd)
	var ofService cobra.Command
	stopped.RegisterHidden(&ofService, "")
	cmd.Flags().AddFlagSet(ofService.Flags()) // skips the names that the client has
	return cmd
}

func releaseOf(commit string) (app.Release, error) {
	for _, release := range app.Releases() {
		if strings.HasPrefix(strings.ToLower(strings.TrimSpace(commit)), string(release)) {
			return release, nil
		}
	}
	return "", usageError("--for: %q is no release; give one of %v", commit, app.Releases())
}

func findLacks(
	ctx context.Context, client *clientFlags, stopped *settings.Flags, release app.Release,
) ([]app.UnsupportedFeature, error) {
	if stopped.AnyGiven() && client.server == "" {
		config, err := client.streams.load(stopped)
		if err != nil {
			return nil, err
		}
		return app.CheckStore(ctx, config.Options, release)
	}
	var b *ledger.Backup
	err := downloadBackup(ctx, client, func(body io.Reader) (err error) {
		b, err = ledger.ReadBackup(body)
		return err
	})
	if err != nil {
		return nil, err
	}
	return app.CheckBackup(ctx, b, release)
}

func printLacks(client *clientFlags, release app.Release, lacks []app.UnsupportedFeature) error {
	mustGo := slices.DeleteFunc(slices.Clone(lacks), func(l app.UnsupportedFeature) bool { return l.Remedy == "" })
	mayStay := slices.DeleteFunc(slices.Clone(lacks), func(l app.UnsupportedFeature) bool { return l.Remedy != "" })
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
	but := ""
	if slices.ContainsFunc(lacks, func(l app.UnsupportedFeature) bool { return l.Name == app.CheckpointsFeature }) {
		but = ", but your steps will stop: each at its next move or restart, until you upgrade again"
	}
	client.printf("%s can run this store%s.\n", release, but)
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
