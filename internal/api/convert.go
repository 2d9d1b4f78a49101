package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// responseTime converts a time for a response: to UTC, and truncated to microseconds.
func responseTime(t time.Time) time.Time { return t.UTC().Truncate(time.Microsecond) }

func timeOrNull(t time.Time) *time.Time { return orNull(responseTime(t)) }

// orNull returns nil for the zero value, so that it is encoded as null.
func orNull[T comparable](v T) *T {
	if v == *new(T) {
		return nil
	}
	return new(v) // &v would also allocate for the zero value
}

// optional applies convert to a pointer's value. It returns nil for nil.
func optional[From, To any](from *From, convert func(From) To) *To {
	if from == nil {
		return nil
	}
	return new(convert(*from))
}

func seconds(d *time.Duration) *float64 { return optional(d, time.Duration.Seconds) }

// mapSlice converts each element of a slice. It never returns nil, so that an empty list is encoded as [].
func mapSlice[From, To any](from []From, convert func(From) To) []To {
	to := make([]To, len(from))
	for i := range from {
		to[i] = convert(from[i])
	}
	return to
}

// orEmpty returns an empty slice for nil.
func orEmpty[T any](s []T) []T {
	if s == nil {
		return []T{}
	}
	return s
}

func orEmptyMap(m map[string]string) map[string]string {
	if m == nil {
		return map[string]string{}
	}
	return m
}

// object returns raw JSON for a field that must be an object, and {} for nil.
func object(raw []byte) json.RawMessage {
	if len(raw) == 0 {
		return json.RawMessage("{}")
	}
	return raw
}

// peerKey returns the key of the peer that a request's path and query name.
func peerKey(id string, group *string) (model.PeerKey, error) {
	var wrong wire.Fields
	key := model.PeerKey{Group: wrong.Group(group), InstanceID: id}
	return key, wrong.Err()
}

func page(limit *int, cursor *string) model.Page {
	return model.Page{Limit: wire.Value(limit), Cursor: wire.Value(cursor)}
}

func enums[To, From ~string](values *[]From) []To {
	return mapSlice(wire.Value(values), func(v From) To { return To(v) })
}

// location returns the Location header for a new record.
func (a *API) location(collection, id string) string {
	return a.opts.BasePath + collection + "/" + url.PathEscape(id)
}

// sendJSON writes a JSON response for a handler that bypasses the generated server.
func (a *API) sendJSON(w http.ResponseWriter, status int, body any) error {
	raw, err := json.Marshal(body)
	if err != nil {
		return fmt.Errorf("encode the answer: %w", err)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	if _, err := w.Write(raw); err != nil {
		return fmt.Errorf("write the answer: %w", err)
	}
	return nil
}
