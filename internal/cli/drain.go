package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
)

func peerPath(group, id, below string) string {
	path := "/v1/peers/" + url.PathEscape(id) + below
	if group != "" {
		path += "?group=" + url.QueryEscape(group)
	}
	return path
}

func drainCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var group, reason string
	var wait effectWait
	cmd := &cobra.Command{
		Use: "drain ID", Short: "Ask a worker to hand its work over and leave", Args: cobra.ExactArgs(1),
		Long:    `Ask a worker to hand its work over and exit. The worker gets the request with its next heartbeat.`,
		Example: "  coordsvc drain orders-7d9f4-9bbrt --group orders --wait",
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			id := args[0]
			before, err := get[rest.Peer](ctx, client, peerPath(group, id, ""))
			if err != nil {
				return hintAtPeers(err)
			}
			_, err = client.call(ctx, http.MethodPost, peerPath(group, id, "/directives"),
				rest.DirectiveRequest{Type: "drain", Reason: &reason})
			switch {
			case isProblem(err, "peer-leaving"):
				client.printf("%s has announced its shutdown already\n", id)
			case err != nil:
				return err
			default:
				client.printf("%s is asked to drain\n", id)
			}
			return wait.await(cmd, client, func(ctx context.Context) error {
				err := checkLeft(ctx, client, &before, notKnownToHaveEnded)
				if err == nil {
					client.printf("%s has stopped\n", id)
				}
				return err
			})
		},
	}
	cmd.Flags().StringVar(&group, "group", "", `the worker's group (default "default")`)
	cmd.Flags().StringVar(&reason, "reason", "", "the reason, which the worker receives")
	wait.register(cmd, "the worker has stopped")
	client.register(cmd)
	return cmd
}

func overdue(p *rest.Peer) bool { return p.Overdue }

func notKnownToHaveEnded(p *rest.Peer) bool { return p.Overdue || isTrue(p.EndUncertain) }

func isTrue(b *bool) bool { return b != nil && *b }

// checkLeft returns nil once the process that was asked to drain has ended. After the deadline, mayWork decides whether
// it may still be running.
func checkLeft(ctx context.Context, client *clientFlags, asked *rest.Peer, mayWork func(*rest.Peer) bool) error {
	p, err := get[rest.Peer](ctx, client, peerPath(asked.Group, asked.InstanceID, ""))
	switch {
	case notFound(err): // the peer was removed, so there is nothing to wait for
		return nil
	case err != nil:
		return err
	case asked.Incarnation != nil && textOr(p.Incarnation, "") != *asked.Incarnation:
		return nil
	case p.Status == "terminated" && !mayWork(&p):
		return nil
	case p.Status == "terminated", p.Status == "draining":
		return pending("%s is still draining", asked.InstanceID)
	case p.Status == "healthy" && len(p.Directives) > 0:
		return pending("%s has not begun to drain", asked.InstanceID)
	}
	return fmt.Errorf("the drain was cancelled, superseded or never begun: %s is %s", asked.InstanceID, p.Status)
}
