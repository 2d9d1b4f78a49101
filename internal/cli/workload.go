package cli

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/rules/health"
)

func workloadPath(group string) string { return "/v1/workloads/" + url.PathEscape(group) }

func placementPath(group, name string) string {
	return workloadPath(group) + "/subscriptions/" + url.PathEscape(name)
}

func workloadCommand(s *streams) *cobra.Command {
	cmd := &cobra.Command{
		Use: "workload", Short: "Declare a group's subscriptions, list their owners, and act on them",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	addSection(cmd, "Inspect", workloadShowCommand(s), workloadExplainCommand(s), workloadHistoryCommand(s),
		workloadWaitCommand(s))
	addSection(cmd, "Declare what should run", workloadApplyCommand(s), workloadSetCommand(s),
		workloadGetCommand(s), workloadDeleteCommand(s))
	addSection(cmd, "Change the members, such as tenants", workloadAddCommand(s), workloadRemoveCommand(s),
		workloadSyncCommand(s))
	addSection(cmd, "Intervene", remedyCommands(s)...)
	addSection(cmd, "Manage checkpoints", checkpointCommand(s), workloadExportCommand(s), workloadImportCommand(s))
	return cmd
}

func workloadShowCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var conditions []string
	withUndeclared := false
	cmd := &cobra.Command{
		Use: "show GROUP", Short: "List a group's subscriptions and their owners", Args: cobra.ExactArgs(1),
		Example: "  coordsvc workload show orders --condition without-a-worker",
		RunE: func(cmd *cobra.Command, args []string) error {
			wanted, err := inAnyOf(conditions)
			if err != nil {
				return err
			}
			path := groupPath(args[0])
			w, err := get[decoded[rest.Workload]](cmd.Context(), client, path)
			if err != nil {
				return err
			}
			all, err := getAll[rest.Placement](cmd.Context(), client, path+"/subscriptions", url.Values{})
			if err != nil {
				return err
			}
			title := s.forReader(heading(&w.value, all))
			isChosen := func(p decoded[rest.Placement]) bool { return p.value.Undeclared != nil && p.value.Job == nil }
			// The declared subscriptions come first.
			if n := len(all); n > 0 && all[0].value.Undeclared == nil && all[0].value.Job == nil && !withUndeclared {
				all = slices.DeleteFunc(all, isChosen)
				if len(all) < n {
					s.warnf("workers have chosen %d more that the workload does not declare; --all lists them", n-len(all))
				}
			}
			all = slices.DeleteFunc(all, func(p decoded[rest.Placement]) bool { return !wanted(&p.value) })
			slices.SortFunc(all, func(a, b decoded[rest.Placement]) int {
				return ranges.Compare(a.value.Subscription, b.value.Subscription)
			})
			client.printf("%s%s\n%s", title, shortage(&w.value), placementTable(all...))
			return client.printJSON(map[string]any{"workload": w, "items": all})
		},
	}
	parse.ListVar(cmd.Flags(), &conditions, "condition", "only these: "+conditionWords+"; or the API's values")
	cmd.Flags().BoolVar(&withUndeclared, "all", false, "also list the subscriptions that no workload declares")
	client.registerInGroup(cmd)
	return cmd
}

// heading counts a group's subscriptions by the words of their rows, and gives the group's health.
func heading(w *rest.Workload, all []decoded[rest.Placement]) string {
	byWord, rank := map[string]int{}, map[string]int{}
	for i := range all {
		p := &all[i].value
		word := stateWord(p)
		byWord[word]++
		rank[word] = slices.Index(health.States(), health.State(wire.Value(p.State)))
	}
	mostUrgentFirst := func(a, b string) int { return cmp.Or(rank[a]-rank[b], strings.Compare(a, b)) }
	counts := []string{fmt.Sprintf("%d of %d %s", byWord[model.WordRunning], len(all), model.WordRunning)}
	delete(byWord, model.WordRunning)
	for _, word := range slices.SortedFunc(maps.Keys(byWord), mostUrgentFirst) {
		counts = append(counts, fmt.Sprintf("%d %s", byWord[word], word))
	}
	h := wire.Value(w.Health)
	return fmt.Sprintf("%s: %s\n%s: %s\n", w.Group, strings.Join(counts, ", "), h.State, printable(h.Reason))
}

// shortage returns a line that says that the group's workers are at capacity, or "".
func shortage(w *rest.Workload) string {
	c := w.Capacity
	if c == nil || c.Workers == 0 || c.Used < c.Places || w.Counts.Missing == 0 {
		return ""
	}
	limit := "their capacity"
	if c.ServiceLimit != nil {
		limit = fmt.Sprintf("the service's --max-subscriptions of %d", *c.ServiceLimit)
	}
	return fmt.Sprintf("%d workers, %d of %d places used; the limit is %s\n", c.Workers, c.Used, c.Places, limit)
}

