package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// applyFlags are the flags of apply and of workload apply.
type applyFlags struct {
	applyOptions

	client *clientFlags
	paths  []string
	group  string
}

func applyCommand(s *streams) *cobra.Command {
	f := &applyFlags{client: &clientFlags{streams: s}}
	return f.command(&cobra.Command{
		Use: "apply -f PATH", Short: "Make the workloads and webhooks match files or a directory",
		Long: `Make the workloads and webhooks match YAML or JSON files, or a directory of them. Within a file, separate
the objects with ---. If any object is invalid, nothing changes. An omitted setting gets its default.

  group: orders
  subscriptions: ["invoices-{0..15}", stock]
` + exampleSettings() + `
Only group and subscriptions are required, and that list may be empty. A group of jobs needs none:

  group: nightly
  jobs: {backup: 25h}


` + webhookExample,
		Example: `  coordsvc apply -f coordsvc/ --dry-run
  coordsvc apply -f coordsvc/ --source shop --prune`,
	})
}

func workloadApplyCommand(s *streams) *cobra.Command {
	f := &applyFlags{client: &clientFlags{streams: s}, applyOptions: applyOptions{onlyWorkloads: true}}
	cmd := f.command(&cobra.Command{
		Use: "apply -f PATH", Short: "Declare the workloads of YAML or JSON files",
		Long: `Declare workloads as coordsvc apply does, and leave the webhooks alone. The help of that command has an
example with every setting.`,
	})
	cmd.Flags().StringVar(&f.group, "group", "",
		"apply only this group, which is also the default for a workload without a group")
	return cmd
}

func (f *applyFlags) command(cmd *cobra.Command) *cobra.Command {
	cmd.Args = cobra.ArbitraryArgs // the shell expands -f *.yaml
	cmd.RunE = func(cmd *cobra.Command, more []string) error {
		f.source = strings.TrimSpace(f.source)
		switch {
		case f.source == "" && (f.prune || cmd.Flags().Changed("source")):
			return usageError("give --source a name for these files, such as their repository's; " +
				"--prune removes only what was applied with that name")
		case f.prune && f.group != "":
			return usageError("--prune needs all workloads of the source; leave out --group")
		}
		files := setupReader{
			stdin: cmd.InOrStdin(), getenv: f.client.streams.getenv, group: f.group, skipsWebhooks: f.onlyWorkloads,
		}
		if err := files.readAll(slices.Concat(f.paths, more)); err != nil {
			return err
		}
		if n := len(files.skipped); n > 0 {
			f.client.streams.warnf("%s: skipped, because it is for Kubernetes (%d in all)", files.skipped[0], n)
		}
		return f.apply(cmd.Context(), files.setup)
	}
	cmd.Flags().StringArrayVarP(&f.paths, "file", "f", nil,
		"a file, a directory, or - for standard input (required); repeat for more")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "only show what would change")
	cmd.Flags().StringVar(&f.source, "source", "", "a name for these files, which is stored with each object")
	cmd.Flags().BoolVar(&f.prune, "prune", false, "remove the objects of --source that the files no longer have")
	f.client.registerWithOutput(cmd)
	return cmd
}

func (f *applyFlags) apply(ctx context.Context, objects setup) error {
	if f.group != "" {
		objects.workloads = slices.DeleteFunc(objects.workloads, func(w declaration) bool { return w.group != f.group })
		if len(objects.workloads) == 0 {
			return usageError("--group: the files have no workload of %q", f.group)
		}
	}
	for i := range objects.workloads {
		w := &objects.workloads[i]
		w.request.Source = nonBlank(f.source)
		w.request.Applied = new(true)
		w.splitLists(ctx, f.client)
		f.client.streams.warnOfLiterals(w.request.Subscriptions...)
		f.client.streams.warnOfOddNames(w.request.Subscriptions...)
	}
	for i := range objects.webhooks {
		objects.webhooks[i].request.Source = nonBlank(f.source)
		objects.webhooks[i].request.Applied = new(true)
	}
	f.warnOfStrangeGroups(ctx, objects)
	return applySetup(ctx, f.client, objects, f.applyOptions)
}

// warnOfStrangeGroups warns of a webhook's group that neither the files nor the service know, since a typing mistake
// would keep its alarms from anyone.
func (f *applyFlags) warnOfStrangeGroups(ctx context.Context, objects setup) {
	declared := map[string]bool{}
	for i := range objects.workloads {
		declared[objects.workloads[i].group] = true
	}
	var others []string
	for i := range objects.webhooks {
		others = append(others, wire.Value(objects.webhooks[i].request.Groups)...)
	}
	others = slices.DeleteFunc(others, func(group string) bool { return declared[group] || isPattern(group) })
	f.client.warnOfUnknownGroups(ctx, slices.Compact(slices.Sorted(slices.Values(others)))...)
}
