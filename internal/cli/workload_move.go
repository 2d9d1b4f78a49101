package cli

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
)

func moveCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var to string
	var wait effectWait
	cmd := &cobra.Command{
		Use: "move GROUP SUBSCRIPTION", Short: "Move a subscription to another worker, and keep it there",
		Long: `Move a subscription to another worker, and pin it there until it loses that worker or you run
workload resume.`,
		Example: "  coordsvc workload move orders stock --to orders-2 --wait", Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			var body rest.MoveRequest
			if cmd.Flags().Changed("to") {
				body.To = new(strings.TrimSpace(to))
			}
			path := placementPath(args[0], args[1])
			r := request{method: http.MethodPost, path: path + "/move", body: body}
			if body.To == nil {
				r.checkWith = "workload history"
			}
			p, err := callFor[decoded[rest.Placement]](cmd.Context(), client, r)
			if err != nil {
				return err
			}
			target := textOr(p.value.PinnedTo, "")
			err = wait.await(cmd, client, func(ctx context.Context) (err error) {
				if p, err = get[decoded[rest.Placement]](ctx, client, path); err != nil {
					return err
				}
				return hasMoved(&p.value, target)
			})
			if err != nil {
				return err
			}
			client.printf("%s", placementTable(p))
			return client.printJSON(p)
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "the id of the next owner (default: the service chooses another worker)")
	wait.register(cmd, "the new owner runs it")
	client.registerInGroup(cmd)
	return cmd
}

func hasMoved(p *rest.Placement, target string) error {
	switch {
	case p.Phase == "serving" && textOr(p.Owner, "") == target:
		return nil
	case textOr(p.PinnedTo, "") != target:
		return fmt.Errorf("the move to %s was cancelled or has failed, and the owner is %s; see `coordsvc workload show`",
			target, textOr(p.Owner, "none"))
	}
	return pending("%s does not run %s yet", target, p.Subscription)
}
