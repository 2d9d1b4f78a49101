package api

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/wire"
)

// shown is a time as answers have it: UTC, to the microsecond.
func shown(t time.Time) time.Time { return t.UTC().Truncate(time.Microsecond) }

// orNull is null for the zero time.
func orNull(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = shown(t)
	return &t
}

// textOrNull is null for the empty string.
func textOrNull[T ~string](s T) *T {
	if s == "" {
		return nil
	}
	return &s
}

// seconds is null for nil.
func seconds(d *time.Duration) *float64 {
	if d == nil {
		return nil
	}
	s := d.Seconds()
	return &s
}

// duration turns seconds into a Duration; what does not fit becomes the nearest that does, for validation to judge.
func duration(s float64) time.Duration {
	ns := s * float64(time.Second)
	switch {
	case ns >= math.MaxInt64:
		return math.MaxInt64
	case ns <= math.MinInt64:
		return math.MinInt64
	}
	return time.Duration(math.Round(ns))
}

// each maps a slice; never nil, so that an empty list is [] in JSON.
func each[From, To any](from []From, convert func(From) To) []To {
	to := make([]To, len(from))
	for i := range from {
		to[i] = convert(from[i])
	}
	return to
}

// orEmpty makes nil an empty slice.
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

// object is raw JSON that must be an object; nil is an empty one.
func object(raw []byte) json.RawMessage {
	if len(raw) == 0 {
		return json.RawMessage("{}")
	}
	return raw
}

// peerKey is the peer that a path names.
func peerKey(id string, group *string) (model.PeerKey, error) {
	var wrong wire.Fields
	key := model.PeerKey{Group: wrong.Group(group), InstanceID: id}
	return key, wrong.Err()
}

// page is what a list was asked for. The service treats 0 as the default, which an explicit 0 is not.
func page(limit *int, cursor *string) (model.Page, error) {
	if limit != nil && *limit == 0 {
		return model.Page{}, invalid("/limit", "is 0; it must be from 1 to 1000")
	}
	return model.Page{Limit: wire.Value(limit), Cursor: wire.Value(cursor)}, nil
}

// known refuses values of an enumerated filter that are not among all: they would find nothing, and nobody sees why.
func known[To, From ~string](pointer string, values *[]From, all ...From) ([]To, error) {
	out := make([]To, 0, len(wire.Value(values)))
	for _, v := range wire.Value(values) {
		if !slices.Contains(all, v) {
			return nil, invalid(pointer, fmt.Sprintf("%q is none of %s", string(v), join(all)))
		}
		out = append(out, To(v))
	}
	return out, nil
}

func join[S ~string](all []S) string {
	var names []string
	for _, one := range all {
		names = append(names, string(one))
	}
	return strings.Join(names, ", ")
}

// knownOne is known for a filter that takes one value.
func knownOne[To, From ~string](pointer string, v *From, all ...From) (To, error) {
	if v == nil {
		return "", nil
	}
	out, err := known[To](pointer, &[]From{*v}, all...)
	if err != nil {
		return "", err
	}
	return out[0], nil
}

// location is where a record that was made can be read.
func (a *API) location(collection, id string) string {
	return a.opts.BasePath + collection + "/" + url.PathEscape(id)
}

// sendJSON writes a body that is not the strict server's.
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
