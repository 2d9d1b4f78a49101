package cli

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

const groupArgument = " [GROUP]"

// listByGroup sets up a listing command that can be limited to groups by its argument or by --group. list gets nil for
// all groups.
func (f *clientFlags) listByGroup(cmd *cobra.Command, list func(context.Context, []string) error) *cobra.Command {
	var group []string
	cmd.Use += groupArgument
	cmd.Args = cobra.MaximumNArgs(1)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return list(cmd.Context(), f.groupsIn(cmd.Context(), slices.Concat(group, args)))
	}
	cmd.Flags().StringArrayVar(&group, "group", nil, "only these groups, as in a,b; the same as the argument")
	f.registerWithOutput(cmd)
	return cmd
}

func fetchGroups(ctx context.Context, client *clientFlags, names []string) ([]decoded[rest.GroupSummary], error) {
	all, err := getAllOf[rest.GroupSummary](ctx, client, "/v1/groups", url.Values{}, names)
	if err == nil {
		client.warnOfUnknownGroups(ctx, names...)
	}
	return all, err
}

func valuesOf[T any](all []decoded[T]) []T {
	values := make([]T, len(all))
	for i := range all {
		values[i] = all[i].value
	}
	return values
}

func groupsCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "groups", Short: "List the groups, with their health and how much of their work runs",
		SuggestFor: []string{"list", "ls", "workloads"},
	}
	since := cmd.Flags().String("since", "", "show how reliable each group was in the last 30d, or up to 90d")
	return client.listByGroup(cmd, func(ctx context.Context, groups []string) error {
		if strings.TrimSpace(*since) != "" {
			return printReliability(ctx, client, groups, *since)
		}
		all, err := fetchGroups(ctx, client, groups)
		if err != nil {
			return err
		}
		client.printf("%s", groupTable(valuesOf(all)))
		return client.printJSON(map[string]any{"items": all})
	})
}

// groupAlarm is an alarm with its group. Group is nil if the alarm is about coordsvc itself.
type groupAlarm struct {
	Group *string `json:"group"`
	rest.Alarm
}

func alarmsCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "alarms", Short: "List the open alarms, with their causes", SuggestFor: []string{"alerts"},
		Long: `List the open alarms and their causes, including silenced alarms. Without a group, also list the
alarms about coordsvc itself, such as a broken webhook.`,
	}
	return client.listByGroup(cmd, func(ctx context.Context, groups []string) error {
		all, err := fetchAlarms(ctx, client, groups)
		if err != nil {
			return err
		}
		rows := table{{
			"GROUP", "ALARM", instant.heading("SINCE"), remark.heading("REASON"),
		}}
		for _, a := range all {
			rows = append(rows, []any{textOr(a.Group, ""), a.Type, timestamp(a.Since), a.Reason})
		}
		client.printf("%s", rows)
		for _, a := range all {
			if a.Advice != nil && s.terminal() != nil {
				client.printf("\n%s: %s\n", printable(textOr(a.Group, "")), printable(*a.Advice))
			}
		}
		return client.printJSON(map[string]any{"items": all})
	})
}

func fetchAlarms(ctx context.Context, client *clientFlags, groups []string) (all []groupAlarm, err error) {
	var sum rest.Summary
	if groups == nil {
		sum, err = get[rest.Summary](ctx, client, "/v1/summary")
	} else {
		var chosen []decoded[rest.GroupSummary]
		chosen, err = fetchGroups(ctx, client, groups)
		sum.Groups = valuesOf(chosen)
	}
	if err != nil {
		return nil, err
	}
	all = []groupAlarm{}
	for _, a := range wire.Value(sum.Alarms) {
		all = append(all, groupAlarm{Alarm: a})
	}
	for i := range sum.Groups {
		g := &sum.Groups[i]
		for _, a := range wire.Value(wire.Value(g.Health).Alarms) {
			all = append(all, groupAlarm{&g.Group, a})
		}
	}
	return all, nil
}

type groupRollout struct {
	Group string `json:"group"`
	rest.RolloutRecord
}

func rolloutsCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "rollouts", Short: "List the current and recent rollouts", SuggestFor: []string{"deploys", "deployments"},
		Long: `List the current and recent rollouts, newest first. A rollout is a change of the workers' label
"version", and LONGEST GAP is the longest time that a subscription did not run.`,
	}
	return client.listByGroup(cmd, func(ctx context.Context, groups []string) error {
		all, err := fetchRollouts(ctx, client, groups)
		if err != nil {
			return err
		}
		client.printf("%s", rolloutTable(all))
		return client.printJSON(map[string]any{"items": all})
	})
}

func fetchRollouts(ctx context.Context, client *clientFlags, names []string) ([]groupRollout, error) {
	groups, err := getAllOf[rest.GroupSummary](ctx, client, "/v1/groups", url.Values{"with_rollouts": {"true"}}, names)
	if err != nil {
		return nil, err
	}
	client.warnOfUnknownGroups(ctx, names...)
	all := []groupRollout{}
	for i := range groups {
		g := &groups[i].value
		for _, r := range wire.Value(g.Rollouts) {
			all = append(all, groupRollout{g.Group, r})
		}
	}
	slices.SortStableFunc(all, func(a, b groupRollout) int { return b.BeganAt.Compare(a.BeganAt) })
	return all, nil
}

func rolloutTable(all []groupRollout) table {
	rows := table{{
		"GROUP", "VERSION", "REPLACES", outcome.heading("VERDICT"), instant.heading("BEGAN"), "TOOK",
		"LONGEST GAP", "CRASHES", remark.heading("NOTE"),
	}}
	for i := range all {
		r := &all[i]
		var took, crashes string
		began := cmp.Or(r.FirstDrainAt, &r.BeganAt)
		if r.EndedAt != nil {
			took = lengthText(r.EndedAt.Sub(*began).Seconds())
		}
		if r.Crashes != nil {
			crashes = strconv.Itoa(*r.Crashes)
		}
		rows = append(rows, []any{
			r.Group, textOr(r.Version, ""), strings.Join(r.From, ","), r.Verdict, timestamp(began), took,
			lengthText(r.LongestGapSeconds), crashes, rolloutNote(&r.RolloutRecord),
		})
	}
	return rows
}

// rolloutNote returns the note in a rollout's row. It omits a summary that only repeats the verdict.
func rolloutNote(r *rest.RolloutRecord) string {
	var notes []string
	if r.Verdict != string(model.VerdictComplete) {
		notes = append(notes, wire.Value(r.Summary))
	}
	if r.FailedRuns != nil {
		notes = append(notes, "failed runs: "+strconv.Itoa(*r.FailedRuns))
	}
	if a := r.Afterwards; a != nil {
		var gap string
		if a.LongestGapSeconds != nil {
			gap = lengthText(*a.LongestGapSeconds)
		}
		trouble := model.DescribeAfterwards(a.Crashes, a.FailedRuns, gap)
		notes = append(notes, strings.Join(append([]string{trouble}, a.Incidents...), ", see "))
	}
	if r.LongestOverlapSeconds != nil {
		notes = append(notes, "work ran twice for up to "+lengthText(*r.LongestOverlapSeconds))
	}
	if isTrue(r.Uncertain) {
		notes = append(notes, "the times are uncertain, because coordsvc, its store or the bus was down")
	}
	return strings.Join(notes, "; ")
}
