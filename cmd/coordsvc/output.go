package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
)

// outputFormat is the value of -o.
type outputFormat struct{ json bool }

// String implements pflag.Value.
func (o *outputFormat) String() string {
	if o.json {
		return "json"
	}
	return "text"
}

// Type implements pflag.Value.
func (o *outputFormat) Type() string { return "format" }

// Set implements pflag.Value.
func (o *outputFormat) Set(text string) error {
	text = strings.ToLower(strings.TrimSpace(text))
	if text != "json" && text != "text" {
		return errors.New("give text or json")
	}
	o.json = text == "json"
	return nil
}

func (o *outputFormat) register(cmd *cobra.Command) {
	cmd.Flags().VarP(o, "output", "o", "text or json")
}

// registerReading registers the flags of a command that prints text or JSON.
func (f *clientFlags) registerReading(cmd *cobra.Command) {
	f.register(cmd)
	f.output.register(cmd)
}

// printf prints text for people, unless --quiet or -o json is set.
func (f *clientFlags) printf(format string, args ...any) {
	if !f.quiet && !f.output.json {
		f.streams.printf(format, args...)
	}
}

// printJSON prints a value if -o json is set.
func (f *clientFlags) printJSON(value any) error {
	if !f.output.json || f.quiet {
		return nil
	}
	return f.streams.printJSON(value)
}

func (s *streams) printJSON(value any) error {
	out := json.NewEncoder(s.out)
	out.SetIndent("", "  ")
	out.SetEscapeHTML(false)
	return out.Encode(value)
}

// decoded is an answer with its text. -o json prints the text, so that the fields of a newer service are kept.
type decoded[T any] struct {
	value T
	text  json.RawMessage
}

// UnmarshalJSON implements json.Unmarshaler.
func (d *decoded[T]) UnmarshalJSON(text []byte) error {
	d.text = append(json.RawMessage(nil), text...)
	return json.Unmarshal(text, &d.value)
}

// MarshalJSON implements json.Marshaler.
func (d decoded[T]) MarshalJSON() ([]byte, error) { return d.text, nil }

// callFor sends a request, and decodes the answer.
func callFor[T any](ctx context.Context, client *clientFlags, r request) (answer T, err error) {
	text, err := client.send(ctx, r)
	if err == nil && json.Unmarshal(text, &answer) != nil {
		err = fmt.Errorf("the answer is not coordsvc's: %.40q. --server must be the service's URL, without a page", text)
	}
	return answer, err
}

func get[T any](ctx context.Context, client *clientFlags, path string) (T, error) {
	return callFor[T](ctx, client, request{method: http.MethodGet, path: path})
}

// page is one page of any list.
type page[T any] struct {
	Items      []decoded[T] `json:"items"`
	NextCursor *string      `json:"next_cursor"`
	// Head is set only for events.
	Head string `json:"head"`
}

// getAll reads all pages of a list.
func getAll[T any](ctx context.Context, client *clientFlags, path string, query url.Values) ([]decoded[T], error) {
	all := []decoded[T]{}
	query.Set("limit", "1000")
	for {
		got, err := get[page[T]](ctx, client, path+"?"+query.Encode())
		if err != nil {
			return nil, err
		}
		all = append(all, got.Items...)
		if got.NextCursor == nil {
			return all, nil
		}
		query.Set("cursor", *got.NextCursor)
	}
}

// table is text in aligned columns. Its first row is the heading.
type table [][]any

// String prints "-" for an empty cell.
func (t table) String() string {
	var text strings.Builder
	columns := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, row := range t {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = orDefault(printable(fmt.Sprint(cell)), "-")
		}
		_, _ = fmt.Fprintln(columns, strings.Join(cells, "\t")) // a builder takes everything
	}
	_ = columns.Flush()
	return text.String()
}

// printable quotes a user's text if a terminal could take a part of it for a command.
func printable(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}

func textOr(text *string, otherwise string) string {
	if text == nil {
		return otherwise
	}
	return *text
}

// warnf tells of something that does not stop the command.
func (s *streams) warnf(format string, args ...any) {
	_, _ = fmt.Fprintf(s.err, "coordsvc: "+format+"\n", args...) // a reader that went away is its own fault
}

// watched reports whether a person may be reading the standard error.
func (s *streams) watched() bool {
	file, isFile := s.err.(*os.File)
	if !isFile {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}
