package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"time"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model"
)

// importedAtOnce keeps a request below the service's limit of 1 MiB, even if JSON escapes each byte.
const importedAtOnce = 60

// groupImport is one run of `workload import`.
type groupImport struct {
	client *clientFlags
	group  string
	file   rest.GroupExport
}

func workloadImportCommand(s *streams) *cobra.Command {
	in := groupImport{client: &clientFlags{streams: s}}
	var path string
	var dryRun bool
	cmd := &cobra.Command{
		Use: "import GROUP -f FILE", Short: "Put an exported group back, or into another cluster",
		Args: cobra.ExactArgs(1),
		Long: `Store the workload, members, pauses, checkpoints and schedules of an export. Running handlers restart with them.
It removes no member, and ends no pause. A replaced checkpoint stays as a former value, with the cause operator.

If this cluster's fencing tokens are below those of the export, it first hands leadership over, which raises them.`,
		Example: "  coordsvc workload import pollers -f pollers.json --dry-run",
		RunE: func(cmd *cobra.Command, args []string) error {
			in.group = args[0]
			if err := in.read(path, cmd.InOrStdin()); err != nil {
				return err
			}
			return in.run(cmd.Context(), dryRun)
		},
	}
	cmd.Flags().StringVarP(&path, "file", "f", "", "a file of workload export, or - for standard input (required)")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "change nothing, and say what would change")
	in.client.registerInGroup(cmd)
	return cmd
}

func (in *groupImport) read(path string, stdin io.Reader) error {
	if path == "" {
		return usageError("give the file with -f")
	}
	text, err := readText(path, stdin)
	if err != nil {
		if _, unreadable := openBackup(path); unreadable == nil {
			return usageError("%s is a whole backup; take the group out of it with `workload export --from-backup`", path)
		}
		return err
	}
	// A mistyped key would clear a checkpoint.
	err = jsonv2.Unmarshal([]byte(text), &in.file, jsonv2.RejectUnknownMembers(true))
	switch {
	case err != nil:
		return usageError("%s is not a complete file of `coordsvc workload export`: %w", path, err)
	case in.file.Format != model.ExportFormat:
		return usageError("%s has the format %q, and this version reads %s", path, in.file.Format, model.ExportFormat)
	case in.file.Group != in.group:
		return usageError(`%s is an export of %q, not of %q; to rename the group, change "group" in the file`,
			path, in.file.Group, in.group)
	}
	return nil
}

// run has the service check the whole file, before it changes anything.
func (in *groupImport) run(ctx context.Context, dryRun bool) error {
	effect, err := in.send(ctx, true)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	in.warn(ctx, effect, dryRun)
	if !dryRun {
		if err := in.store(ctx, effect.NeedsHandoff); err != nil {
			return err
		}
	}
	in.client.printf("%d subscriptions as of %s: %d members added or changed, %d checkpoints changed, %d paused\n",
		len(in.file.Subscriptions), in.file.TakenAt.Format(time.RFC3339), effect.Members, effect.Checkpoints,
		effect.Pauses)
	return in.client.printJSON(effect)
}

func (in *groupImport) store(ctx context.Context, needsHandoff bool) error {
	if needsHandoff {
		if _, err := in.client.call(ctx, http.MethodPost, "/v1/leader/handoff", nil); err != nil {
			return fmt.Errorf("nothing was imported. Have an operator of all groups POST /v1/leader/handoff: %w", err)
		}
	}
	if _, err := in.send(ctx, false); err != nil {
		return fmt.Errorf("the import is incomplete; mend the cause, and repeat it: %w", err)
	}
	return nil
}

func (in *groupImport) send(ctx context.Context, dryRun bool) (total rest.ImportReply, err error) {
	parts := slices.Collect(slices.Chunk(in.file.Subscriptions, importedAtOnce))
	if parts == nil { // the tokens must grow all the same
		parts = append(parts, []rest.ExportedSubscription{})
	}
	for i, part := range parts {
		got, err := callFor[rest.ImportReply](ctx, in.client, request{
			method: http.MethodPost, path: workloadPath(in.group) + "/import",
			body: rest.ImportRequest{HighestToken: in.file.HighestToken, DryRun: &dryRun, Subscriptions: part},
		})
		if err != nil {
			return total, fmt.Errorf("after the file's first %d subscriptions, %w", i*importedAtOnce, err)
		}
		total.Members += got.Members
		total.Checkpoints += got.Checkpoints
		total.Pauses += got.Pauses
		total.Running += got.Running
		total.NeedsHandoff = got.NeedsHandoff
	}
	if in.file.Workload != nil { // last, or its names could start without their checkpoints
		path := workloadPath(in.group) + "?dry_run=" + strconv.FormatBool(dryRun)
		_, err = in.client.call(ctx, http.MethodPut, path, in.file.Workload)
	}
	return total, err
}

func (in *groupImport) warn(ctx context.Context, effect rest.ImportReply, dryRun bool) {
	warnf := in.client.streams.warnf
	if dryRun {
		warnf("this is a dry run: it changes nothing, and checks no quota")
	}
	if effect.NeedsHandoff {
		warnf("the import hands leadership over, so that fencing tokens continue above those of the export")
	}
	if effect.Running > 0 {
		warnf("%d of the subscriptions run here; the import restarts them from the file's checkpoints", effect.Running)
	}
	got, _ := downloadExport(ctx, in.client, in.group) // a new group has none
	here := got.value
	if here.Workload != nil && in.file.Workload != nil && !reflect.DeepEqual(here.Workload, in.file.Workload) {
		warnf("the import replaces a workload with other names or settings; `coordsvc workload get` prints that")
	}
	if others := namesOnlyIn(&here, &in.file); len(others) > 0 {
		warnf("%d subscriptions are not in the file, and keep their checkpoints: %q", len(others), firstNames(others))
	}
}

func namesOnlyIn(here, file *rest.GroupExport) (names []string) {
	listed := map[string]bool{}
	for _, e := range file.Subscriptions {
		listed[e.Subscription] = true
	}
	for _, e := range here.Subscriptions {
		if !listed[e.Subscription] {
			names = append(names, e.Subscription)
		}
	}
	return names
}
