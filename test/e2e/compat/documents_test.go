//go:build compat

package compat

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

func parse(t *testing.T, text string) (document any) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &document))
	return document
}

// missing lists the paths of a released JSON document that the current one lacks or has changed. Keys and elements
// may be added.
func missing(at string, released, current any) (paths []string) {
	switch was := released.(type) {
	case map[string]any:
		is, _ := current.(map[string]any)
		for key, value := range was {
			paths = append(paths, missing(at+"/"+key, value, is[key])...)
		}
	case []any:
		is, _ := current.([]any)
		for _, value := range was {
			if !slices.ContainsFunc(is, func(other any) bool { return missing(at, value, other) == nil }) {
				paths = append(paths, at)
			}
		}
	default:
		if released != current {
			paths = append(paths, at)
		}
	}
	return paths
}

// parseYAML returns a YAML document in the form of a parsed JSON one.
func parseYAML(t *testing.T, text string) any {
	t.Helper()
	var document any
	require.NoError(t, yaml.Unmarshal([]byte(text), &document))
	asJSON, err := json.Marshal(document)
	require.NoError(t, err)
	return parse(t, string(asJSON))
}

// lookUp follows keys into a document. It returns nil if one is absent.
func lookUp(document any, keys ...string) any {
	for _, key := range keys {
		members, _ := document.(map[string]any)
		document = members[key]
	}
	return document
}
