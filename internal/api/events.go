package api

import (
	"encoding/json"
	"net/http"
	"reflect"
	"regexp"
	"strings"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

// events handles GET /v1/events. It sends a stream if the client accepts only that, and otherwise a page of JSON.
func (a *API) events(w http.ResponseWriter, r *http.Request, params apigen.ListEventsParams) error {
	if err := a.checkParameters(opEvents, reflect.ValueOf(params)); err != nil {
		return err
	}
	source := a.readerOf(r.Context())
	filter := query.EventQuery{
		Types: wire.Value(params.Type), Group: wire.Value(params.Group), InstanceID: wire.Value(params.InstanceID),
		Subscription: wire.Value(params.Subscription),
	}
	if wantsStream(r.Header.Values("Accept")) {
		after, err := resumePosition(params)
		if err != nil {
			return err
		}
		return a.stream(w, r, source.StreamFilter(filter), after)
	}
	var wrong wire.Fields
	filter.Since = wrong.Time("/since", restorePlusSign(params.Since))
	if err := wrong.Err(); err != nil {
		return err
	}
	filter.Page = page(params.Limit, params.Cursor)
	filter.OldestFirst = wire.Value(params.Order) == apigen.Oldest
	return a.writeEventPage(w, source, filter)
}

// restorePlusSign repairs a time whose "+01:00" has become " 01:00", because the caller did not escape the query.
func restorePlusSign(text *string) *string {
	return optional(text, func(t string) string { return unescapedPlus.ReplaceAllString(t, "+$1") })
}

var unescapedPlus = regexp.MustCompile(` (\d\d:\d\d)$`)

func (a *API) writeEventPage(w http.ResponseWriter, source query.Source, filter query.EventQuery) error {
	// Read the journal's head before the page. An event that arrives in between is then delivered twice, on the page
	// and in the stream, instead of being lost.
	head := a.reader.Head()
	list, err := source.Events(filter)
	if err != nil {
		return err
	}
	return a.sendJSON(w, http.StatusOK, apigen.EventList{
		Items: mapSlice(list.Items, eventBody), NextCursor: orNull(list.NextCursor), Total: list.Total,
		Head: head.String(),
	})
}

// eventBody returns an event's JSON exactly as it was committed.
func eventBody(e query.JournalEntry) json.RawMessage { return e.Raw }

// wantsStream reports whether an Accept header prefers an event stream to JSON.
func wantsStream(accept []string) bool {
	for part := range strings.SplitSeq(strings.Join(accept, ","), ",") {
		kind, params, _ := strings.Cut(part, ";")
		switch strings.ToLower(strings.TrimSpace(kind)) {
		case "text/event-stream":
			return strings.ReplaceAll(params, " ", "") != "q=0"
		case "application/json":
			return false
		}
	}
	return false
}

// resumePosition returns the position from which a client resumes its stream, or nil for a new stream.
func resumePosition(params apigen.ListEventsParams) (*query.Position, error) {
	if id := wire.Value(params.LastEventIDHeader); id != "" {
		return parsePosition("/Last-Event-ID", id)
	}
	if id := wire.Value(params.LastEventID); id != "" {
		return parsePosition("/last_event_id", id)
	}
	return nil, nil
}

func parsePosition(pointer, text string) (*query.Position, error) {
	p, err := query.ParsePosition(text)
	if err != nil {
		return nil, model.Invalid(pointer, "is not a position of this service's stream (<revision>-<position>)")
	}
	return &p, nil
}
