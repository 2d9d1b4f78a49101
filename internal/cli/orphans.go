package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

const orphansPath = "/v1/orphans"

type orphan = decoded[rest.Orphan]

func orphansCommand(s *streams) *cobra.Command {
	cmd := orphanListCommand(s, "orphans")
	list := orphanListCommand(s, "list") // for consistency with `webhook list`
	list.Hidden = true
	dismiss := orphanDismissCommand(s)
	cmd.AddCommand(list, dismiss)
	cmd.Args = cobra.MatchAll(cmd.Args, func(_ *cobra.Command, args []string) error {
		if len(args) == 1 && spelling.NearMiss(args[0], []string{dismiss.Name()}) != "" {
			return fmt.Errorf("did you mean `%s`? For a group of that name, use --group", dismiss.CommandPath())
		}
		return nil
	})
	return cmd
}

func orphanListCommand(s *streams, name string) *cobra.Command {
	client := &clientFlags{streams: s}
	withResolved := false
	cmd := &cobra.Command{
		Use: name, Short: "List the subscriptions that have lost their worker, and have no new one yet",
		Example: "  coordsvc orphans orders",
	}
	cmd.Flags().BoolVar(&withResolved, "all", false, "also list the resolved orphans")
	return client.listByGroup(cmd, func(ctx context.Context, groups []string) error {
		all, err := fetchOrphans(ctx, client, groups, withResolved)
		if err != nil {
			return err
		}
		return printOrphans(client, all)
	})
}

func orphanDismissCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var group []string
	var reason string
	cmd := &cobra.Command{
		Use: "dismiss SUBSCRIPTION|ID...", Short: "End the alarm of orphans that need no new worker, or of a job",
		Long: `Dismiss orphans that need no new worker, which ends their alarm.
For a job, accept its trouble and start its period again. To stop watching it, use workload remove.`,
		Args:    cobra.MinimumNArgs(1),
		Example: "  coordsvc orphans dismiss old-export --group orders --reason 'retired with v2'",
		RunE: func(cmd *cobra.Command, args []string) error {
			return dismissAll(cmd.Context(), client, client.groupsIn(cmd.Context(), group), args, reason)
		},
	}
	cmd.Flags().StringArrayVar(&group, "group", nil, "the group; needed if several have an orphan of that name")
	cmd.Flags().StringVar(&reason, "reason", "", "the reason, for other operators")
	client.registerWithOutput(cmd)
	return cmd
}

func fetchOrphans(ctx context.Context, client *clientFlags, groups []string, withResolved bool) ([]orphan, error) {
	query := url.Values{}
	if !withResolved {
		query["state"] = []string{"open", "held"}
	}
	client.warnOfUnknownGroups(ctx, groups...)
	return getAllOf[rest.Orphan](ctx, client, orphansPath, query, groups)
}

// printFormerOwners prints the orphans of a subscription that no longer exists. Without any, it returns notFound.
func printFormerOwners(ctx context.Context, client *clientFlags, group, name string, notFound error) error {
	all, err := getAllOf[rest.Orphan](ctx, client, orphansPath, url.Values{"subscription": {name}}, []string{group})
	if err != nil || len(all) == 0 {
		return notFound
	}
	return printOrphans(client, all)
}

// dismissal is one call that dismisses something. done is what to print afterwards, or "" for orphans.
type dismissal struct{ group, path, done string }

// send returns the dismissed orphans.
func (d dismissal) send(ctx context.Context, client *clientFlags, reason string) ([]orphan, error) {
	body := rest.DismissRequest{Reason: nonBlank(reason)}
	r := request{method: http.MethodPost, path: d.path + "/dismiss", body: body}
	if strings.HasPrefix(d.path, orphansPath) {
		one, err := callFor[orphan](ctx, client, r)
		return []orphan{one}, err
	}
	list, err := callFor[struct{ Items []orphan }](ctx, client, r)
	return list.Items, err
}

func dismissAll(ctx context.Context, client *clientFlags, groups, typed []string, reason string) error {
	possible, err := fetchDismissals(ctx, client, groups)
	if err != nil {
		return err
	}
	chosen, err := chooseDismissals(possible, typed)
	if err != nil {
		return err
	}
	dismissed := []orphan{}
	for i, d := range chosen {
		got, err := d.send(ctx, client, reason)
		if err != nil {
			return fmt.Errorf("%d of %d are dismissed: %w", i, len(chosen), err)
		}
		dismissed = append(dismissed, got...)
		if d.done != "" {
			client.printf("%s\n", d.done)
		}
	}
	if len(dismissed) == 0 {
		return client.printJSON(map[string]any{"items": dismissed})
	}
	return printOrphans(client, dismissed)
}

