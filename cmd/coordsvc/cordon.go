package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
)

func cordonCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var group, reason string
	var wait effectWait
	cmd := &cobra.Command{
		Use: "cordon ID", Short: "Take a worker's subscriptions away, and leave it running", Args: cobra.ExactArgs(1),
		Long: `Take a worker's subscriptions away, and give it no others until you uncordon it.
It keeps each subscription that no other worker can safely take.`,
		Example: "  coordsvc cordon orders-2 --group orders --reason 'heap dump' --wait",
		RunE: func(cmd *cobra.Command, args []string) error {
			id := args[0]
			_, err := client.call(cmd.Context(), http.MethodPut, peerPath(group, id, "/cordon"),
				rest.CordonRequest{Reason: &reason})
			if err != nil {
				return hintAtPeers(err)
			}
			client.printf("%s is cordoned\n", id)
			return wait.await(cmd, client, func(ctx context.Context) error { return isEmptied(ctx, client, group, id) })
		},
	}
	cmd.Flags().StringVar(&group, "group", "", `the worker's group (default "default")`)
	cmd.Flags().StringVar(&reason, "reason", "", "the reason, for other operators")
	wait.register(cmd, "the worker has stopped all its subscriptions")
	client.register(cmd)
	return cmd
}

func isEmptied(ctx context.Context, client *clientFlags, group, id string) error {
	p, err := get[rest.Peer](ctx, client, peerPath(group, id, ""))
	switch {
	case err != nil:
		return err
	case p.Cordon == nil:
		return errors.New("the cordon was withdrawn")
	case p.Status == "stale":
		return fmt.Errorf("%s is stale: its subscriptions move, but it may still run them", id)
	case p.Cordon.Remaining > 0:
		return pending("%s still has %d of its subscriptions; `coordsvc workload show` lists them", id, p.Cordon.Remaining)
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
		return fmt.Errorf("%w; see `coordsvc peers`, and check --group", err)
	}
	return err
}
