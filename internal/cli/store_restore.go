package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/settings"
	"github.com/coordsvc/coordsvc/internal/ledger"
)

func storeRestoreCommand(s *streams) *cobra.Command {
	var restoring app.RestoreOptions
	flags := settings.NewFlags(s.environ)
	cmd := &cobra.Command{
		Use: "restore FILE", Short: "Write a backup into the store of a stopped service", Args: cobra.ExactArgs(1),
		Example: `  coordsvc store restore coordsvc.backup --data-dir ./coordsvc-data
  coordsvc store restore coordsvc.backup --config coordsvc.yml --replace`,
		RunE: func(cmd *cobra.Command, args []string) error {
			config, err := s.load(flags)
			if err != nil {
				return err
			}
			b, err := openBackup(args[0])
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			printSourceAndTarget(s, b, &config.Options)
			skipped, err := app.RestoreStore(cmd.Context(), config.Options, b, restoring)
			if err != nil {
				return explainCopy(cmd.Context(), err, &config)
			}
			if len(skipped) > 0 {
				s.warnf("left out as encrypted: %d webhooks, %d deliveries, %d audit records and %d records of events",
					skipped["webhook"], skipped["delivery"], skipped["audit"], skipped["event"])
			}
			s.printf("Restored %d records as of %s. Start the replicas.\n", b.Len(), timestamp(&b.TakenAt))
			return nil
		},
	}
	flags.RegisterHidden(cmd, `Restore a backup into any store, with the same store settings and --secret-key-file as serve. Stop
all replicas first; workers can keep running. If the command is interrupted, run it again. If
FILE is -, the backup is read from standard input.`)
	cmd.Flags().BoolVar(&restoring.Replace, "replace", false, "delete what the store holds for this cluster")
	cmd.Flags().BoolVar(&restoring.SkipEncrypted, "skip-encrypted", false,
		"if the key is lost, restore everything that is not encrypted")
	return cmd
}

func printSourceAndTarget(s *streams, b *ledger.Backup, o *app.Options) {
	describe := func(origin ledger.Origin) string {
		return fmt.Sprintf("cluster %q, %s store", origin.Cluster, printable(origin.Store))
	}
	source := "a cluster that the backup does not name"
	named := b.Origin != ledger.Origin{}
	if named {
		source = describe(b.Origin)
	}
	target := describe(o.Origin())
	if o.Origin().Store == app.StoreEmbedded {
		target += " in " + o.DataDir
	}
	s.printf("Source: %s, as of %s\nTarget: %s\n", source, timestamp(&b.TakenAt), target)
	if named && source != describe(o.Origin()) {
		s.warnf("the target's cluster or store differs from the backup's; check that these are the service's settings")
	}
}

func openBackup(path string) (*ledger.Backup, error) {
	if path == "-" {
		input := bufio.NewReader(os.Stdin)
		if _, err := input.Peek(1); errors.Is(err, io.EOF) {
			return nil, errors.New("standard input is empty; `docker run` needs -i to pass it on")
		}
		return ledger.ReadBackup(input)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, errors.Unwrap(err) // the caller names the file
	}
	defer file.Close() //nolint:errcheck // it was only read
	return ledger.ReadBackup(file)
}
