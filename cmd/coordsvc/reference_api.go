//go:build reference

package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// apiPage lists the requests by their tag, and then by the scopes that may make them.
func apiPage() (any, error) {
	doc, err := openapi3.NewLoader().LoadFromFile("openapi.yaml")
	if err != nil {
		return nil, err
	}
	calls := map[string]map[string][]string{}
	for _, tag := range doc.Tags {
		calls[tag.Name] = map[string][]string{}
	}
	for _, path := range slices.Sorted(maps.Keys(doc.Paths.Map())) {
		operations := doc.Paths.Value(path).Operations()
		for _, method := range slices.Sorted(maps.Keys(operations)) {
			op := operations[method]
			byScopes, scopes := calls[op.Tags[0]], scopesOf(op)
			byScopes[scopes] = append(byScopes[scopes], code(method+" "+path))
		}
	}
	return map[string]any{"Tags": doc.Tags, "Calls": calls}, nil
}

func scopesOf(op *openapi3.Operation) string {
	listed, _ := op.Extensions["x-coordsvc-scopes"].([]any)
	if len(listed) == 0 {
		return "no token"
	}
	scopes := make([]string, len(listed))
	for i, scope := range listed {
		scopes[i] = fmt.Sprint(scope)
	}
	return strings.Join(scopes, " or ")
}
