package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
)

func workloadPath(group string) string { return "/v1/workloads/" + url.PathEscape(group) }

func workloadCommand(s *streams) *cobra.Command {
	cmd := &cobra.Command{
		Use: "workload", Short: "Declare a group's subscriptions, and list their owners",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(workloadApplyCommand(s), workloadShowCommand(s), workloadDeleteCommand(s), workloadPauseCommand(s),
		subscriptionCommand(s, "resume", "Restart a subscription that is paused, or resting after crashes", nil),
		subscriptionCommand(s, "force-handover", "Start the next owner, although the old one may still run", nil))
	return cmd
}

// callFor is call with a decoded answer.
func callFor[T any](ctx context.Context, client *clientFlags, method, path string, body any) (answer T, err error) {
	text, err := client.call(ctx, method, path, body)
	if err == nil {
		if err = json.Unmarshal(text, &answer); err != nil {
			err = fmt.Errorf("read the answer: %w", err)
		}
	}
	return answer, err
}

// printf prints unless --quiet is set.
func (f *clientFlags) printf(format string, args ...any) {
	if !f.quiet {
		f.streams.printf(format, args...)
	}
}

func workloadApplyCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	file := ""
	dryRun := false
	cmd := &cobra.Command{
		Use: "apply -f FILE", Short: "Declare the workloads of a YAML or JSON file",
		Long: `Declare the workloads of a YAML or JSON file. Separate several with a line ---.

  group: orders
  subscriptions: ["invoices-{0..15}", stock]
  alert_after: 30s         # how long one may be unserved before subscription.unserved
  start_within: 5m         # how long a start may take
  return_within: 0s        # how long work waits for the same instance id to come back
  report_within: 0s        # how long a handler may go without a report; 0s: any time
  place: true              # false: only watch
  when_cut_off: continue   # or stop

Only group and subscriptions are required.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			declared, err := readWorkloads(file, cmd.InOrStdin())
			if err != nil {
				return err
			}
			query := ""
			verb := "declared"
			if dryRun {
				query = "?dry_run=true"
				verb = "would be declared"
			}
			for _, w := range declared {
				got, err := callFor[rest.Workload](cmd.Context(), client, http.MethodPut, workloadPath(w.group)+query,
					w.request)
				if err != nil {
					return fmt.Errorf("%s: %w", w.group, err)
				}
				client.printf("%s %s\n", w.group, verb)
				printChanges(client, cmp.Or(got.Changes, &rest.WorkloadChanges{}))
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "the file, or - for standard input (required)")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "change nothing, and list the subscriptions that would move")
	client.register(cmd)
	return cmd
}

func printChanges(client *clientFlags, changes *rest.WorkloadChanges) {
	for _, name := range changes.Added {
		client.printf("  + %s\n", name)
	}
	for _, name := range changes.Removed {
		client.printf("  - %s\n", name)
	}
	for _, m := range changes.Moves {
		client.printf("  %s moves from %s to %s\n", m.Subscription,
			textOr(m.From, "no worker"), textOr(m.To, "no worker"))
	}
}

func textOr(text *string, otherwise string) string { return *cmp.Or(text, &otherwise) }

func workloadShowCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "show GROUP", Short: "List a group's subscriptions and their owners", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			path := workloadPath(args[0])
			w, err := callFor[rest.Workload](ctx, client, http.MethodGet, path, nil)
			if err != nil {
				return err
			}
			var all []rest.Placement
			for cursor := new(""); cursor != nil; {
				page, err := callFor[rest.PlacementList](ctx, client, http.MethodGet,
					path+"/subscriptions?limit=1000&cursor="+url.QueryEscape(*cursor), nil)
				if err != nil {
					return err
				}
				all = append(all, page.Items...)
				cursor = page.NextCursor
			}
			slices.SortFunc(all, func(a, b rest.Placement) int { return byNumber(a.Subscription, b.Subscription) })
			client.printf("%s: %d declared, %d served, %d missing, %d paused\n\n%s", w.Group, w.Counts.Declared,
				w.Counts.Served, w.Counts.Missing, w.Counts.Paused, placementTable(all...))
			return nil
		},
	}
	client.register(cmd)
	return cmd
}

// byNumber orders names as a range does: partition-2 comes before partition-10.
func byNumber(a, b string) int {
	stem := func(name string) string { return strings.TrimRight(name, "0123456789") }
	return cmp.Or(cmp.Compare(stem(a), stem(b)), cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
}

func placementTable(all ...rest.Placement) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "SUBSCRIPTION\tCONDITION\tWORKER\tBEHIND\tNOTE") // a builder takes everything
	for i := range all {
		p := &all[i]
		behind := "-"
		if p.Work != nil && p.Work.BehindSeconds != nil {
			behind = fmt.Sprintf("%.1fs", *p.Work.BehindSeconds)
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", p.Subscription, p.Condition,
			textOr(p.Owner, cmp.Or(strings.Join(p.ServedBy, ","), "-")), behind, placementNote(p))
	}
	_ = table.Flush()
	return text.String()
}

func placementNote(p *rest.Placement) string {
	note := textOr(p.Reason, "")
	until := p.RetryAt
	if p.Pause != nil {
		note = fmt.Sprintf("%q", p.Pause.Reason)
		until = p.Pause.Until
	} else if p.Stalled {
		note = "stalled"
	}
	if until != nil {
		note += " until " + until.Format(time.RFC3339)
	}
	if p.Pause != nil && p.Owner != nil {
		note += "; still stopping"
	}
	if p.Failure != nil {
		note += fmt.Sprintf("; last failure: %q", *p.Failure)
	}
	return cmp.Or(strings.TrimPrefix(note, "; "), "-")
}

func workloadDeleteCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "delete GROUP", Short: "Delete a group's workload; subscriptions that workers offer keep running",
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, err := client.call(cmd.Context(), http.MethodDelete, workloadPath(args[0]), nil)
			return err
		},
	}
	client.register(cmd)
	return cmd
}

// subscriptionCommand posts to the path of a subscription that has the command's name. body may be nil.
func subscriptionCommand(s *streams, name, short string, body func() any) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: name + " GROUP SUBSCRIPTION", Short: short, Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			var request any
			if body != nil {
				request = body()
			}
			p, err := callFor[rest.Placement](cmd.Context(), client, http.MethodPost,
				workloadPath(args[0])+"/subscriptions/"+url.PathEscape(args[1])+"/"+name, request)
			if err == nil {
				client.printf("%s", placementTable(p))
			}
			return err
		},
	}
	client.register(cmd)
	return cmd
}

func workloadPauseCommand(s *streams) *cobra.Command {
	var request rest.PauseRequest
	var length time.Duration
	cmd := subscriptionCommand(s, "pause", "Stop a subscription and its alarm", func() any {
		if length != 0 {
			request.DurationSeconds = new(length.Seconds())
		}
		return request
	})
	cmd.Flags().StringVar(&request.Reason, "reason", "", "the reason, for the dashboard and the event (required)")
	cmd.Flags().DurationVar(&length, "for", 0, "resume by itself after this time; 0: never")
	return cmd
}
