package cli

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

func statusCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "status", Short: "Show the service's health, and how much of each group runs",
		RunE: func(cmd *cobra.Command, _ []string) error {
			sum, err := get[decoded[rest.Summary]](cmd.Context(), client, "/v1/summary")
			if err != nil {
				return err
			}
			printStatus(client, &sum.value)
			return client.printJSON(sum)
		},
	}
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
	groups := table{
		{"GROUP", "HEALTHY", "DRAINING", "STALE", "SERVED", "MISSING", "UNSERVED", "PAUSED", "ORPHANS", "CAN LOSE"},
	}
	for i := range sum.Groups {
		g := &sum.Groups[i]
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
	client.printf("\n%s", groups)
}

func peersCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var group string
	var statuses, labels []string
	cmd := &cobra.Command{
		Use: "peers", Short: "List the workers",
		Example: "  coordsvc peers --group orders --label version=v2 --status healthy,draining",
		RunE: func(cmd *cobra.Command, _ []string) error {
			s.warnOfJoinedLabels(labels)
			query := withoutEmpty(url.Values{"group": {group}, "status": statuses, "label": labels})
			peers, err := getAll[rest.Peer](cmd.Context(), client, "/v1/peers", query)
			if err != nil {
				return err
			}
			slices.SortFunc(peers, func(a, b decoded[rest.Peer]) int {
				return cmp.Or(
					cmp.Compare(a.value.Group, b.value.Group),
					ranges.Compare(a.value.InstanceID, b.value.InstanceID),
				)
			})
			rows := table{{"GROUP", "ID", "STATUS", "VERSION", "SUBSCRIPTIONS", "LAST SEEN", "NOTE"}}
			for i := range peers {
				p := &peers[i].value
				rows = append(rows, []any{
					p.Group, p.InstanceID, p.Status, p.Labels[model.VersionLabel], len(p.Subscriptions),
					timestamp(p.LastSeen), peerNote(p),
				})
			}
			client.printf("%s", rows)
			return client.printJSON(map[string]any{"items": peers})
		},
	}
	cmd.Flags().StringVar(&group, "group", "", "only this group")
	parse.ListVar(cmd.Flags(), &statuses, "status", "only these: healthy, draining, stale, terminated")
	cmd.Flags().StringArrayVar(&labels, "label", nil, "only workers with this label, as KEY=VALUE; repeat for more")
	client.registerReading(cmd)
	return cmd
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

func peerNote(p *rest.Peer) string {
	var notes []string
	for note, applies := range map[string]bool{
		"overdue": p.Overdue, "stuck": p.Stuck, "flapping": p.Flapping, "asked to drain": len(p.Directives) > 0,
		"cordoned": p.Cordon != nil,
	} {
		if applies {
			notes = append(notes, note)
		}
	}
	slices.Sort(notes)
	if left := p.TimeRemainingSeconds; left != nil && *left > 0 {
		notes = append(notes, time.Duration(*left*float64(time.Second)).Round(time.Second).String()+" left")
	}
	return strings.Join(notes, ", ")
}
