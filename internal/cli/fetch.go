package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
)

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
