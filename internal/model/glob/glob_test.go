package glob

import (
	"fmt"
	"path"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMatch_PatternsMatch(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		pattern, text string
		want          bool
	}{
		{"", "", true},
		{"", "a", false},
		{"*", "", true},
		{"*", "a/b\nc", true},
		{"**", "", true},
		{"orders-*", "orders-", true},
		{"orders-*", "orders-7/a", true},
		{"orders-*", "an-orders-7", false},
		{"*-7", "orders-7-7", true},
		{"*-7", "orders-7-8", false},
		{"a*b*c", "a-b-b-c", true},
		{"a*b*c", "a-c-b", false},
		{"w?", "w1", true},
		{"w?", "w/", true},
		{"w?", "wé", true},
		{"w?", "w", false},
		{"w?", "w12", false},
		{"w[0-9]", "w7", true},
		{"w[0-9]", "wx", false},
		{"w[^0-9]", "w7", false},
		{"w[^0-9]", "w/", true},
		{"w[^0-9]", "w", false},
		{"w[ac-e]", "wd", true},
		{"w[ac-e]", "wb", false},
		{"w[z-a]", "wm", false},
		{`w[\]]`, "w]", true},
		{`w[*]`, "w*", true},
		{`w[*]`, "wx", false},
		{`\*`, "*", true},
		{`\*`, "x", false},
		{`a\`, "a", false},
		{"Ä*", "Äh", true},
		{"a.c", "abc", false},
	} {
		assert.Equal(t, c.want, Match(c.pattern, c.text), "%q matches %q", c.pattern, c.text)
	}
}

func TestCheck_MalformedPatternsAreNamed(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"[", "[]", "[]a]", "[^]", "[a", "[a-", "[a-]", "[-a]", "a[b-", `[\`, `[a-\`} {
		assert.Contains(t, Check(pattern), "class", pattern)
	}
	assert.Contains(t, Check(`a\`), "backslash")
	for _, pattern := range []string{"", "*", "a]", "a-b", "[a-z]?", `\[`, `[\-]`, "[^a]"} {
		assert.Empty(t, Check(pattern), pattern)
	}
}

// A principal's patterns are matched on every call: they may not be made to burn time. A matcher that tries every way
// of sharing the text out among the stars would not come to an end here. AllocsPerRun wants to be alone.
func TestMatch_ManyStarsCostLittle(t *testing.T) {
	pattern, text := strings.Repeat("*a", 120)+"*b", strings.Repeat("a", 255)
	assert.False(t, Match(pattern, text))
	assert.Zero(t, testing.AllocsPerRun(10, func() { Match(pattern, text) }))
}

func FuzzPatterns(f *testing.F) {
	for _, seed := range [][2]string{
		{"*", "a/b"},
		{"a*b?[c-e]", "axxbyd"},
		{`\*[^\]]*`, "*x"},
		{"[", "["},
		{"*??é", "aaé"},
		{"[z-a]", "m"},
		{"[^z-a]", "m"},
		{`a\`, "a"},
		{"[a-b-c]", "b"},
	} {
		f.Add(seed[0], seed[1])
	}
	f.Fuzz(func(t *testing.T, pattern, text string) {
		const maxText = 255 // no pattern and no id is longer
		pattern, text = strings.ToValidUTF8(pattern[:min(len(pattern), maxText)], ""),
			strings.ToValidUTF8(text[:min(len(text), maxText)], "")
		got, fault := Match(pattern, text), Check(pattern)
		_, err := path.Match(pattern, "")
		require.Equal(t, err != nil, fault != "", "malformed: %q", pattern)
		if fault != "" {
			return
		}
		require.Equal(t, reference(t, pattern, text), got, "%q matches %q", pattern, text)
		if !strings.Contains(text, "/") && len(text) == utf8.RuneCountInString(text) {
			want, err := path.Match(pattern, text)
			require.NoError(t, err)
			require.Equal(t, want, got, "%q matches %q, says package path", pattern, text)
		}
	})
}

// reference matches by a regular expression; the pattern is known to be well formed.
func reference(t *testing.T, pattern, text string) bool {
	t.Helper()
	var expression strings.Builder
	expression.WriteString(`(?s)\A`)
	rest := []rune(pattern)
	next := func() rune {
		if rest[0] == '\\' {
			rest = rest[1:]
		}
		r := rest[0]
		rest = rest[1:]
		return r
	}
	for len(rest) > 0 {
		switch rest[0] {
		case '*':
			expression.WriteString(".*")
			rest = rest[1:]
		case '?':
			expression.WriteString(".")
			rest = rest[1:]
		case '[':
			rest = rest[1:]
			expression.WriteString(classReference(&rest, next))
		default:
			expression.WriteString(hexadecimal(next()))
		}
	}
	expression.WriteString(`\z`)
	compiled, err := regexp.Compile(expression.String())
	require.NoError(t, err, expression.String())
	return compiled.MatchString(text)
}

// classReference writes a class with the ranges that are not upside down, and so empty.
func classReference(rest *[]rune, next func() rune) string {
	negated := (*rest)[0] == '^'
	if negated {
		*rest = (*rest)[1:]
	}
	var ranges strings.Builder
	for (*rest)[0] != ']' {
		low := next()
		high := low
		if (*rest)[0] == '-' {
			*rest = (*rest)[1:]
			high = next()
		}
		if low <= high {
			ranges.WriteString(hexadecimal(low) + "-" + hexadecimal(high))
		}
	}
	*rest = (*rest)[1:]
	switch {
	case ranges.Len() == 0 && negated:
		return "."
	case ranges.Len() == 0:
		return `[^\x00-\x{10FFFF}]`
	case negated:
		return "[^" + ranges.String() + "]"
	}
	return "[" + ranges.String() + "]"
}

// hexadecimal is a character as regular expressions take it anywhere, whatever it would mean.
func hexadecimal(r rune) string { return fmt.Sprintf(`\x{%X}`, r) }

func TestMatchPlain_PatternsFitWholeTexts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		pattern, text string
		fits          bool
	}{
		{"*", "", true},
		{"*", "any/thing [x]", true},
		{"?", "", false},
		{"?", "ü", true},
		{"worker-?", "worker-12", false},
		{"worker-*", "worker-", true},
		{"worker-*", "a worker-1", false},
		{"*-eu-*", "worker-eu-1", true},
		{"*-eu", "a-eu-eu", true},
		{"a*b*c", "axxbyybc", true},
		{"a*b*c", "acb", false},
		{"[a]", "a", false},
		{"[a]", "[a]", true},
		{"", "a", false},
		{strings.Repeat("a*", 100) + "b", strings.Repeat("a", 500), false},
	} {
		assert.Equal(t, c.fits, MatchPlain(c.pattern, c.text), "%q on %q", c.pattern, c.text)
	}
}

func TestExample_MatchesItsPattern(t *testing.T) {
	t.Parallel()
	for pattern, want := range map[string]string{"shop-*": "shop-*", "a?": "a?", `[x-z]\[[^!]`: `x["`, "[ä]*": "ä*"} {
		assert.Equal(t, want, Example(pattern))
		assert.True(t, Match(pattern, want), pattern)
	}
}

func TestCovers(t *testing.T) {
	t.Parallel()
	for pair, want := range map[[2]string]bool{
		{"shop-*", "shop-eu-*"}: true, {"[ab]*", "[ab]*"}: true, {"shop-*", "shop-?"}: true,
		{"shop-eu-*", "shop-*"}: false, {"shop-?", "shop-*"}: false, {"*a*", "[ab]"}: false,
	} {
		assert.Equal(t, want, Covers(pair[0], pair[1]), pair)
	}
}
