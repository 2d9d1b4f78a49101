package table

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// sample is a record with fields for an index and a tally.
type sample struct {
	Tags []string
	Size int
}

func samples() (t Rows, byTag Index, sizes Tally) {
	t = New("sample")
	byTag = AddIndex(&t, func(r *sample, keys *Keys) {
		for _, tag := range r.Tags {
			keys.Add(tag, strconv.Itoa(r.Size))
		}
	})
	sizes = AddTally(&t, func(r *sample, keys *Keys) { keys.Count(r.Size, "size") })
	return t, byTag, sizes
}

func TestSet_KeepsIndexesAndTalliesEqualToTheRecords(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		rows, byTag, sizes := samples()
		records := map[string]*sample{}
		matches := func(rows *Rows, records map[string]*sample) {
			found := map[string]*sample{}
			for name, row := range Tree(rows).Scan {
				found[name] = As[*sample](row)
			}
			assert.Equal(t, records, found)
			size := 0
			tagged := map[string][]string{}
			for name, r := range records {
				size += r.Size
				for _, tag := range r.Tags {
					tagged[tag] = append(tagged[tag], strconv.Itoa(r.Size)+Sep+name)
				}
			}
			assert.Equal(t, size, rows.Counter(sizes, "size"))
			for _, tag := range []string{"x", "y", "xy"} {
				want := slices.Sorted(slices.Values(tagged[tag]))
				span := rows.Span(byTag, tag)
				assert.Equal(t, len(want), span.Count(), tag)
				assert.Equal(t, want, slices.Collect(span.From("")), tag)
				slices.Reverse(want)
				assert.Equal(t, want, slices.Collect(span.Descending("\xff")), tag)
			}
		}
		fork, _, _ := samples()
		forked := map[string]*sample{}
		names := rapid.SampledFrom([]string{"a", "b", "c", "a" + Sep + "b"})
		tags := rapid.SliceOfDistinct(rapid.SampledFrom([]string{"x", "y", "xy"}), rapid.ID[string])
		t.Repeat(map[string]func(*rapid.T){
			"set": func(t *rapid.T) {
				name, r := names.Draw(t, "name"), &sample{tags.Draw(t, "tags"), rapid.IntRange(0, 3).Draw(t, "size")}
				assert.Same(t, records[name], As[*sample](Set(&rows, name, r)))
				records[name] = r
			},
			"delete": func(t *rapid.T) {
				name := names.Draw(t, "name")
				Set(&rows, name, nil)
				delete(records, name)
			},
			"fork": func(*rapid.T) {
				fork, forked = rows, maps.Clone(records)
				Fork(&fork)
			},
			"": func(*rapid.T) {
				matches(&rows, records)
				matches(&fork, forked)
			},
		})
	})
}

func TestParseStoredKey_RoundTripsAnyName(t *testing.T) {
	t.Parallel()
	rows, _, _ := samples()
	rapid.Check(t, func(t *rapid.T) {
		name := strings.Join(rapid.SliceOfN(rapid.StringMatching(`[^\x00]+`), 1, 3).Draw(t, "parts"), Sep)
		family, parsed, err := ParseStoredKey(rows.StoredKey(name))
		require.NoError(t, err)
		assert.Equal(t, "sample", family)
		assert.Equal(t, name, parsed)
	})
}
