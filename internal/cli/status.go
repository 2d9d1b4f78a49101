package cli

import (
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
)

func statusCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var group repeated
	cmd := &cobra.Command{
		Use: "status", Short: "Show the service's health, and how much of each group runs",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if groups := client.groupsIn(cmd.Context(), group); groups != nil {
				return printGroups(cmd.Context(), client, groups)
			}
			sum, err := get[decoded[rest.Summary]](cmd.Context(), client, "/v1/summary")
			if err != nil {
				return err
			}
			printStatus(client, &sum.value)
			return client.printJSON(sum)
		},
	}
	cmd.Flags().Var(&group, "group", "only these groups, as in a,b; a team's token needs it")
	client.registerReading(cmd)
	return cmd
}

func printStatus(client *clientFlags, sum *rest.Summary) {
	client.printf("leader: %s, epoch %d\n", printable(textOr(sum.Leader.Identity, "none")), sum.Leader.Epoch)
	for _, part := range sum.Parts {
		health := "ready"
		if !part.Ready {
			health = "unavailable: " + printable(textOr(part.Reason, "no reason given"))
		}
		client.printf("%s (%s): %s\n", part.Name, part.Kind, health)
	}
	client.printf("\n%s", groupTable(sum.Groups))
}

// printGroups leaves out the service's own health, which a team's token may not read.
func printGroups(ctx context.Context, client *clientFlags, names []string) error {
	all, err := getAllOf[rest.GroupSummary](ctx, client, "/v1/groups", url.Values{}, names)
	if err != nil {
		return err
	}
	client.warnOfUnknownGroups(ctx, names...)
	groups := make([]rest.GroupSummary, len(all))
	for i := range all {
		groups[i] = all[i].value
	}
	client.printf("%s", groupTable(groups))
	return client.printJSON(map[string]any{"groups": all})
}

func groupTable(all []rest.GroupSummary) table {
	groups := table{
		{"GROUP", "HEALTHY", "DRAINING", "STALE", "SERVED", "MISSING", "UNSERVED", "PAUSED", "ORPHANS", "CAN LOSE"},
	}
	for i := range all {
		g := &all[i]
		work := []any{"", "", "", ""}
		if c := g.Subscriptions; c != nil && c.Declared > 0 {
			work = []any{c.Served, c.Missing, c.Unserved, c.Paused}
		}
		last := []any{g.OpenOrphans, ""}
		if g.CanLose != nil {
			last = []any{g.OpenOrphans, *g.CanLose}
		}
		peers := []any{g.Group, g.Peers.Healthy, g.Peers.Draining, g.Peers.Stale}
		groups = append(groups, slices.Concat(peers, work, last))
	}
	return groups
}

// withoutEmpty trims the values of a query, and drops the empty ones.
func withoutEmpty(query url.Values) url.Values {
	kept := url.Values{}
	for name, values := range query {
		for _, value := range values {
			value = strings.TrimSpace(value)
			if value != "" {
				kept.Add(name, value)
			}
		}
	}
	return kept
}

func timestamp(t *time.Time) string {
	if t == nil {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
