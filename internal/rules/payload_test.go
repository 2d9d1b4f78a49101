package rules

import (
	"encoding/json"
	"errors"
	"os"
	"sync"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// eventSchema is what docs/events.md says of each type's keys.
type eventSchema struct {
	Types map[model.EventType]struct {
		Required   []string       `json:"required"`
		Properties map[string]any `json:"properties"`
	} `json:"$defs"`
}

var readEventSchema = sync.OnceValues(func() (s eventSchema, err error) {
	text, err := os.ReadFile("../webhook/schema/event.schema.json")
	err = errors.Join(err, json.Unmarshal(text, &s))
	return s, err
})

// checkPayload compares an event with its documentation. Every event of every test in this package passes here.
func (w *world) checkPayload(e *state.Event) {
	schema, err := readEventSchema()
	require.NoError(w.t, err)
	var body struct {
		Data map[string]json.RawMessage `json:"data"`
	}
	require.NoError(w.t, json.Unmarshal(e.JSON, &body))
	documented := schema.Types[e.Type]
	for _, key := range documented.Required {
		require.NotNil(w.t, body.Data[key], "%s lacks %s", e.Type, key)
		delete(body.Data, key)
	}
	for key := range body.Data {
		require.NotNil(w.t, documented.Properties[key], "the schema of %s lacks %s", e.Type, key)
	}
}
