package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A user's `go mod tidy` also fetches what the tests of each imported package import.
func TestTheGoClientAndItsTestsNeedFewModules(t *testing.T) {
	t.Parallel()
	list := func(format string, args ...string) []string {
		out, err := output(root, "go", slices.Concat([]string{"list", "-deps", "-f", format}, args)...)
		require.NoError(t, err)
		return slices.Compact(slices.Sorted(strings.FieldsSeq(string(out))))
	}
	ours := list("{{if and .Module .Module.Main}}{{.ImportPath}}{{end}}", "./client/...")
	modules := list("{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", append([]string{"-test"}, ours...)...)
	assert.ElementsMatch(t, []string{
		"github.com/apapsch/go-jsonmerge/v2", "github.com/cenkalti/backoff/v7", "github.com/google/uuid",
		"github.com/oapi-codegen/runtime", "golang.org/x/text",
		// Only the tests need these.
		"github.com/stretchr/testify", "go.uber.org/goleak", "go.yaml.in/yaml/v3", "pgregory.net/rapid",
	}, modules)
}
