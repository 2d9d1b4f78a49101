package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

func workloadApplyCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var files []string
	var group string
	dryRun := false
	cmd := &cobra.Command{
		Use: "apply -f FILE", Short: "Declare the workloads of YAML or JSON files",
		Long: `Declare workloads from YAML or JSON files. Within a file, separate them with ---. If any workload is
invalid, none is declared. This example shows the defaults:

  group: orders
  subscriptions: ["invoices-{0..15}", stock]
` + exampleSettings() + `
Only group and subscriptions are required. An omitted setting gets its default.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			declared, err := readWorkloadFiles(files, group, cmd.InOrStdin())
			if err != nil {
				return err
			}
			if group != "" {
				declared = slices.DeleteFunc(declared, func(w declaration) bool { return w.group != group })
			}
			if len(declared) == 0 {
				return usageError("--group: the files have no workload of %q", group)
			}
			for i := range declared {
				w := &declared[i]
				w.splitLists(cmd.Context(), client)
				s.warnOfLiterals(w.request.Subscriptions...)
				s.warnOfOddNames(w.request.Subscriptions...)
			}
			return apply(cmd.Context(), client, declared, dryRun)
		},
	}
	cmd.Flags().StringArrayVarP(&files, "file", "f", nil, "a file, or - for standard input (required); repeat for more")
	cmd.Flags().StringVar(&group, "group", "", "apply only this group, which is also the default for a workload without a group")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would change")
	client.registerWithOutput(cmd)
	return cmd
}

// splitLists reads an item such as `- stock, mail` as two names, unless the group has declared that exact item.
func (w *declaration) splitLists(ctx context.Context, client *clientFlags) {
	if len(w.lists) == 0 {
		return
	}
	current, err := get[rest.Workload](ctx, client, workloadPath(w.group))
	unknown := err != nil && !notFound(err)
	w.request.Subscriptions = splitNames(w.request.Subscriptions, func(item string) bool {
		return unknown || !slices.Contains(w.lists, item) || slices.Contains(current.Subscriptions, item)
	})
	for _, item := range w.lists {
		if !slices.Contains(w.request.Subscriptions, item) {
			client.streams.warnf("%q is read as a list; put it in quotes if it is one name", item)
		}
	}
}

func apply(ctx context.Context, client *clientFlags, declared []declaration, dryRun bool) error {
	put := func(w *declaration, query string) (decoded[rest.Workload], error) {
		got, err := callFor[decoded[rest.Workload]](ctx, client,
			request{method: http.MethodPut, path: workloadPath(w.group) + query, body: w.request})
		if err != nil {
			err = fmt.Errorf("%s: %w", w.group, err)
		}
		return got, err
	}
	results := make([]decoded[rest.Workload], len(declared))
	var err error
	for i := range declared {
		if results[i], err = put(&declared[i], "?dry_run=true"); err != nil {
			return fmt.Errorf("nothing was declared. %w", err)
		}
	}
	changed := []changedSetting{}
	for i := range declared {
		before, err := currentSettings(ctx, client, declared[i].group)
		verb := "would be declared"
		if err == nil && !dryRun {
			results[i], err = put(&declared[i], "")
			verb = "declared"
		}
		if err != nil {
			return err
		}
		client.printf("%s %s\n", declared[i].group, verb)
		for _, c := range changedSettings(before, &results[i].value) {
			client.printf("  %s changes from %s to %s\n", c.Setting, c.From, c.To)
			changed = append(changed, c)
		}
		printChanges(client, &results[i].value)
		warnOfSettings(client.streams, &results[i].value)
	}
	return client.printJSON(map[string]any{"items": results, "changed_settings": changed})
}

func currentSettings(ctx context.Context, client *clientFlags, group string) ([]workloadSetting, error) {
	w, err := get[rest.Workload](ctx, client, workloadPath(group))
	if notFound(err) {
		return settingsOf(nil), nil
	}
	return settingsOf(&w), err
}

type changedSetting struct {
	Group   string `json:"group"`
	Setting string `json:"setting"`
	From    string `json:"from"`
	To      string `json:"to"`
}

func changedSettings(before []workloadSetting, after *rest.Workload) (changed []changedSetting) {
	for i, now := range settingsOf(after) {
		if now.value != before[i].value {
			changed = append(changed, changedSetting{after.Group, now.Key, before[i].value, now.value})
		}
	}
	return changed
}

func printChanges(client *clientFlags, after *rest.Workload) {
	changes := cmp.Or(after.Changes, &rest.WorkloadChanges{})
	for _, name := range changes.Added {
		client.printf("  + %s\n", name)
	}
	for _, name := range changes.Removed {
		client.printf("  - %s\n", name)
	}
	for _, m := range changes.Moves {
		client.printf("  %s moves from %s to %s\n", m.Subscription,
			textOr(m.From, "no worker"), textOr(m.To, "no worker"))
	}
}

// warnOfSettings warns of the settings that have no effect.
func warnOfSettings(s *streams, got *rest.Workload) {
	for _, warning := range wire.Value(got.Warnings) {
		s.warnf("%s: %s", printable(got.Group), printable(warning))
	}
}
