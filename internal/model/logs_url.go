package model

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// LoggedRun has the values for the placeholders of a workload's LogsURL.
type LoggedRun struct {
	Group, Subscription, InstanceID, Version string
	From, To                                 time.Time
}

// placeholders returns pairs of a placeholder and its value. A value is safe in a path and in a query.
func (r *LoggedRun) placeholders() []string {
	escaped := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	return []string{
		"{group}", escaped(r.Group),
		"{subscription}", escaped(r.Subscription),
		"{instance_id}", escaped(r.InstanceID),
		"{version}", escaped(r.Version),
		"{from}", r.From.UTC().Format(time.RFC3339),
		"{to}", r.To.UTC().Format(time.RFC3339),
		"{from_ms}", strconv.FormatInt(r.From.UnixMilli(), 10),
		"{to_ms}", strconv.FormatInt(r.To.UnixMilli(), 10),
	}
}

// LogsOf returns the address of a run's logs, or "" if the workload has no LogsURL.
func (w *Workload) LogsOf(run *LoggedRun) string {
	if w.LogsURL == "" {
		return ""
	}
	return strings.NewReplacer(run.placeholders()...).Replace(w.LogsURL)
}

const maxLogsURLBytes = 2048

// placeholder matches a placeholder such as {group}. It does not match the JSON and label selectors that the URLs of
// log viewers often contain.
var placeholder = regexp.MustCompile(`\{\s*\w+\s*\}`)

func logsURLProblem(template string) string {
	if template == "" {
		return ""
	}
	var known []string
	for pair := range slices.Chunk(new(LoggedRun).placeholders(), 2) {
		known = append(known, pair[0])
	}
	for _, found := range placeholder.FindAllString(template, -1) {
		if !slices.Contains(known, found) {
			return fmt.Sprintf("has the unknown placeholder %.40s; use %s", found, strings.Join(known, ", "))
		}
	}
	switch u, err := url.Parse(template); {
	case len(template) > maxLogsURLBytes:
		return fmt.Sprintf("has %d bytes; it may have %d", len(template), maxLogsURLBytes)
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		return "must be a URL that begins with http:// or https://, without a placeholder in its host"
	case u.User != nil:
		return "has a user or password, which every viewer could read"
	}
	return ""
}
