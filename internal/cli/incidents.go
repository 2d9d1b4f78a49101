package cli

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
)

const incidentsPath = "/v1/incidents"

func incidentsCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var since, until string
	cmd := &cobra.Command{
		Use: "incidents", Short: "List the open and recent incidents, or acknowledge one",
		SuggestFor: []string{"outages"},
		Long: `List the open incidents and then the past ones, newest first. An incident is one occasion on which
a group needed a person. With -o json, each has its findings and the messages that were sent.`,
		Example: "  coordsvc incidents orders --since 30d",
	}
	cmd.Flags().StringVar(&since, "since", "7d", "only incidents of the last 2h, or since a time in RFC 3339")
	cmd.Flags().StringVar(&until, "until", "", "only incidents that began over 2h ago, or before a time in RFC 3339")
	cmd.AddCommand(acknowledgeCommand(s))
	return client.listByGroup(cmd, func(ctx context.Context, groups []string) error {
		if until != "" && !cmd.Flags().Changed("since") {
			since = ""
		}
		from, err := timeFlag("--since", since)
		if err != nil {
			return err
		}
		to, err := timeFlag("--until", until)
		if err != nil {
			return err
		}
		query := withoutEmpty(url.Values{"since": {from}, "until": {to}})
		all, err := getAllOf[rest.Incident](ctx, client, incidentsPath, query, groups)
		if err != nil {
			return err
		}
		if len(all) == 0 {
			client.warnOfUnknownGroups(ctx, groups...)
		}
		slices.SortStableFunc(all, func(a, b decoded[rest.Incident]) int {
			return compareIncidents(&a.value, &b.value)
		})
		client.printf("%s", incidentTable(valuesOf(all)))
		return client.printJSON(map[string]any{"items": all})
	})
}

// printIncidentsOf prints the newest incidents of a subscription, if it has any and the service knows incidents.
func printIncidentsOf(ctx context.Context, client *clientFlags, group, sub string) error {
	query := url.Values{"group": {group}, "subscription": {sub}, "limit": {"10"}}
	list, err := get[rest.IncidentList](ctx, client, incidentsPath+"?"+query.Encode())
	if err == nil && len(list.Items) > 0 {
		client.printf("\n%s", incidentTable(list.Items))
	}
	if isProblem(err, "not-found") {
		return nil
	}
	return err
}

// compareIncidents sorts the lists of several groups as the service sorts each.
func compareIncidents(a, b *rest.Incident) int {
	switch {
	case a.EndedAt == nil && b.EndedAt != nil:
		return -1
	case a.EndedAt != nil && b.EndedAt == nil:
		return 1
	}
	return b.OpenedAt.Compare(a.OpenedAt)
}

func incidentTable(all []rest.Incident) table {
	rows := table{{"ID", "GROUP", "STATE", instant.heading("BEGAN"), "LASTED", "ON IT", remark.heading("SUMMARY")}}
	for i := range all {
		r := &all[i]
		summary, onIt := r.Summary, ""
		if r.Cause != nil {
			summary = strings.TrimSuffix(summary, ".") + ": " + *r.Cause
		}
		if r.Acknowledgement != nil {
			onIt = textOr(r.Acknowledgement.By, "someone")
		}
		rows = append(rows, []any{
			r.ID, textOr(r.Group, ""), r.State, timestamp(&r.StoppedAt), lengthText(r.DurationSeconds), onIt, summary,
		})
	}
	return rows
}

func acknowledgeCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var note string
	cmd := &cobra.Command{
		Use: "ack ID|GROUP", Short: "Say that you are working on an incident", Aliases: []string{"acknowledge"},
		Long: `Tell the chats that you are working on an incident, acknowledge its alert at PagerDuty, and stop its
reminders. The incident stays open. A group's name stands for its only open incident.`,
		Example: "  coordsvc incidents ack orders --note 'restarting the broker'",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := findOpenIncident(cmd.Context(), client, strings.TrimSpace(args[0]))
			if err != nil {
				return err
			}
			r, err := callFor[decoded[rest.Incident]](cmd.Context(), client, request{
				method: http.MethodPost, path: itemPath(incidentsPath, id) + "/ack",
				body: rest.AcknowledgeRequest{Note: nonBlank(note)}, checkWith: "incidents",
			})
			if err != nil {
				return err
			}
			client.printf("%s", incidentTable([]rest.Incident{r.value}))
			return client.printJSON(r)
		},
	}
	cmd.Flags().StringVar(&note, "note", "", "what you are doing, for the chat and the incident's page")
	client.registerWithOutput(cmd)
	return cmd
}

// findOpenIncident returns the id that an argument stands for.
func findOpenIncident(ctx context.Context, client *clientFlags, idOrGroup string) (string, error) {
	if strings.HasPrefix(idOrGroup, "inc_") {
		return idOrGroup, nil
	}
	if idOrGroup == "" {
		return "", usageError("give the id of an incident, or its group")
	}
	open, err := getAll[rest.Incident](ctx, client, incidentsPath, url.Values{"group": {idOrGroup}, "open": {"true"}})
	switch {
	case err != nil:
		return "", err
	case len(open) == 0:
		client.warnOfUnknownGroups(ctx, idOrGroup)
		return "", fmt.Errorf("the group %q has no open incident", idOrGroup)
	case len(open) > 1:
		return "", fmt.Errorf("the group %q has %d open incidents; `coordsvc incidents %s` lists their ids",
			idOrGroup, len(open), spelling.ShellWord(idOrGroup))
	}
	return open[0].value.ID, nil
}

// reliabilityDays converts the value of --since into days.
func reliabilityDays(since string) (int, error) {
	text, err := timeFlag("--since", since)
	if err != nil {
		return 0, err
	}
	from, _ := time.Parse(time.RFC3339, text) // timeFlag has checked it
	days := int(math.Ceil(time.Since(from).Truncate(time.Minute).Hours() / 24))
	if days < 1 || days > incidents.DaysKept {
		return 0, usageError("--since: the totals cover the last 1 to %d days, as in --since 30d", incidents.DaysKept)
	}
	return days, nil
}

func printReliability(ctx context.Context, client *clientFlags, groups []string, since string) error {
	days, err := reliabilityDays(since)
	if err != nil {
		return err
	}
	all, err := getAllOf[rest.GroupSummary](ctx, client, "/v1/groups",
		url.Values{"reliability_days": {strconv.Itoa(days)}}, groups)
	if err != nil {
		return err
	}
	client.warnOfUnknownGroups(ctx, groups...)
	rows := table{{"GROUP", "SINCE", "INCIDENTS", "MEDIAN DURATION", "WITHOUT AN OUTAGE"}}
	for i := range all {
		g := &all[i].value
		r := wire.Value(g.Reliability)
		var median, share string
		if seconds := r.MedianDurationSeconds; seconds != nil {
			median = lengthText(*seconds)
		}
		if r.ShareWithoutOutage != nil {
			share = spelling.Percent(*r.ShareWithoutOutage)
		}
		rows = append(rows, []any{g.Group, timestamp(&r.Since), r.Incidents, median, share})
	}
	client.printf("%s", rows)
	return client.printJSON(map[string]any{"items": all})
}
