package api

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// sample returns a valid value. Those of different numbers differ, as far as the schema allows.
func sample(t *testing.T, schema *openapi3.Schema, n int) any {
	t.Helper()
	switch {
	case len(schema.Enum) > 0:
		return schema.Enum[n%len(schema.Enum)]
	case schema.Type.Is("boolean"):
		return n%2 == 0
	case schema.Type.Is("number"), schema.Type.Is("integer"):
		return float64(100 + n)
	case schema.Type.Is("string"):
		return fmt.Sprint("https://text.example/", n)
	case schema.Type.Is("array"):
		return []any{sample(t, schema.Items.Value, n)}
	}
	require.Empty(t, schema.Properties, "teach sample this kind of schema")
	return map[string]any{"any": float64(n)}
}

// Each field has a value of its own, so a field that is read from its neighbour shows. The second round changes all.
func TestPut_EveryFieldOfTheContractMakesARoundTrip(t *testing.T) {
	t.Parallel()
	puts := 0
	for template, item := range readContract(t).doc.Paths.Map() {
		if item.Put == nil || item.Put.OperationID == "putWebhook" { // a webhook's secrets cannot be read back
			continue
		}
		puts++
		t.Run(item.Put.OperationID, func(t *testing.T) {
			t.Parallel()
			h := start(t)
			h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats",
				fields{"instance_id": "x", "incarnation": "1", "can_serve": []string{"other"}})
			path := strings.NewReplacer("{group}", "default", "{name}", "x", "{instance_id}", "x").Replace(template)
			properties := item.Put.RequestBody.Value.Content.Get("application/json").Schema.Value.Properties
			require.NotEmpty(t, properties)
			for round := range 2 {
				sent := map[string]any{}
				for i, name := range slices.Sorted(maps.Keys(properties)) {
					sent[name] = sample(t, properties[name].Value, 2*i+round)
				}
				delete(sent, "if_updated_at") // a precondition, which is not stored
				delete(sent, "applied")       // it is read back as applied_by
				if round > 0 {
					delete(sent, "source") // a workload refuses a second one
				}
				h.want(http.StatusOK, http.MethodPut, path, sent)
				stored := h.readBack(path, item.Get != nil)
				for name, value := range sent {
					if name == "shared_subscriptions" && value == any(false) { // responses omit it unless it is set
						value = nil
					}
					assert.Equal(t, value, stored[name], name)
				}
			}
		})
	}
	assert.Positive(t, puts)
}

// readBack returns what a path has. A path without a GET is a field of the path above it.
func (h *harness) readBack(path string, hasGet bool) (stored map[string]any) {
	h.t.Helper()
	if hasGet {
		h.want(http.StatusOK, http.MethodGet, path, nil).decode(h.t, &stored)
		return stored
	}
	last := strings.LastIndex(path, "/")
	stored, _ = h.readBack(path[:last], true)[path[last+1:]].(map[string]any)
	return stored
}
