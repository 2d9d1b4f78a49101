package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"time"

	jsonv2 "encoding/json/v2"
	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model"
)

// importBatchSize keeps a request below the service's limit of 1 MiB, even if JSON escapes each byte.
const importBatchSize = 60

// groupImport is one run of `workload import`.
type groupImport struct {
	client *clientFlags
	group  string
	// file is the export that is imported, and here is the target group's state before the import.
	file, here rest.GroupExport
	listed     map[string]*rest.ExportedSubscription
}

func workloadImportCommand(s *streams) *cobra.Command {
	in := groupImport{client: &clientFlags{streams: s}}
	var path string
	var dryRun bool
	cmd := &cobra.Command{
		Use: "import GROUP -f FILE", Short: "Put an exported group back, or into another cluster",
		Args: cobra.ExactArgs(1),
		Long: `Import the output of workload export, and restart the group's handlers from its checkpoints. The
import removes no member and ends no pause. An export from another cluster also triggers a change of
leader, so that fencing tokens keep growing.`,
		Example: "  coordsvc workload import pollers -f pollers.json --dry-run",
		RunE: func(cmd *cobra.Command, args []string) error {
			in.group = args[0]
			if err := in.read(path, cmd.InOrStdin()); err != nil {
				return err
			}
			return in.run(cmd.Context(), dryRun)
		},
	}
	cmd.Flags().StringVarP(&path, "file", "f", "", "the output of workload export, or - for standard input (required)")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would change")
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
	in.listed = map[string]*rest.ExportedSubscription{}
	for i, e := range in.file.Subscriptions {
		if in.listed[e.Subscription] != nil {
			return usageError("%s has %q twice", path, e.Subscription)
		}
		in.listed[e.Subscription] = &in.file.Subscriptions[i]
	}
	return nil
}

// run imports the file. It first has the service validate all of it, so that an error changes nothing.
func (in *groupImport) run(ctx context.Context, dryRun bool) error {
	effect, err := in.send(ctx, true)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	here, err := downloadExport(ctx, in.client, in.group, false)
	if err != nil && !notFound(err) {
		return err
	}
	in.here = here.value
	in.warnOfEffect(effect, dryRun)
	in.warnOfDifferences()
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
			in.client.streams.warnf("an operator of all groups must POST /v1/leader/handoff before workers start: %v", err)
		}
	}
	if in.here.Workload == nil && in.file.Workload != nil { // members must not start under the default settings
		settings := *in.file.Workload
		settings.Subscriptions = []string{}
		if _, err := in.client.call(ctx, http.MethodPut, workloadPath(in.group), settings); err != nil {
			return err
		}
	}
	if _, err := in.send(ctx, false); err != nil {
		return fmt.Errorf("the import is incomplete; mend the cause, and repeat it: %w", err)
	}
	return nil
}

func (in *groupImport) send(ctx context.Context, dryRun bool) (total rest.ImportReply, err error) {
	parts := slices.Collect(slices.Chunk(in.file.Subscriptions, importBatchSize))
	if parts == nil { // the fencing tokens must be raised even without subscriptions
		parts = append(parts, []rest.ExportedSubscription{})
	}
	for i, part := range parts {
		got, err := callFor[rest.ImportReply](ctx, in.client, request{
			method: http.MethodPost, path: workloadPath(in.group) + "/import",
			body: rest.ImportRequest{HighestToken: in.file.HighestToken, DryRun: &dryRun, Subscriptions: part},
		})
		if err != nil {
			return total, fmt.Errorf("in the part of the file from /subscriptions/%d on, %w", i*importBatchSize, err)
		}
		total.Members += got.Members
		total.Checkpoints += got.Checkpoints
		total.Pauses += got.Pauses
		total.Running += got.Running
		total.NeedsHandoff = got.NeedsHandoff
	}
	if in.file.Workload != nil { // last, so that no subscription starts without its checkpoint
		path := workloadPath(in.group) + "?dry_run=" + strconv.FormatBool(dryRun)
		_, err = in.client.call(ctx, http.MethodPut, path, in.file.Workload)
	}
	if err != nil {
		return total, err
	}
	return total, in.sendFormerValues(ctx, dryRun)
}

func (in *groupImport) sendFormerValues(ctx context.Context, dryRun bool) error {
	if in.file.FormerCheckpoints == nil {
		return nil
	}
	for i, part := range slices.Collect(slices.Chunk(*in.file.FormerCheckpoints, importBatchSize)) {
		body := rest.ImportRequest{
			DryRun: &dryRun, Subscriptions: []rest.ExportedSubscription{}, FormerCheckpoints: &part,
		}
		_, err := callFor[rest.ImportReply](ctx, in.client,
			request{method: http.MethodPost, path: workloadPath(in.group) + "/import", body: body})
		if err != nil {
			return fmt.Errorf("in the part of the file from /former_checkpoints/%d on, %w", i*importBatchSize, err)
		}
	}
	return nil
}

func (in *groupImport) warnOfEffect(effect rest.ImportReply, dryRun bool) {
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
}

func (in *groupImport) warnOfDifferences() {
	warn := func(names []string, what string) {
		if len(names) > 0 {
			in.client.streams.warnf("%d subscriptions %s: %q", len(names), what, firstNames(names))
		}
	}
	var others, paused []string
	for _, e := range in.here.Subscriptions {
		if given := in.listed[e.Subscription]; given == nil {
			others = append(others, e.Subscription)
		} else if e.PauseReason != nil && given.PauseReason == nil {
			paused = append(paused, e.Subscription)
		}
	}
	warn(others, "are not in the file, and keep their checkpoints")
	warn(paused, "stay paused until you resume them")
	if old, next := in.here.Workload, in.file.Workload; old != nil && next != nil && !reflect.DeepEqual(old, next) {
		text, _ := json.Marshal(old) // it was decoded from JSON
		in.client.streams.warnf("the file's workload has other names or settings, and replaces %s", text)
	}
}
