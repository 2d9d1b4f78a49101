//go:build compat

package compat

import (
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/breaks"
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
		case "title", "description", "examples":
		case "properties":
			isClosed := reflect.DeepEqual(was["additionalProperties"], false)
			if !isClosed && !reflect.DeepEqual(was[keyword], rule) {
				places = append(places, here) // users could set any name here, with any value
			}
		case "required": // `helm upgrade --reuse-values` ignores new defaults
			places = append(places, missing(here, rule, was[keyword])...)
		case "enum", "items", "additionalProperties":
			places = append(places, stricter(here, was[keyword], rule)...)
		default:
			if !isAsLoose(keyword, was[keyword], rule) {
				places = append(places, here)
			}
		}
	}
	return places
}

func isAsLoose(keyword string, released, current any) bool {
	was, isBound := released.(float64)
	is, _ := current.(float64)
	switch {
	case isBound && strings.HasPrefix(keyword, "min"):
		return is <= was
	case isBound && strings.HasPrefix(keyword, "max"):
		return is >= was
	}
	return reflect.DeepEqual(released, current)
}

func TestCompatChartAcceptsEveryReleasedValue(t *testing.T) {
	t.Parallel()
	released, current := versions(t, chart+"values.schema.json")
	breaks.Check(t, stricter("", parse(t, released), parse(t, current)))

	for _, c := range []struct {
		old, replacement string
		want             []string
	}{
		{`"serverName"`, `"name"`, []string{"/tls/serverName"}},
		{`"required": ["repository"]`, `"required": ["repository", "digest"]`, []string{"/image/required"}},
		{`"IfNotPresent", "Never"`, `"Never"`, []string{"/image/pullPolicy/enum"}},
		{`"tag": {`, `"tag": {"minLength": 1, `, []string{"/image/tag/minLength"}},
		{`"tag": {`, `"tag": {"enum": ["1"], `, []string{"/image/tag/enum"}},
		{`"tag": {`, `"mirror": {}, "tag": {`, nil},
		{`"IfNotPresent", "Never"`, `"IfNotPresent", "Never", "Rarely"`, nil},
		{`"replicas": {"type": "integer", "minimum": 1`, `"replicas": {"title": "Pods", "minimum": 0`, nil},
		{`"global": {`, `"global": {"properties": {"zone": {"type": "string"}}, `, []string{"/global/properties"}},
	} {
		found := stricter("", parse(t, released), parse(t, changed(t, released, c.old, c.replacement)))
		assert.Equal(t, c.want, found, c.replacement)
	}
}

// otherDefaults lists the released values whose default has changed. A section may gain values.
func otherDefaults(at string, released, current any) (places []string) {
	section, _ := released.(map[string]any)
	for name, value := range section {
		places = append(places, otherDefaults(at+"/"+name, value, lookUp(current, name))...)
	}
	if len(section) == 0 && !reflect.DeepEqual(released, current) {
		places = append(places, at)
	}
	return places
}

func TestCompatChartKeepsItsDefaults(t *testing.T) {
	t.Parallel()
	released, current := versions(t, chart+"values.yaml")
	breaks.Check(t, otherDefaults("", parseYAML(t, released), parseYAML(t, current)))
	for _, c := range []struct{ old, replacement, want string }{
		{"replicas: 3", "replicas: 1", "/replicas"},
		{"nodeSelector: {}", "nodeSelector: {pool: a}", "/nodeSelector"},
		{"tolerations: []", "tolerations: [{key: a}]", "/tolerations"},
	} {
		other := changed(t, released, c.old, c.replacement)
		assert.Equal(t, []string{c.want}, otherDefaults("", parseYAML(t, released), parseYAML(t, other)))
	}
}

func TestCompatChartUsesEveryReleasedValue(t *testing.T) {
	t.Parallel()
	used := func(dir string) []string {
		templates, err := filepath.Glob(dir + "/templates/*.*l") // .yaml and .tpl, but not the notes
		require.NoError(t, err)
		var text strings.Builder
		for _, file := range templates {
			text.WriteString(read(t, file))
		}
		// Inside `with`, a template names a value without its path.
		value := regexp.MustCompile(`(\.Values|\$\w+)(\.\w+)+|\B\.[a-z]\w+`)
		return value.FindAllString(strings.NewReplacer("(", " ", ")", "").Replace(text.String()), -1)
	}
	released := used(program.BaselineSource(t, chart))
	require.Subset(t, released, []string{".Values.postgres.existingSecret", ".apiFrom"})
	breaks.Check(t, breaks.Lost(released, used(program.Path(t, chart))))
}