// fetchDismissals returns what can be dismissed, by each name or id under which it can.
func fetchDismissals(ctx context.Context, client *clientFlags, groups []string) (map[string][]dismissal, error) {
	open, err := fetchOrphans(ctx, client, groups, false)
	if err != nil {
		return nil, err
	}
	possible := map[string][]dismissal{}
	byName := func(group, name, done string) {
		d := dismissal{group, workloadPath(group) + "/subscriptions/" + url.PathEscape(name), done}
		if !slices.ContainsFunc(possible[name], func(other dismissal) bool { return other.path == d.path }) {
			possible[name] = append(possible[name], d)
		}
	}
	for i := range open {
		o := &open[i].value
		possible[o.ID] = []dismissal{{group: o.Group, path: itemPath(orphansPath, o.ID)}}
		byName(o.Group, o.Subscription, "")
	}
	troubled, err := fetchTroubledWork(ctx, client, groups)
	for i := range troubled {
		p := &troubled[i]
		done := fmt.Sprintf("the alarm of %s in %s is dismissed, and returns if its cause goes on", p.Subscription, p.Group)
		if p.Job != nil {
			done = fmt.Sprintf("the trouble of the job %s in %s is dismissed, and its period starts again",
				p.Subscription, p.Group)
		}
		byName(p.Group, p.Subscription, done)
	}
	return possible, err
}

// chooseDismissals fails unless it finds all the typed names and ids.
func chooseDismissals(possible map[string][]dismissal, typed []string) (chosen []dismissal, _ error) {
	for _, name := range splitNames(typed, func(name string) bool { return possible[name] != nil }) {
		switch found := possible[name]; len(found) {
		case 0:
			return nil, &exitError{exitRefused, fmt.Errorf(
				"nothing was dismissed, because %q is no open orphan, and no job in trouble%s", name,
				cmp.Or(spelling.DidYouMean(name, slices.Sorted(maps.Keys(possible))),
					"; `coordsvc orphans` lists the orphans. If a replacement runs it, `coordsvc drain` that worker first. "+
						"A job is retired with `coordsvc workload remove`"))}
		case 1:
			chosen = append(chosen, found[0])
		default:
			return nil, usageError("nothing was dismissed, because several groups have %q; give one with --group", name)
		}
	}
	return chosen, nil
}

func printOrphans(client *clientFlags, all []orphan) error {
	slices.SortStableFunc(all, func(a, b orphan) int {
		return cmp.Or(cmp.Compare(a.value.Group, b.value.Group),
			ranges.Compare(a.value.Subscription, b.value.Subscription))
	})
	rows := table{{
		"GROUP", "SUBSCRIPTION", "WORKER", "CAUSE", instant.heading("SINCE"), whole.heading("ID"),
		remark.heading("NOTE"),
	}}
	listed := all
	if client.streams.terminal() != nil {
		listed = withoutWorkerFirst(all)
	}
	for i := range listed {
		o := &listed[i].value
		rows = append(rows, []any{
			o.Group, o.Subscription, o.InstanceID, causeWord(o), timestamp(&o.OpenedAt), o.ID, orphanNote(o),
		})
	}
	client.printf("%s", rows)
	return client.printJSON(map[string]any{"items": all})
}

// withoutWorkerFirst puts the orphans whose work has stopped before those that are handing over or resolved.
func withoutWorkerFirst(all []orphan) []orphan {
	var stopped, others []orphan
	for i := range all {
		if o := &all[i].value; o.Cause != "draining" && o.Resolution == nil {
			stopped = append(stopped, all[i])
		} else {
			others = append(others, all[i])
		}
	}
	return append(stopped, others...)
}

func orphanNote(o *rest.Orphan) string {
	switch {
	case wire.Value(o.Resolution) == rest.OrphanResolution(model.ResolvedDismissed):
		return model.DescribeDismissal(wire.Value(o.DismissedBy), wire.Value(o.DismissReason))
	case o.Resolution != nil:
		return strings.ReplaceAll(string(*o.Resolution), "_", " ")
	case o.Claim != nil:
		return "claimed by " + o.Claim.InstanceID
	case o.HeldUntil != nil:
		return "its webhook call waits until " + timestamp(o.HeldUntil)
	case o.Cause == "draining":
		return timeLeft(o.Deadline) + " left"
	}
	return ""
}
