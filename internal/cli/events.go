package cli

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

func eventsCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var id, subscription, since string
	var types []string
	follow := false
	limit := 20
	cmd := &cobra.Command{
		Use: "events", Short: "Print the newest events, and follow further ones",
		Long:    `Print recent events, oldest first. With -f, keep printing new events, even across a failover.`,
		Example: "  coordsvc events -f orders --type 'subscription.*,run.failed'",
	}
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "print further events as they happen")
	cmd.Flags().StringVar(&id, "instance-id", "", "only events about this worker")
	cmd.Flags().StringVar(&subscription, "subscription", "", "only events that name this subscription")
	parse.ListVar(cmd.Flags(), &types, "type", "only these types or families, such as 'subscription.*'")
	cmd.Flags().StringVar(&since, "since", "", "only events of the last 2h, or since a time in RFC 3339")
	cmd.Flags().IntVar(&limit, "limit", limit, "how many past events to print; with --since, the default is all")
	return client.listByGroup(cmd, func(ctx context.Context, groups []string) error {
		from, err := timeFlag("--since", since)
		if err != nil {
			return err
		}
		if from != "" && !cmd.Flags().Changed("limit") {
			limit = maxEvents
		}
		s.warnOfUnknownTypes(types)
		client.warnOfUnknownGroups(ctx, groups...)
		filter := filterEvents(groups, url.Values{
			"instance_id": {id}, "subscription": {subscription}, "type": types, "since": {from},
		})
		head, err := printNewestEvents(ctx, client, filter, limit)
		if err != nil || !follow {
			return err
		}
		return (&follower{client: client, filter: filter, position: head}).run(ctx)
	})
}

const maxEvents = 1_000_000

// eventFilter chooses events. The service filters by at most one group, so the command does that for several.
type eventFilter struct {
	query  url.Values
	groups []string
}

func filterEvents(groups []string, query url.Values) eventFilter {
	if len(groups) == 1 {
		query["group"] = groups
		groups = nil
	}
	return eventFilter{withoutEmpty(query), groups}
}

func (f eventFilter) drops(e decoded[model.Event]) bool {
	return f.groups != nil && !slices.Contains(f.groups, e.value.Data.Group)
}

func (s *streams) warnOfUnknownTypes(patterns []string) {
	var known []string
	for _, t := range model.EventTypes() {
		family, _, _ := strings.Cut(string(t), ".")
		known = append(known, string(t), family+".*")
	}
	for _, pattern := range patterns {
		if pattern != "" && pattern != "*" && !slices.Contains(known, pattern) {
			s.warnf("--type: no event has the type %q%s", pattern, spelling.DidYouMean(pattern, known))
		}
	}
}

// timeFlag reads a flag that is an age or a time, and returns the time in the form of RFC 3339, or "".
func timeFlag(flag, text string) (string, error) {
	text = strings.TrimSpace(text)
	if ago, err := parse.Length(text); err == nil {
		return time.Now().Add(-ago).UTC().Format(time.RFC3339), nil
	}
	if _, err := time.Parse(time.RFC3339, text); err != nil && text != "" {
		return "", usageError("%s: %q is neither a duration such as 2h, nor a time such as 2026-07-27T22:00:00Z",
			flag, text)
	}
	return text, nil
}

// printNewestEvents prints the most recent events, and returns the position from which to follow new ones.
func printNewestEvents(ctx context.Context, client *clientFlags, filter eventFilter, limit int) (head string, _ error) {
	var events []decoded[model.Event]
	query := maps.Clone(filter.query)
	for more := true; more; {
		query.Set("limit", strconv.Itoa(min(max(limit-len(events), 1), 1000)))
		if filter.groups != nil {
			query.Set("limit", "1000")
		}
		got, err := get[page[model.Event]](ctx, client, "/v1/events?"+query.Encode())
		if err != nil {
			return "", err
		}
		head = cmp.Or(head, got.Head)
		events = append(events, slices.DeleteFunc(got.Items, filter.drops)...)
		query.Set("cursor", textOr(got.NextCursor, ""))
		more = got.NextCursor != nil && len(events) < limit
	}
	events = events[:min(len(events), max(limit, 0))]
	for i := range slices.Backward(events) {
		printEvent(client, &events[i])
	}
	return head, nil
}

