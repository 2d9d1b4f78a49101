package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/client/rest"
)

// decoded is a response together with its JSON. -o json prints that JSON, so that the fields of a newer service are
// kept.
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

// callFor sends a request, and decodes the response.
func callFor[T any](ctx context.Context, client *clientFlags, r request) (response T, err error) {
	text, err := client.send(ctx, r)
	if err == nil && json.Unmarshal(text, &response) != nil {
		err = fmt.Errorf("the answer is not coordsvc's: %.40q. --server must be the service's URL, without a page", text)
	}
	return response, err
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
	// UnlistedRefusals is set only for peers. Each page repeats it.
	UnlistedRefusals []rest.RefusedMessage `json:"unlisted_refusals"`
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
			client.streams.warnOfUnlisted(got.UnlistedRefusals)
			return all, nil
		}
		query.Set("cursor", *got.NextCursor)
	}
}

// getAllOf reads a list for each group, because a team's token may ask for only one at a time. Without groups, it reads
// the whole list.
func getAllOf[T any](
	ctx context.Context, client *clientFlags, path string, query url.Values, groups []string,
) ([]decoded[T], error) {
	if len(groups) == 0 {
		return getAll[T](ctx, client, path, query)
	}
	all := []decoded[T]{}
	for _, group := range slices.Compact(slices.Sorted(slices.Values(groups))) {
		ofGroup := maps.Clone(query)
		ofGroup.Set("group", group)
		items, err := getAll[T](ctx, client, path, ofGroup)
		if err != nil {
			return nil, err
		}
		all = append(all, items...)
	}
	return all, nil
}

// deleteCommand deletes an item of a collection by its id.
func deleteCommand(s *streams, use, short, collection string) *cobra.Command {
	client := &clientFlags{streams: s}
	var group []string
	cmd := &cobra.Command{
		Use: use, Short: short, Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := itemPath(collection, args[0])
			if err := checkGroupsOf(cmd.Context(), client, path, client.groupsIn(cmd.Context(), group)); err != nil {
				return err
			}
			_, err := client.call(cmd.Context(), http.MethodDelete, path, nil)
			return err
		},
	}
	cmd.Flags().StringArrayVar(&group, "group", nil, "refuse if it affects any other group")
	client.register(cmd)
	return cmd
}

func itemPath(collection, id string) string {
	return collection + "/" + url.PathEscape(strings.TrimSpace(id))
}

// checkGroupsOf refuses a silence or a webhook that applies to more than the allowed groups, unless those are nil.
func checkGroupsOf(ctx context.Context, client *clientFlags, path string, allowed []string) error {
	if allowed == nil {
		return nil
	}
	item, err := get[struct {
		Group  string   `json:"group"`
		Groups []string `json:"groups"`
	}](ctx, client, path)
	if err != nil {
		return err
	}
	if item.Group != "" {
		item.Groups = []string{item.Group}
	}
	other := func(group string) bool { return !slices.Contains(allowed, group) }
	if len(item.Groups) == 0 || slices.ContainsFunc(item.Groups, other) {
		return usageError("nothing was changed, because its groups are %s; leave out --group to go on",
			printable(orAll(item.Groups)))
	}
	return nil
}

// forEach calls do for the numbers below n, over a few connections that stay open. It stops at the first error.
func forEach(ctx context.Context, client *clientFlags, n int, do func(client *clientFlags, i int) error) error {
	const connections = 8
	var next atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for range min(n, connections) {
		group.Go(func() (err error) {
			own := *client
			own.warned = slices.Clone(client.warned)
			if own.kept, err = own.connect(); err != nil {
				return err
			}
			defer own.kept.close()
			for i := int(next.Add(1)) - 1; i < n && err == nil; i = int(next.Add(1)) - 1 {
				if err = ctx.Err(); err == nil {
					err = do(&own, i)
				}
			}
			return err
		})
	}
	return group.Wait() //nolint:wrapcheck // do has described it
}
