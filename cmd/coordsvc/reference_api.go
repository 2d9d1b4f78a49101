//go:build reference

package main

import (
	"maps"
	"slices"

	"github.com/getkin/kin-openapi/openapi3"
)

type callRow struct {
	Method, Path, Summary string
	Scopes                any
}

func apiPage() (any, error) {
	doc, err := openapi3.NewLoader().LoadFromFile("openapi.yaml")
	if err != nil {
		return nil, err
	}
	byTag := map[string][]callRow{}
	for _, path := range slices.Sorted(maps.Keys(doc.Paths.Map())) {
		operations := doc.Paths.Value(path).Operations()
		for _, method := range slices.Sorted(maps.Keys(operations)) {
			op := operations[method]
			row := callRow{method, path, escapeCell(op.Summary), op.Extensions["x-coordsvc-scopes"]}
			byTag[op.Tags[0]] = append(byTag[op.Tags[0]], row)
		}
	}
	return map[string]any{"Tags": doc.Tags, "Calls": byTag}, nil
}