func printEvent(client *clientFlags, e *decoded[model.Event]) {
	if client.output.json && !client.quiet {
		client.streams.printf("%s\n", e.text)
	}
	d := &e.value.Data
	words := []string{timestamp(&e.value.Timestamp), string(e.value.Type)}
	for _, part := range [][2]string{
		{"group", d.Group},
		{"worker", d.InstanceID},
		{"subscriptions", firstNames(d.SubscriptionNames())},
		{"version", d.Version},
		{"verdict", string(d.Verdict)},
		{"cause", d.Cause.Word(d.Intent)},
		{"reason", d.Reason},
		{"end", cmp.Or(string(d.WorkerEnd), string(d.End))},
		{"detail", d.Detail},
		{"resolution", string(d.Resolution)},
		{"leader", d.Identity},
		{"by", d.By},
	} {
		if value := part[1]; strings.Contains(value, " ") {
			words = append(words, part[0]+"="+strconv.Quote(value))
		} else if value != "" {
			words = append(words, part[0]+"="+printable(value))
		}
	}
	client.printf("%s\n", strings.Join(words, " "))
}

func firstNames(names []string) string {
	const shown = 5
	first := strings.Join(ranges.First(names, shown), ",")
	if len(names) > shown {
		return fmt.Sprintf("%s,+%d", first, len(names)-shown)
	}
	return first
}

// streamIdleTimeout is how long a stream may send nothing. The service sends a comment every 15 s.
const streamIdleTimeout = 40 * time.Second

// follower prints a stream of events, and resumes it after each break.
type follower struct {
	client   *clientFlags
	filter   eventFilter
	position string
	// away is true once the follower has warned that the service does not respond.
	away bool
}

func (f *follower) run(ctx context.Context) error {
	c, err := f.client.connect()
	if err != nil {
		return err
	}
	defer c.close()
	for {
		err := f.stream(ctx, c)
		switch {
		case ctx.Err() != nil: // an interrupt is how the command ends
			return nil
		case err != nil && !isOutage(err):
			return err
		case err != nil && !f.away:
			f.client.streams.warnf("%v; trying again", err)
			f.away = true
		}
		select {
		case <-ctx.Done():
		case <-time.After(pollEvery):
		}
	}
}

// stream reads one stream to its end. It returns an error only if no stream began.
func (f *follower) stream(ctx context.Context, c *connection) error {
	f.filter.query.Set("last_event_id", f.position)
	r := request{
		method: http.MethodGet, path: "/v1/events?" + f.filter.query.Encode(), accept: "text/event-stream",
		idleTimeout: streamIdleTimeout,
	}
	return c.retry(ctx, r, func(body io.Reader) error {
		f.away = false
		fields := map[string]string{}
		for lines := bufio.NewReader(body); ; {
			line, err := lines.ReadString('\n')
			if errors.Is(err, errSilent) {
				f.client.current++ // this replica hangs
			}
			if err != nil {
				return nil //nolint:nilerr // the next stream begins at the new position
			}
			if name, value, is := strings.Cut(strings.TrimRight(line, "\r\n"), ":"); is {
				fields[name] = strings.TrimPrefix(value, " ")
			} else {
				f.receive(fields)
				clear(fields)
			}
		}
	})
}

func (f *follower) receive(fields map[string]string) {
	f.position = cmp.Or(fields["id"], f.position)
	var e decoded[model.Event]
	if fields["event"] == "gap" {
		f.client.streams.warnf("events are missing here, because the journal no longer has them")
	} else if json.Unmarshal([]byte(fields["data"]), &e) == nil && !f.filter.drops(e) {
		printEvent(f.client, &e)
	}
}