func placementTable(all ...decoded[rest.Placement]) table {
	rows := table{{
		"SUBSCRIPTION", state.heading("STATE"), "WORKER", "BEHIND", instant.heading("SINCE"),
		remark.heading("NOTE"),
	}}
	anyStep := slices.ContainsFunc(all, func(p decoded[rest.Placement]) bool { return p.value.Step != nil })
	if anyStep {
		rows[0] = append(rows[0], stepHeadings()...)
	}
	for i := range all {
		p := &all[i].value
		behind := ""
		if p.Work != nil && p.Work.BehindSeconds != nil {
			behind = fmt.Sprintf("%.1fs", *p.Work.BehindSeconds)
		}
		worker := textOr(p.Owner, strings.Join(p.ServedBy, ","))
		rows = append(rows, []any{
			p.Subscription, stateWord(p), worker, behind, timestamp(p.StateSince),
			placementNote(p),
		})
		if anyStep {
			rows[i+1] = append(rows[i+1], stepCells(p)...)
		}
	}
	return rows
}

func placementNote(p *rest.Placement) string {
	cause := textOr(p.Cause, textOr(p.Reason, ""))
	notes := []string{printable(cause)}
	note := func(holds bool, text string) {
		if holds {
			notes = append(notes, text)
		}
	}
	if s := p.Step; s != nil {
		note(s.NotRunYet && s.Errors == 0, "not run yet")
		note(s.LateSeconds > 0, "late by "+lengthText(s.LateSeconds))
		note(s.RunRequested, "a run is requested")
	}
	note(p.LeftBy != nil, "left by "+textOr(p.LeftBy, ""))
	note(p.RetryAt != nil && p.Pause == nil, "waits until "+timestamp(p.RetryAt))
	if p.Pause != nil {
		note(p.Pause.Reason != cause, fmt.Sprintf("paused: %q", p.Pause.Reason))
		note(p.Pause.Until != nil, "until "+timestamp(p.Pause.Until))
	}
	note(p.Phase == "serving" && p.NextOwner != nil, textOr(p.NextOwner, "")+" prepares it")
	note(p.PinnedTo != nil, "pinned to "+textOr(p.PinnedTo, ""))
	if p.Weight != nil {
		notes = append(notes, fmt.Sprintf("weight %g", *p.Weight))
	}
	note(p.Failure != nil && *p.Failure != cause && p.Step == nil,
		fmt.Sprintf("last failure: %q", textOr(p.Failure, "")))
	return strings.TrimPrefix(strings.Join(notes, "; "), "; ")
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
	client.acceptGroupFlag(cmd)
	return cmd
}

func workloadHistoryCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "history GROUP SUBSCRIPTION", Short: "List who ran a subscription, and how each run ended",
		Long: `List a subscription's last 20 runs, oldest first, and its incidents. GAP is how long the subscription
was down before each run, and repeated failures of one kind share a row. For a dismissed subscription,
list its orphans, with who dismissed it and why.`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := groupPath(args[0]) + "/subscriptions/" + url.PathEscape(args[1])
			p, err := get[decoded[rest.Placement]](cmd.Context(), client, path)
			if isProblem(err, "not-found") {
				return printFormerOwners(cmd.Context(), client, args[0], args[1], err)
			} else if err != nil {
				return err
			}
			runs := runTable(wire.Value(p.value.Runs))
			if job := p.value.Job; job != nil {
				runs = jobRunTable(wire.Value(job.Runs))
			}
			client.printf("%s\n%s", placementTable(p), runs)
			if err := printIncidentsOf(cmd.Context(), client, args[0], args[1]); err != nil {
				return err
			}
			return client.printJSON(p)
		},
	}
	client.registerInGroup(cmd)
	return cmd
}

func runTable(newestFirst []rest.Run) table {
	rows := table{{
		instant.heading("FROM"), instant.heading("UNTIL"), "GAP", "WORKER", "VERSION",
		whole.heading("TOKEN"), outcome.heading("END"), detail.heading("DETAIL"),
	}}
	for _, run := range slices.Backward(newestFirst) {
		from, gap, detail := run.GrantedAt, "", textOr(run.Detail, "")
		if run.GapSeconds != nil {
			gap = time.Duration(*run.GapSeconds * float64(time.Second)).Round(time.Millisecond).String()
		}
		if first := run.Repeats; first != nil {
			from = first.FirstGrantedAt
			detail = strings.TrimSuffix(fmt.Sprintf("%d times: %s", first.Count, detail), ": ")
			if textOr(first.FirstDetail, "") != textOr(run.Detail, "") {
				detail += "; at first: " + textOr(first.FirstDetail, "")
			}
		}
		rows = append(rows, []any{
			timestamp(&from), timestamp(run.EndedAt), gap, run.InstanceID, textOr(run.Version, ""),
			run.FencingToken, endWord(&run), detail,
		})
	}
	return rows
}
