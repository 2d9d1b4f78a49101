package cli

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
)

func remedyCommands(s *streams) []*cobra.Command {
	return []*cobra.Command{
		pauseCommand(s),
		(&remedy{name: "resume", done: "resumed"}).command(s,
			"Unpause and unpin subscriptions, and forget their failures; with --all, only unpause"),
		(&remedy{name: "retry", done: "tried now", needs: "waits after a failure or a crash"}).command(s,
			"Retry failed subscriptions immediately"),
		(&remedy{name: "restart", done: "restarting", needs: "has a running owner"}).command(s,
			"Stop subscriptions, and start them on other workers"),
		runCommand(s), moveCommand(s), forceCommand(s),
	}
}

// remedy is a command such as pause or restart, which acts on names, ranges or a whole group.
type remedy struct {
	// name is the command's name, and the last segment of its API path. done is its past tense, and needs describes the
	// subscriptions to which it applies.
	name, done, needs string
	client            *clientFlags
	all               bool
	// complete adds fields to the request's body. It may be nil.
	complete func(body map[string]any) error
	// follow runs after the request and before the output. It may be nil.
	follow func(ctx context.Context, group string, named []string, got *rest.Remedied) error
}

func (r *remedy) command(s *streams, short string) *cobra.Command {
	r.client = &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: r.name + " GROUP {SUBSCRIPTION... | --all}", Short: short, Args: cobra.MinimumNArgs(1),
		Long: short + ". You can give a range such as 'p-{0..7}'.",
		RunE: func(cmd *cobra.Command, args []string) error { return r.run(cmd.Context(), args[0], args[1:]) },
	}
	cmd.Flags().BoolVar(&r.all, "all", false, "every subscription of the group")
	r.client.registerInGroup(cmd)
	return cmd
}

// maxRowsShown is the maximum number of changed subscriptions that are listed.
const maxRowsShown = 20

func (r *remedy) run(ctx context.Context, group string, names []string) error {
	if r.all == (len(names) > 0) {
		return usageError("give subscriptions, or --all for the whole group")
	}
	names = r.client.subscriptionsIn(ctx, group, names)
	body := map[string]any{"subscriptions": names}
	if r.all {
		body = map[string]any{"all": true}
	}
	if r.complete != nil {
		if err := r.complete(body); err != nil {
			return err
		}
	}
	call := request{method: http.MethodPost, path: workloadPath(group) + "/" + r.name, body: body}
	call.checkWith = map[string]string{"restart": "workload history", "run": "workload show"}[r.name]
	got, err := callFor[decoded[rest.Remedied]](ctx, r.client, call)
	if err == nil && r.follow != nil {
		err = r.follow(ctx, group, names, &got.value)
	}
	if err != nil {
		return err
	}
	changed := got.value.Changed
	switch {
	case len(changed) == 0 && r.needs != "":
		return &exitError{exitRefused, fmt.Errorf("nothing was done: none of them %s", r.needs)}
	case got.value.Skipped > 0:
		r.client.printf("%d %s, %d skipped\n", len(changed), r.done, got.value.Skipped)
	case len(changed) > maxRowsShown:
		r.client.printf("%d %s\n", len(changed), r.done)
	}
	if len(changed) <= maxRowsShown {
		r.list(ctx, group, changed)
	}
	return r.client.printJSON(got)
}

func (r *remedy) list(ctx context.Context, group string, names []string) {
	var all []decoded[rest.Placement]
	for _, name := range names {
		// A resumed subscription is gone if no worker offers it.
		if p, err := get[decoded[rest.Placement]](ctx, r.client, placementPath(group, name)); err == nil {
			all = append(all, p)
		}
	}
	r.client.printf("%s", placementTable(all...))
}

func pauseCommand(s *streams) *cobra.Command {
	var reason string
	var lasts time.Duration
	pause := &remedy{name: "pause", done: "paused", complete: func(body map[string]any) error {
		if strings.TrimSpace(reason) == "" {
			return usageError("--reason is missing; say why, for the dashboard and the event")
		}
		body["reason"] = reason
		if lasts != 0 {
			body["duration_seconds"] = lasts.Seconds()
		}
		return nil
	}}
	cmd := pause.command(s, "Stop subscriptions and their alarms")
	cmd.Flags().StringVar(&reason, "reason", "", "the reason, for the dashboard and the event (required)")
	parse.LengthVar(cmd.Flags(), &lasts, "for", 0, "resume automatically after this time, such as 1h or 2d")
	return cmd
}

func forceCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "force-handover GROUP SUBSCRIPTION", Short: "Start the next owner, even though the old owner may still be running",
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			p, err := callFor[decoded[rest.Placement]](cmd.Context(), client,
				request{method: http.MethodPost, path: placementPath(args[0], args[1]) + "/force-handover"})
			if err != nil {
				return err
			}
			client.printf("%s", placementTable(p))
			return client.printJSON(p)
		},
	}
	client.registerInGroup(cmd)
	return cmd
}
