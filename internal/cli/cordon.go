package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
)

func cordonCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var group, reason string
	var wait effectWait
	cmd := &cobra.Command{
		Use: "cordon ID", Short: "Take a worker's subscriptions away, and leave it running", Args: cobra.ExactArgs(1),
		Long: `Move a worker's subscriptions to other workers, and give it no new work until you uncordon it. The
worker keeps any subscription that no other worker can take.`,
		Example: "  coordsvc cordon orders-2 --group orders --reason 'heap dump' --wait",
		RunE: func(cmd *cobra.Command, args []string) error {
			id := args[0]
			before, err := get[rest.Peer](cmd.Context(), client, peerPath(group, id, ""))
			if err == nil {
				_, err = client.call(cmd.Context(), http.MethodPut, peerPath(group, id, "/cordon"),
					rest.CordonRequest{Reason: &reason})
			}
			if err != nil {
				return hintAtPeers(err)
			}
			client.printf("%s is cordoned\n", id)
			return wait.await(
				cmd,
				client,
				func(ctx context.Context) error { return checkEmptied(ctx, client, &before) },
			)
		},
	}
	cmd.Flags().StringVar(&group, "group", "", `the worker's group (default "default")`)
	cmd.Flags().StringVar(&reason, "reason", "", "the reason, for other operators")
	wait.register(cmd, "other workers run all its subscriptions")
	client.register(cmd)
	return cmd
}

// checkEmptied returns nil once a cordoned worker has no subscriptions and they all run elsewhere, because a script
// goes on to the next worker then.
func checkEmptied(ctx context.Context, client *clientFlags, before *rest.Peer) error {
	id := before.InstanceID
	p, err := get[rest.Peer](ctx, client, peerPath(before.Group, id, ""))
	switch {
	case err != nil:
		return err
	case p.Cordon == nil:
		return errors.New("the cordon was withdrawn")
	case p.Status == "stale":
		return fmt.Errorf("%s is stale: its subscriptions move, but it may still run them", id)
	case p.Cordon.Remaining > 0:
		return pending("%s still has %d of its subscriptions", id, p.Cordon.Remaining)
	}
	missing, err := getAll[rest.Placement](ctx, client, workloadPath(p.Group)+"/subscriptions",
		url.Values{"condition": {"missing"}})
	if err != nil && !notFound(err) {
		return err
	}
	for _, item := range missing {
		x := item.value
		if x.Phase != "serving" && slices.Contains(before.Subscriptions, x.Subscription) {
			return pending("%s has stopped %s, but no other worker runs it yet", id, x.Subscription)
		}
	}
	client.printf("%s has no subscriptions\n", id)
	return nil
}

func uncordonCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var group string
	cmd := &cobra.Command{
		Use: "uncordon ID", Short: "Let a cordoned worker get subscriptions again", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, err := client.call(cmd.Context(), http.MethodDelete, peerPath(group, args[0], "/cordon"), nil)
			if err != nil {
				return hintAtPeers(err)
			}
			client.printf("%s is not cordoned\n", args[0])
			return nil
		},
	}
	cmd.Flags().StringVar(&group, "group", "", `the worker's group (default "default")`)
	client.register(cmd)
	return cmd
}

// hintAtPeers adds advice to the error for an unknown peer.
func hintAtPeers(err error) error {
	if notFound(err) {
		return fmt.Errorf("%w; see `coordsvc workers`, and check --group", err)
	}
	return err
}
