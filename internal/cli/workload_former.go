package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
)

// formerFlags holds the flags of `workload checkpoint` that list or restore previous checkpoint values.
type formerFlags struct {
	history, undo, accept, earlier bool
	cause                          string
	within                         time.Duration
}

func (f *formerFlags) register(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.history, "history", false, "list the former values")
	cmd.Flags().BoolVar(&f.undo, "undo", false, "restore the former values")
	cmd.Flags().BoolVar(&f.accept, "accept", false, "keep the values of a restored store, and end their alarm")
	cmd.Flags().BoolVar(&f.earlier, "earlier", false, "with --history, list all former values; with --undo, restore the oldest")
	cmd.Flags().StringVar(&f.cause, "cause", "", "only one cause: removal, operator, restore, rollout or undo")
	parse.LengthVar(cmd.Flags(), &f.within, "within", 0, "only values that were lost within this time, such as 2h")
}

func (f *formerFlags) run(ctx context.Context, client *clientFlags, args []string, replaces bool) error {
	path := formerValuesPath(args[0])
	body := rest.UndoRequest{
		Pattern: strings.Join(args[1:], ""), Cause: new(strings.ToLower(strings.TrimSpace(f.cause))),
		WithinSeconds: new(f.within.Seconds()),
	}
	if f.earlier {
		body.Earlier = new(true)
	}
	switch {
	case f.accept && !replaces && !f.history && !f.undo:
		return acceptRewinds(ctx, client, path, cmp.Or(body.Pattern, "{..}"))
	case replaces || f.accept || f.history == f.undo:
		return usageError("for former values, give one of --history, --undo and --accept, and neither --set nor --clear")
	case f.history:
		client.warnOfUnknownGroups(ctx, args[0])
		return listFormerValues(ctx, client, args[0], body)
	case body.Pattern == "":
		return usageError("--undo needs a name, a range such as 'tenant-{..}', or '{..}' for the whole group")
	}
	call := request{method: http.MethodPost, path: path + "/undo", body: body, checkWith: "workload checkpoint"}
	got, err := callFor[decoded[rest.Undone]](ctx, client, call)
	if err != nil {
		return err
	}
	if len(got.value.Changed) == 0 {
		return &exitError{exitRefused, errors.New("nothing was done: no former value matches; see --history")}
	}
	client.printf("%d brought back\n", len(got.value.Changed))
	return client.printJSON(got)
}

func formerValuesPath(group string) string { return workloadPath(group) + "/former-checkpoints" }

func acceptRewinds(ctx context.Context, client *clientFlags, path, pattern string) error {
	call := request{method: http.MethodPost, path: path + "/accept", body: rest.AcceptRequest{Pattern: pattern}}
	got, err := callFor[decoded[rest.AcceptReply]](ctx, client, call)
	if err != nil {
		return err
	}
	client.printf("%d accepted\n", len(got.value.Accepted))
	return client.printJSON(got)
}

func fetchFormerValues(
	ctx context.Context, client *clientFlags, group string, which rest.UndoRequest, earlier bool,
) ([]decoded[rest.FormerCheckpoint], error) {
	query := url.Values{"pattern": {cmp.Or(which.Pattern, "{..}")}}
	query.Set("within_seconds", fmt.Sprint(*which.WithinSeconds))
	if *which.Cause != "" {
		query.Set("cause", *which.Cause)
	}
	if earlier {
		query.Set("earlier", "true")
	}
	return getAll[rest.FormerCheckpoint](ctx, client, formerValuesPath(group), query)
}

func listFormerValues(ctx context.Context, client *clientFlags, group string, which rest.UndoRequest) error {
	all, err := fetchFormerValues(ctx, client, group, which, false)
	if err != nil {
		return err
	}
	switch earlier, err := fetchFormerValues(ctx, client, group, which, true); {
	case err != nil:
		return err
	case which.Earlier != nil:
		all = slices.Insert(all, 0, earlier...)
		slices.SortStableFunc(all, func(a, b decoded[rest.FormerCheckpoint]) int {
			return cmp.Compare(a.value.Subscription, b.value.Subscription)
		})
	case len(earlier) > 0:
		client.streams.warnf("earlier values are kept too; add --earlier to list them")
	}
	stored, err := getAll[rest.Checkpoint](ctx, client, checkpointsPath(group), url.Values{})
	if err != nil {
		return err
	}
	now := map[string]string{}
	for _, c := range stored {
		now[c.value.Subscription] = checkpointText(c.value.Value)
	}
	rows := table{{
		"SUBSCRIPTION", "CAUSE", instant.heading("LOST"), verbatim.heading("VALUE"),
		verbatim.heading("NOW"),
	}}
	for _, f := range all {
		lost := f.value.LostAt.Format(time.RFC3339)
		name := f.value.Subscription
		rows = append(rows, []any{name, f.value.Cause, lost, checkpointText(f.value.Value), now[name]})
	}
	client.printf("%s", rows)
	return client.printJSON(all)
}
