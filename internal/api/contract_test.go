package api

import (
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestRoutes_EveryRouteIsInTheContractAndTheOtherWayRound(t *testing.T) {
	t.Parallel()
	h := start(t)
	parameter := regexp.MustCompile(`:(\w+)`)
	var served []string
	for _, r := range h.api.Routes() {
		served = append(served, r.Method+" "+parameter.ReplaceAllString(r.Path, "{$1}"))
	}
	var promised []string
	for path, item := range h.contract.doc.Paths.Map() {
		for method := range item.Operations() {
			promised = append(promised, method+" "+path)
			assert.True(t, isAPI(path), "%s would go to the dashboard", path)
		}
	}
	assert.ElementsMatch(t, promised, served)
}

func TestEventTypes_TheContractKnowsEveryEvent(t *testing.T) {
	t.Parallel()
	schemas := readContract(t).doc.Components.Schemas
	about := schemas["EventType"].Value.Description
	for _, e := range append(model.EventTypes(), model.EventWebhookTest) {
		assert.Contains(t, about, "`"+string(e)+"`")
	}
	var keys []string
	for field := range fieldsOf(model.EventData{}) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		keys = append(keys, name)
	}
	assert.ElementsMatch(t, keys, slices.Collect(maps.Keys(schemas["EventData"].Value.Properties)))
}

func fieldsOf(v any) func(yield func(reflect.StructField) bool) {
	typ := reflect.TypeOf(v)
	return func(yield func(reflect.StructField) bool) {
		for field := range typ.Fields() {
			if !yield(field) {
				return
			}
		}
	}
}

func TestKinds_EveryKindOfProblemIsInTheContract(t *testing.T) {
	t.Parallel()
	about := readContract(t).doc.Components.Schemas["Problem"].Value.Description
	slugs := []string{
		"malformed-json", "wrong-type", "bad-parameter", "cross-site", "no-such-path", "method-not-allowed",
		"too-large", "unsupported-media-type", "unauthenticated", "forbidden", "internal",
	}
	for _, k := range errorMappings() {
		slugs = append(slugs, k.slug)
	}
	slices.Sort(slugs)
	slugs = slices.Compact(slugs)
	for _, slug := range slugs {
		assert.Contains(t, about, "`"+slug+"`")
	}
	_, list, found := strings.Cut(about, "one of")
	require.True(t, found)
	documented := regexp.MustCompile("`([a-z-]+)`").FindAllStringSubmatch(list, -1)
	for _, match := range documented {
		assert.Contains(t, slugs, match[1], "documented, but never sent")
	}
}
