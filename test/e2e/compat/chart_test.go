//go:build e2e

package compat

import (
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

const chart = "deploy/helm/coordsvc/"

// stricter lists the places where the current JSON Schema may reject a value that the released one accepts.
func stricter(at string, released, current any) (places []string) {
	was, isSchema := released.(map[string]any)
	if !isSchema {
		return missing(at, released, current)
	}
	is, isSchema := current.(map[string]any)
	if !isSchema {
		return []string{at}
	}
	// Unknown values are rejected, so each released one must stay.
	known, _ := was["properties"].(map[string]any)
	for name, schema := range known {
		places = append(places, stricter(at+"/"+name, schema, lookUp(is, "properties", name))...)
	}
	for keyword, rule := range is {
		here := at + "/" + keyword
		switch keyword {
		case "properties", "description":
		case "required": // `helm upgrade --reuse-values` ignores new defaults
			places = append(places, missing(here, rule, was[keyword])...)
		case "enum", "items", "additionalProperties":
			places = append(places, stricter(here, was[keyword], rule)...)
		default:
			if !reflect.DeepEqual(was[keyword], rule) {
				places = append(places, here)
			}
		}
	}
	return places
}

func TestCompatChartAcceptsEveryReleasedValue(t *testing.T) {
	t.Parallel()
	released, current := versions(t, chart+"values.schema.json")
	assert.Empty(t, stricter("", parse(t, released), parse(t, current)))

	for _, c := range []struct {
		old, replacement string
		want             []string
	}{
		{`"serverName"`, `"name"`, []string{"/tls/serverName"}},
		{`"required": ["repository"]`, `"required": ["repository", "digest"]`, []string{"/image/required"}},
		{`"IfNotPresent", "Never"`, `"Never"`, []string{"/image/pullPolicy/enum"}},
		{`"tag": {"type": "string"`, `"tag": {"type": "string", "minLength": 1`, []string{"/image/tag/minLength"}},
		{`"tag": {"type": "string"`, `"tag": {"enum": ["1"]`, []string{"/image/tag/enum"}},
		{`"tag": {"type": "string"`, `"digest": {}, "tag": {"type": "string"`, nil},
		{`"IfNotPresent", "Never"`, `"IfNotPresent", "Never", "Rarely"`, nil},
	} {
		found := stricter("", parse(t, released), parse(t, changed(t, released, c.old, c.replacement)))
		assert.Equal(t, c.want, found, c.replacement)
	}
}

func TestCompatChartKeepsItsDefaults(t *testing.T) {
	t.Parallel()
	released, current := versions(t, chart+"values.yaml")
	assert.Empty(t, missing("", parseYAML(t, released), parseYAML(t, current)))
	fewer := changed(t, current, "replicas: 3", "replicas: 1")
	assert.Equal(t, []string{"/replicas"}, missing("", parseYAML(t, released), parseYAML(t, fewer)))
}

func TestCompatChartUsesEveryReleasedValue(t *testing.T) {
	t.Parallel()
	used := func(dir string) []string {
		templates, err := filepath.Glob(dir + "/templates/*")
		require.NoError(t, err)
		var text strings.Builder
		for _, file := range templates {
			text.WriteString(read(t, file))
		}
		// Inside `with`, a template names a value without its path.
		value := regexp.MustCompile(`\.Values(\.\w+)+|\B\.[a-z]\w+`)
		return value.FindAllString(strings.NewReplacer("(", " ", ")", "").Replace(text.String()), -1)
	}
	released := used(program.Baseline.Source(t, chart))
	require.Subset(t, released, []string{".Values.postgres.existingSecret", ".apiFrom"})
	assert.Subset(t, used(path(t, chart)), released)
}
