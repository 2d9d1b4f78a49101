package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

func statusCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	check := false
	cmd := &cobra.Command{
		Use: "status", Short: "Show the health of the service and of each group",
		Long: `Show the health of the service and of each group. A group is fine, changing, degraded (it has an
open alarm) or down (it is degraded, and nothing runs).`,
		Example: "  coordsvc status orders --check",
	}
	cmd.Flags().BoolVar(&check, "check", false,
		"exit with 7 unless each group is fine or changing, and coordsvc can store changes, notice crashes and reach people")
	return client.listByGroup(cmd, func(ctx context.Context, groups []string) (err error) {
		var sum *rest.Summary
		if groups == nil {
			sum, err = printStatus(ctx, client)
		} else {
			sum, err = printGroups(ctx, client, groups)
		}
		if err != nil || !check {
			return err
		}
		if groups != nil {
			service, err := get[rest.Summary](ctx, client, "/v1/summary")
			if err != nil {
				return err
			}
			service.Groups = sum.Groups
			sum = &service
		}
		return checkStatus(sum, groups)
	})
}

// nounOfPart returns a singular for a part of the service.
func nounOfPart(name string) string {
	return cmp.Or(map[string]string{"tokens": "token file", "keys": "key file"}[name], name)
}

// checkStatus returns an error if the service or a wanted group needs attention. A wanted group that does not exist is
// an error too, because it may have lost all its workers.
func checkStatus(sum *rest.Summary, wanted []string) error {
	var findings []string
	for _, part := range sum.Parts {
		if !part.Ready {
			findings = append(findings, "the "+nounOfPart(part.Name)+" is unavailable")
		}
		if isTrue(part.LosesData) {
			findings = append(findings, "the "+part.Name+" would lose data in a restart")
		}
		if part.Filling != nil {
			findings = append(findings, "the "+part.Name+" is filling up")
		}
	}
	for _, alarm := range wire.Value(sum.Alarms) {
		if spec := model.EventType(alarm.Type).Spec().Alarm; spec != nil && spec.FailsCheck != "" {
			findings = append(findings, spec.FailsCheck)
		}
	}
	if isTrue(sum.ReachesNobody) {
		findings = append(findings, "alarms reach nobody")
	}
	for i := range sum.Groups {
		g := &sum.Groups[i]
		wanted = slices.DeleteFunc(wanted, func(name string) bool { return name == g.Group })
		if state := wire.Value(g.Health).State; state != "fine" && state != "changing" {
			findings = append(findings, printable(g.Group)+" is "+state)
		}
	}
	for _, name := range wanted {
		findings = append(findings, printable(name)+" does not exist")
	}
	if findings == nil {
		return nil
	}
	return &exitError{exitUnhealthy, errors.New(strings.Join(model.RemoveDuplicates(findings), ", "))}
}

func printStatus(ctx context.Context, client *clientFlags) (*rest.Summary, error) {
	response, err := get[decoded[rest.Summary]](ctx, client, "/v1/summary")
	if err != nil {
		return nil, err
	}
	sum := &response.value
	client.printf("leader: %s, epoch %d\n", printable(textOr(sum.Leader.Identity, "none")), sum.Leader.Epoch)
	for _, part := range sum.Parts {
		readiness := "ready"
		if !part.Ready {
			readiness = "unavailable: " + printableReason(textOr(part.Reason, "no reason given"))
		}
		client.printf("%s (%s): %s\n", part.Name, part.Kind, readiness)
	}
	client.printf("\n%s", groupTable(sum.Groups))
	for _, part := range sum.Parts { // on standard error, because scripts read the lines above
		for _, text := range []*string{part.Overload, part.Filling, part.Caution} {
			if text != nil {
				client.streams.warnf("%s (%s): %s", part.Name, part.Kind, printableReason(*text))
			}
		}
	}
	warnOfService(client.streams, sum)
	return sum, client.printJSON(response)
}

// warnOfService prints the problems of coordsvc itself that are not shown with one of its dependencies.
func warnOfService(s *streams, sum *rest.Summary) {
	for _, alarm := range wire.Value(sum.Alarms) {
		if spec := model.EventType(alarm.Type).Spec().Alarm; spec != nil && spec.Banner.Title != "" {
			s.warnf("%s", printableReason(alarm.Reason))
		}
	}
	if n := wire.Value(sum.FailingWebhooks); n == 1 {
		s.warnf("1 webhook is failing; see `coordsvc webhook list`")
	} else if n > 1 {
		s.warnf("%d webhooks are failing; see `coordsvc webhook list`", n)
	}
}

// printGroups prints the status of the named groups.
func printGroups(ctx context.Context, client *clientFlags, names []string) (*rest.Summary, error) {
	all, err := fetchGroups(ctx, client, names)
	if err != nil {
		return nil, err
	}
	groups := valuesOf(all)
	client.printf("%s", groupTable(groups))
	return &rest.Summary{Groups: groups}, client.printJSON(map[string]any{"groups": all})
}

func groupTable(all []rest.GroupSummary) table {
	groups := table{{
		"GROUP", "HEALTHY", "DRAINING", "STALE", "RUNNING", "CAN LOSE",
		state.heading("HEALTH"), remark.heading("REASON"),
	}}
	for i := range all {
		g := &all[i]
		h := wire.Value(g.Health)
		running, canLose := "", ""
		if h.Tally != nil && h.Total > 0 {
			running = fmt.Sprintf("%d of %d", runningCount(&h), h.Total)
		}
		if g.CanLose != nil {
			canLose = strconv.Itoa(*g.CanLose)
		}
		groups = append(groups,
			[]any{g.Group, g.Peers.Healthy, g.Peers.Draining, g.Peers.Stale, running, canLose, h.State, h.Reason})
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
