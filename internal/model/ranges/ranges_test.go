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

func TestCommon(t *testing.T) {
	t.Parallel()
	for patterns, want := range map[string]string{
		"a a": "a", "a ab": "", "p{0..3} p2": "p2", "p{0..3} p4": "", "p{0..3} p02": "", "p{00..03} p2": "",
		"p{0..3} p+2": "", "p{0..9} p{7..20}": "p7", "p{0..9} p{10..20}": "", "p{00..09} p{0..9}": "",
		"p{08..10} p{9..11}": "p10", "p1{0..9} p{0..12}": "p10", "{1..3}0 {0..99}": "10", "a{0..3}x a{0..3}y": "",
		"a{0..3}a a": "",
	} {
		a, err := Parse(strings.Fields(patterns)[0])
		require.NoError(t, err)
		b, err := Parse(strings.Fields(patterns)[1])
		require.NoError(t, err)
		name, found := Common(a, b)
		assert.Equal(t, want, name, patterns)
		assert.Equal(t, want != "", found, patterns)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("a{00..12}b")
	f.Add("{{1..2}}")
	f.Fuzz(func(t *testing.T, pattern string) {
		if r, err := Parse(pattern); err == nil {
			require.Positive(t, r.Len())
			name, number := r.Member(r.Len() - 1)
			again, found := r.Find(name)
			require.True(t, found)
			require.Equal(t, number, again)
			require.LessOrEqual(t, len(name), len(pattern), "limits on a pattern must hold for its names")
		}
	})
}
