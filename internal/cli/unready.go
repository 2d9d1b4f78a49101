package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

const readinessPath = "/readyz?verbose"

// withUnreadyParts adds the replicas' readiness problems to a failed call's error, which distinguishes an outage of the
// store from one of the network. Without a leader the call times out, but each replica still answers its probe at once.
func withUnreadyParts(ctx context.Context, client clientFlags, failure error) error {
	reasons := unreadyParts(ctx, client)
	if len(reasons) == 0 {
		return failure
	}
	return fmt.Errorf("%w\na replica is running, and reports:\n  %s", failure, strings.Join(reasons, "\n  "))
}

func unreadyParts(ctx context.Context, client clientFlags) (reasons []string) {
	const probeTimeout = time.Second
	client.timeout = min(client.timeout, probeTimeout)
	client.retries = 0
	probe, err := get[rest.Readiness](ctx, &client, readinessPath)
	if err != nil {
		return nil
	}
	for _, reason := range probe.Reasons {
		reasons = append(reasons, printableReason(reason))
	}
	return reasons
}

// printableReason joins a reason into one line. PostgreSQL's driver writes an indented line for each attempt to
// connect.
func printableReason(reason string) string {
	return printable(strings.Join(strings.Fields(reason), " "))
}
