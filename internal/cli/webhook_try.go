package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
)

func webhookTestCommand(s *streams) *cobra.Command {
	// The test may have to wait for one delivery in progress, and each delivery takes at most five minutes.
	const limit = 11 * time.Minute
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "test NAME|ID", Short: "Send a test to a webhook, and show the receiver's response",
		Args: cobra.ExactArgs(1),
		Long: `Send a test event to a webhook, and exit with 1 if that fails. After a success, the receiver also
gets the events that it has missed.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			sent, err := callFor[decoded[rest.Delivery]](cmd.Context(), client,
				request{
					method: http.MethodPost, path: itemPath(webhooksPath, args[0]) + "/test", checkWith: "webhook list",
				})
			if err != nil {
				return err
			}
			path := "/v1/deliveries/" + url.PathEscape(sent.value.ID)
			err = await(cmd.Context(), client, limit, func(ctx context.Context) (err error) {
				sent, err = get[decoded[rest.Delivery]](ctx, client, path)
				if err == nil && len(sent.value.Attempts) == 0 {
					return pending("the receiver has not answered")
				}
				return err
			})
			if err != nil {
				return err
			}
			return errors.Join(client.printJSON(sent), showAttempt(client, &sent.value.Attempts[0]))
		},
	}
	client.registerWithOutput(cmd)
	return cmd
}

func showAttempt(client *clientFlags, a *rest.DeliveryAttempt) error {
	var response string
	if a.Response != nil {
		response = ": " + printable(*a.Response)
	}
	if a.Error != nil || a.Status == nil {
		return fmt.Errorf("the test has failed: %s%s", printable(textOr(a.Error, "no answer")), response)
	}
	client.printf("the receiver answered %d after %.0f ms%s\n", *a.Status, 1000*a.DurationSeconds, response)
	return nil
}
