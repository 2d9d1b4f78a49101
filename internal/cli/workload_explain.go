package cli

import (
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
)

func workloadExplainCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "explain GROUP [SUBSCRIPTION]", Short: "Say why a subscription is where it is, or why balancing waits",
		Long: `Explain why a subscription is on its worker, or has no worker, and what happens next. Without a
subscription, explain what balancing is waiting for.`,
		Example: "  coordsvc workload explain orders stock",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := workloadPath(args[0]) + "/explanation"
			if len(args) == 2 {
				path += "?subscription=" + url.QueryEscape(args[1])
			}
			e, err := get[decoded[rest.Explanation]](cmd.Context(), client, path)
			if err != nil {
				return err
			}
			printExplanation(client, &e.value)
			return client.printJSON(e)
		},
	}
	client.registerInGroup(cmd)
	return cmd
}

func printExplanation(client *clientFlags, e *rest.Explanation) {
	client.printf("%s\n", client.streams.forReader(printable(e.Summary)))
	if len(e.Workers) > 0 {
		client.printf("\n%s", candidateTable(e))
	}
	if more := e.WorkerCount - len(e.Workers); more > 0 {
		client.printf("and %d more\n", more)
	}
	if len(e.Next) == 0 {
		return
	}
	steps := table{{"IN", "NEXT"}}
	for _, step := range e.Next {
		steps = append(steps, []any{timeLeft(step.At), step.What})
	}
	client.printf("\n%s", steps)
}

func candidateTable(e *rest.Explanation) table {
	unopposed := "can get work"
	if e.Subscription != nil {
		unopposed = "would get it next"
	}
	rows := table{{
		"WORKER", "VERSION", "HAS", remark.heading("NOTE"), "FOR",
	}}
	for _, w := range e.Workers {
		rows = append(rows, []any{
			w.InstanceID, textOr(w.Version, ""), w.Subscriptions, textOr(w.Objection, unopposed), timeLeft(w.Until),
		})
	}
	return rows
}

func timeLeft(until *time.Time) string {
	if until == nil {
		return ""
	}
	return max(0, time.Until(*until)).Round(time.Second).String()
}
