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
	const probeTimeout = time.Second
	client.timeout = min(client.timeout, probeTimeout)
	client.retries = 0
	probe, err := get[rest.Readiness](ctx, &client, readinessPath)
	if err != nil || len(probe.Reasons) == 0 {
		return failure
	}
	var reasons []string
	for _, reason := range probe.Reasons {
		reasons = append(reasons, printableReason(reason))
	}
	return fmt.Errorf("%w\na replica is running, and reports:\n  %s", failure, strings.Join(reasons, "\n  "))
}

// printableReason joins a reason into one line. PostgreSQL's driver writes an indented line for each attempt to
// connect.
func printableReason(reason string) string {
	return printable(strings.Join(strings.Fields(reason), " "))
}
