package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/settings"
	"github.com/coordsvc/coordsvc/internal/ledger/postgres"
)

func storeCommand(s *streams) *cobra.Command {
	parent := &cobra.Command{
		Use: "store", Short: "Back up, restore or check the data, prepare a store, or move to another one",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	parent.AddCommand(storeSchemaCommand(s), storeCopyCommand(s), storeBackupCommand(s), storeRestoreCommand(s),
		storeCheckCommand(s), storeFoldCommand(s))
	return parent
}

func storeSchemaCommand(s *streams) *cobra.Command {
	var schema, role string
	cmd := &cobra.Command{
		Use:   "schema",
		Short: "Print the SQL that creates the tables in PostgreSQL, and grants a role the least privileges",
		Run:   func(*cobra.Command, []string) { s.printf("%s", postgres.Statements(schema, role)) },
	}
	cmd.Flags().StringVar(&schema, "postgres-schema", app.Defaults().Postgres.Schema, "schema of the tables")
	cmd.Flags().StringVar(&role, "role", "coordsvc", "the role that the service connects as")
	return cmd
}

func storeFoldCommand(s *streams) *cobra.Command {
	flags := settings.NewFlags(s.environ)
	cmd := &cobra.Command{
		Use: "fold", Short: "Fold the log of a stopped service's embedded store", Args: cobra.NoArgs,
		Example: "  coordsvc store fold --data-dir ./coordsvc-data",
		RunE: func(cmd *cobra.Command, _ []string) error {
			config, err := s.load(flags)
			if err != nil {
				return err
			}
			if err := app.FoldStore(cmd.Context(), config.Options); err != nil {
				return err
			}
			s.printf("The log in %s is folded.\n", printable(config.Options.DataDir))
			return nil
		},
	}
	flags.RegisterHidden(cmd, `Fold the embedded store's log into its records, as a clean stop does. The next start reads a log that
is not folded too, so no data depends on this. Run it as the service's user, and give the store's
settings as for serve.`)
	return cmd
}

func storeCopyCommand(s *streams) *cobra.Command {
	var copying app.CopyOptions
	flags := settings.NewFlags(s.environ)
	flags.ManyStores = true
	cmd := &cobra.Command{
		Use:   "copy",
		Short: "Copy the data of a stopped service to another store",
		Example: `  coordsvc store copy --from embedded --to postgres --data-dir ./coordsvc-data --postgres-url-file url
  coordsvc store copy --from consul --to postgres --config coordsvc.yml --postgres-url-file url`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			config, err := s.load(flags)
			if err != nil {
				return err
			}
			n, err := app.CopyStore(cmd.Context(), config.Options, copying)
			if err != nil {
				return explainCopy(cmd.Context(), err, &config)
			}
			s.printf("Copied %d records from %s to %s. Start the replicas on the new store, and never on the old one.\n",
				n, copying.From, copying.To)
			return nil
		},
	}
	flags.RegisterHidden(cmd, `Copy the data of a stopped service to another store, and leave the source unchanged. Give both
stores' settings as for serve. If the command is interrupted, run it again.`)
	cmd.Flags().StringVar(&copying.From, "from", "", "the source: "+app.StoreNames())
	cmd.Flags().StringVar(&copying.To, "to", "", "the target: "+app.StoreNames())
	cmd.Flags().StringVar(&copying.ToCluster, "to-cluster", "", "the target's cluster, if it differs from --cluster")
	cmd.Flags().StringVar(&copying.ToURLFile, "to-url-file", "",
		"a file with the target's URL, if --store-url is the source")
	cmd.Flags().StringVar(&copying.ToTLS.CAFile, "to-ca-file", "", "as --store-ca-file, for --to-url-file")
	cmd.Flags().StringVar(&copying.ToTLS.CertFile, "to-cert-file", "", "as --store-cert-file, for --to-url-file")
	cmd.Flags().StringVar(&copying.ToTLS.KeyFile, "to-key-file", "", "as --store-key-file, for --to-url-file")
	cmd.MarkFlagsRequiredTogether("to-cert-file", "to-key-file")
	cmd.Flags().BoolVar(&copying.Replace, "replace", false, "delete what the target holds for this cluster")
	return cmd
}

func explainCopy(ctx context.Context, err error, config *settings.Config) error {
	if invalid, is := errors.AsType[*app.InvalidOptionsError](err); is {
		return config.Locate(invalid)
	}
	if ctx.Err() != nil {
		return errors.New("the copy was interrupted; run it again before you start a replica")
	}
	return err
}
