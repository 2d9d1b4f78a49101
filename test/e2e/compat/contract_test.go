//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/breaks"
	"github.com/coordsvc/coordsvc/test/program"
)

const eventSchema = "internal/webhook/schema/event.schema.json"

func TestCompatHTTPContract(t *testing.T) {
	t.Parallel()
	oasdiff, released := program.Built(t, "oasdiff"), program.BaselineSource(t, "openapi.yaml")
	differences := func(contract string) (lines []string) {
		file := filepath.Join(t.TempDir(), "openapi.yaml")
		require.NoError(t, os.WriteFile(file, []byte(contract), 0o600))
		var found []struct{ Operation, Path, Text string }
		report := run(t, ".", oasdiff, "breaking", "--format", "json", "--flatten-params",
			"--severity-levels", "testdata/severity.txt", released, file)
		require.NoError(t, json.Unmarshal([]byte(report), &found))
		for _, one := range found {
			lines = append(lines, one.Operation+" "+one.Path+": "+one.Text)
		}
		return lines
	}
	current := read(t, program.Path(t, "openapi.yaml"))
	breaks.Check(t, differences(current))

	broken := changed(t, current, "load_factor", "load")
	broken = changed(t, broken, "enum: [open, held,", "enum: [open, novel, held,")
	broken = changed(t, broken, "anyOf: [{$ref: '#/components/schemas/Claim'}", "anyOf: [{type: string}")
	broken = changed(t, broken, "enum: [graceful,", "enum: [graceful, abrupt,")
	found := strings.Join(differences(broken), "\n")
	assert.Contains(t, found, "`claim`", "the check detects another type in a nullable field")
	assert.Regexp(t, "`abrupt`.*intent/anyOf", found, "the check looks into a nullable field")
	assert.Contains(t, found, "load_factor", "the check detects a renamed field")
	assert.Contains(t, found, "novel", "the check detects a new value in a closed list")
}

func TestCompatEventSchema(t *testing.T) {
	t.Parallel()
	prose := regexp.MustCompile(`"description": ".*"`)
	schema := func(text string) any { return parse(t, prose.ReplaceAllString(text, `"description": ""`)) }
	released, current := versions(t, eventSchema)
	breaks.Check(t, missing("", schema(released), schema(current)))
	for _, name := range []string{"peer.stale", "uncovered"} {
		assert.NotEmpty(t, missing("", schema(released), schema(changed(t, current, name, "renamed"))), name)
	}
}

// closedLists collects the enumerations that a part of a document has, or refers to.
type closedLists struct {
	document any
	followed map[string]bool
	found    map[string]bool
}

func (c *closedLists) collect(part any) {
	switch part := part.(type) {
	case []any:
		for _, element := range part {
			c.collect(element)
		}
	case map[string]any:
		if values, is := part["enum"].([]any); is {
			c.add(values)
		}
		for _, keyword := range []string{"oneOf", "anyOf"} {
			c.add(constants(part[keyword]))
		}
		if reference, is := part["$ref"].(string); is && !c.followed[reference] {
			c.followed[reference] = true
			c.collect(lookUp(c.document, strings.Split(reference, "/")[1:]...))
		}
		for _, value := range part {
			c.collect(value)
		}
	}
}

// constants returns the values of alternatives that each allow only one.
func constants(alternatives any) (values []any) {
	list, _ := alternatives.([]any)
	for _, alternative := range list {
		values = append(values, lookUp(alternative, "const"))
	}
	return values
}

func (c *closedLists) add(values []any) {
	var names []string
	for _, value := range values {
		if value != nil {
			names = append(names, fmt.Sprint(value))
		}
	}
	slices.Sort(names)
	if len(names) > 0 {
		c.found[strings.Join(names, " ")] = true
	}
}

func closedListsOf(document any, parts ...any) []string {
	c := closedLists{document: document, followed: map[string]bool{}, found: map[string]bool{}}
	c.collect(parts)
	return slices.Sorted(maps.Keys(c.found))
}

// A generated client rejects a value that its enumeration lacks. So a list in an answer or event can never grow, and a
// new one would be a promise that nothing is ever added. Use a string without enum, and describe its values.
func TestCompatClosedListsNeitherGrowNorAppear(t *testing.T) {
	t.Parallel()
	inAnswers := func(text string) []string {
		contract := parseYAML(t, text)
		var answers []any
		for _, calls := range lookUp(contract, "paths").(map[string]any) {
			for _, call := range calls.(map[string]any) {
				answers = append(answers, lookUp(call, "responses"))
			}
		}
		return closedListsOf(contract, answers, lookUp(contract, "webhooks"))
	}
	inEvents := func(text string) []string {
		schema := parse(t, text)
		return closedListsOf(schema, schema)
	}
	releasedContract, contract := versions(t, "openapi.yaml")
	releasedSchema, schema := versions(t, eventSchema)
	released := slices.Concat(inAnswers(releasedContract), inEvents(releasedSchema))
	current := slices.Concat(inAnswers(contract), inEvents(schema))
	breaks.Check(t, slices.Concat(breaks.Lost(released, current), breaks.Lost(current, released)))

	for name, c := range map[string]struct {
		lists                  func(string) []string
		text, old, replacement string
		breaks                 bool
	}{
		"a value in an answer":  {inAnswers, contract, "enum: [served,", "enum: [served, novel,", true},
		"a list in an answer":   {inAnswers, contract, "stalled: {type: boolean", "stalled: {enum: [novel]", true},
		"a value in a request":  {inAnswers, contract, "enum: [newest,", "enum: [newest, novel,", false},
		"constants in an event": {inEvents, schema, `"minLength": 1`, `"oneOf": [{"const": "novel"}]`, true},
		"a value in an event":   {inEvents, schema, `"dropped",`, `"dropped", "novel",`, true},
	} {
		found := strings.Join(c.lists(changed(t, c.text, c.old, c.replacement)), " ")
		assert.Equal(t, c.breaks, strings.Contains(found, "novel"), name)
	}
}
