package cli

import (
	"context"
	"encoding/json"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/app"
)

func workloadExportCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var backup string
	var withFormer bool
	cmd := &cobra.Command{
		Use: "export GROUP", Short: "Print a group as a file for import", Args: cobra.ExactArgs(1),
		Long: `Print a group's workload, members, pauses, checkpoints and schedules as JSON, for workload import.`,
		Example: `  coordsvc workload export pollers > pollers.json
  coordsvc workload export pollers --from-backup coordsvc.backup > pollers.json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			var text []byte
			var err error
			if cmd.Flags().Changed("from-backup") {
				text, err = exportFromBackup(cmd.Context(), backup, args[0], withFormer)
			} else {
				text, err = exportFromService(cmd.Context(), client, args[0], withFormer)
			}
			if err != nil {
				return err
			}
			lines := json.NewEncoder(cmd.OutOrStdout())
			lines.SetIndent("", "  ")
			return lines.Encode(json.RawMessage(text))
		},
	}
	cmd.Flags().StringVar(&backup, "from-backup", "", "read from this backup file instead of the service")
	cmd.Flags().BoolVar(&withFormer, "with-former", false, "add the former values, so that they can be restored after the import")
	client.registerInGroup(cmd)
	return cmd
}

func exportFromBackup(ctx context.Context, path, group string, withFormer bool) (text []byte, _ error) {
	b, err := openBackup(path)
	if err == nil {
		text, err = app.ExportFromBackup(ctx, b, group, withFormer)
	}
	if err != nil {
		return nil, usageError("--from-backup %s: %w", path, err)
	}
	return text, nil
}

func downloadExport(
	ctx context.Context, client *clientFlags, group string, withFormer bool,
) (got decoded[rest.GroupExport], _ error) {
	path := workloadPath(group) + "/export"
	if withFormer {
		path += "-with-former"
	}
	err := download(ctx, client, request{method: http.MethodGet, path: path},
		func(body io.Reader) error { return json.NewDecoder(body).Decode(&got) })
	return got, err
}

func exportFromService(ctx context.Context, client *clientFlags, group string, withFormer bool) ([]byte, error) {
	got, err := downloadExport(ctx, client, group, withFormer)
	if n := got.value.Running; err == nil && n > 0 {
		client.streams.warnf("%d of the subscriptions still have an owner, so an import repeats their later work. "+
			"For a move, stop the workers, and export again", n)
	}
	return got.text, err
}
