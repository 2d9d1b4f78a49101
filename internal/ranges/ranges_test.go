package ranges

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestExpand(t *testing.T) {
	t.Parallel()
	for patterns, want := range map[string]string{
		"stock":             "stock",
		"p-{0..2}.eu":       "p-0.eu p-1.eu p-2.eu",
		"{08..10}":          "08 09 10",
		"{9..10}":           "9 10",
		"a{1..2} a2 {7..7}": "a1 a2 7",
		"{tenant}-{a-b} {}": "{tenant}-{a-b} {}",
	} {
		assert.Equal(t, strings.Fields(want), Expand(strings.Fields(patterns)), patterns)
	}
}

func TestParse_NamesTheMistake(t *testing.T) {
	t.Parallel()
	for pattern, want := range map[string]string{
		"a{0...3}": "write it like", "a{0-3}": "write it like", "a{0 .. 3}": "write it like", "a{0..}": "write it like",
		"a{0…3}": "write it like", "a{-1..3}": "write it like", "a{0..9..2}": "write it like",
		"a{0..9999999999}": "write it like", "a{3..0}": "smaller number first", "{0..1}{0..1}": "two ranges",
	} {
		_, err := Parse(pattern)
		assert.ErrorContains(t, err, want, pattern)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("a{00..12}b")
	f.Add("{{1..2}}")
	f.Fuzz(func(t *testing.T, pattern string) {
		if r, err := Parse(pattern); err == nil {
			require.Positive(t, r.Len())
			name, _ := r.Member(r.Len() - 1)
			require.LessOrEqual(t, len(name), len(pattern), "limits on a pattern must hold for its names")
		}
	})
}
