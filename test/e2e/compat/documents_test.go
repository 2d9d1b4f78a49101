//go:build e2e

package compat

import (
	"encoding/json"
	"iter"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/state"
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

func TestCompatEventSchema(t *testing.T) {
	t.Parallel()
	prose := regexp.MustCompile(`"description": ".*"`)
	schema := func(text string) any { return parse(t, prose.ReplaceAllString(text, `"description": ""`)) }
	released := schema(read(t, "testdata/released/event.schema.json"))
	current := read(t, "internal/webhook/schema/event.schema.json")
	assert.Empty(t, missing("", released, schema(current)))
	for _, name := range []string{"peer.stale", "uncovered"} {
		assert.NotEmpty(t, missing("", released, schema(strings.ReplaceAll(current, name, "renamed"))), name)
	}
}

// encode adds the records of one family to all, under their stored keys.
func encode[R any](t *testing.T, all map[string]any, family string, records iter.Seq2[string, *R]) {
	t.Helper()
	for name, record := range records {
		key := []string{family}
		for _, part := range state.Parts(name) {
			key = append(key, url.PathEscape(part))
		}
		text, err := json.Marshal(record)
		require.NoError(t, err)
		all[strings.Join(key, "/")] = parse(t, string(text))
	}
}

func TestCompatRecordsLoadWithEveryField(t *testing.T) {
	t.Parallel()
	var exported map[string][]byte
	require.NoError(t, json.Unmarshal([]byte(read(t, "testdata/released/consul-store.json")), &exported))
	unpacker, err := zstd.NewReader(nil)
	require.NoError(t, err)
	defer unpacker.Close()
	records, released := map[string][]byte{}, map[string]any{}
	for key, value := range exported {
		if key, is := strings.CutPrefix(key, "record/"); is {
			if records[key] = value; value[0] != '{' {
				value, err = unpacker.DecodeAll(value, nil)
				require.NoError(t, err)
			}
			released[key] = parse(t, string(value))
		}
	}
	s, current := state.New(), map[string]any{}
	require.NoError(t, s.Load(records))
	encode(t, current, "peer", s.Peers.All())
	encode(t, current, "past", s.Past.All())
	encode(t, current, "claim", s.Claims.All())
	encode(t, current, "assignment", s.Assignments.All())
	encode(t, current, "plan", s.Plans.All())
	encode(t, current, "conflict", s.Conflicts.All())
	encode(t, current, "election", s.Elections.All())
	encode(t, current, "directive", s.Directives.All())
	encode(t, current, "event", s.Events.All())
	encode(t, current, "webhook", s.Webhooks.All())
	encode(t, current, "due", s.Dues.All())
	encode(t, current, "delivery", s.Deliveries.All())
	encode(t, current, "silence", s.Silences.All())
	encode(t, current, "withheld", s.Withheld.All())
	encode(t, current, "secret", s.Secrets.All())
	require.Greater(t, len(released), 20)
	assert.Empty(t, missing("", released, current))
}

func TestCompatReleaseKnowsEveryRecordFamily(t *testing.T) {
	t.Parallel()
	table := regexp.MustCompile(`newTable\[\w+\]\("([a-z-]+)"\)`)
	families := func(dir string) (all []string) {
		files, err := filepath.Glob(path(t, dir+"/*.go"))
		require.NoError(t, err)
		for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
			for _, m := range table.FindAllStringSubmatch(read(t, dir+"/"+filepath.Base(file)), -1) {
				all = append(all, m[1])
			}
		}
		require.Contains(t, all, "peer")
		return all
	}
	assert.ElementsMatch(t, families("bin/released/internal/state"), families("internal/state"),
		"a released replica cannot lead with a record of a new family; see docs/compatibility.md")
}
