// Package glob matches names against shell patterns. It is not path.Match, because a slash is a character like any
// other: the ids of peers have them.
package glob

import (
	"errors"
	"strings"
	"unicode/utf8"
)

// Match reports whether the pattern matches the whole text. The syntax is that of path.Match, except that a slash is an
// ordinary character. The running time is at most the product of the two lengths. A malformed pattern, which Check
// rejects, never matches.
func Match(pattern, text string) bool {
	// The position to backtrack to. Only the latest star is needed, because it can match whatever an earlier one could.
	star := -1
	resume := 0
	p := 0
	t := 0
	for t < len(text) {
		if p < len(pattern) && pattern[p] == '*' {
			p++
			star = p
			resume = t
			continue
		}
		r, size := utf8.DecodeRuneInString(text[t:])
		if width, ok := matchElement(pattern[p:], r); ok {
			p += width
			t += size
			continue
		}
		if star < 0 {
			return false
		}
		_, size = utf8.DecodeRuneInString(text[resume:])
		resume += size
		p = star
		t = resume
	}
	return strings.Trim(pattern[p:], "*") == ""
}

// matchElement reports whether the pattern's first element, which must not be a star, matches r. It also returns the
// element's length.
func matchElement(pattern string, r rune) (width int, ok bool) {
	if pattern == "" {
		return 0, false
	}
	switch pattern[0] {
	case '?':
		return 1, true
	case '[':
		return matchClass(pattern, r)
	}
	c, width, err := readLiteral(pattern)
	return width, err == nil && c == r
}

// matchClass reports whether the character class at the start of the pattern contains r. width is 0 if the class is
// malformed.
func matchClass(pattern string, r rune) (width int, ok bool) {
	rest := pattern[1:]
	rest, negated := strings.CutPrefix(rest, "^")
	found := false
	for first := true; first || !strings.HasPrefix(rest, "]"); first = false {
		low, high, size := readClassRange(rest)
		if size == 0 {
			return 0, false
		}
		rest = rest[size:]
		found = found || low <= r && r <= high
	}
	return len(pattern) - len(rest) + 1, found != negated
}

// readClassRange reads one character of a class, or a range such as a-z. size is 0 if there is neither.
func readClassRange(rest string) (low, high rune, size int) {
	low, size, err := readClassChar(rest)
	if err != nil {
		return 0, 0, 0
	}
	after, isRange := strings.CutPrefix(rest[size:], "-")
	if !isRange {
		return low, low, size
	}
	high, width, err := readClassChar(after)
	if err != nil {
		return 0, 0, 0
	}
	return low, high, size + 1 + width
}

// readClassChar reads one character inside a class, where hyphens and brackets are special.
func readClassChar(rest string) (r rune, width int, err error) {
	if rest == "" || rest[0] == '-' || rest[0] == ']' {
		return 0, 0, errPattern
	}
	return readLiteral(rest)
}

// readLiteral reads an ordinary character, or one that is escaped with a backslash.
func readLiteral(pattern string) (r rune, width int, err error) {
	escaped := 0
	if strings.HasPrefix(pattern, `\`) {
		escaped = 1
	}
	r, width = utf8.DecodeRuneInString(pattern[escaped:])
	if width == 0 {
		return 0, 0, errPattern
	}
	return r, escaped + width, nil
}

var errPattern = errors.New("malformed pattern")

// Check returns the syntax error of a pattern, or "".
func Check(pattern string) string {
	for rest := pattern; rest != ""; {
		width := 1
		switch rest[0] {
		case '*', '?':
		case '[':
			if width, _ = matchClass(rest, 0); width == 0 {
				return `has a class that is not closed, is empty or lacks an end of a range; write one as [a-z], or \[ for the character`
			}
		default:
			var err error
			if _, width, err = readLiteral(rest); err != nil {
				return `ends with a backslash; write \\ for the character`
			}
		}
		rest = rest[width:]
	}
	return ""
}

// MatchPlain is like Match, but only * and ? are special, so no pattern is malformed.
func MatchPlain(pattern, text string) bool {
	quoted := strings.ReplaceAll(strings.ReplaceAll(pattern, `\`, `\\`), `[`, `\[`)
	return Match(quoted, text)
}

// Covers reports whether a pattern is known to match every name that another one matches, as shop-* does for
// shop-eu-*.
func Covers(wide, narrow string) bool {
	return wide == narrow || !strings.ContainsAny(wide, `?[\`) && !strings.ContainsAny(narrow, `[\`) && Match(wide, narrow)
}

// Example returns a name that a well-formed pattern matches. That is the pattern itself, unless it has a class or a
// backslash.
func Example(pattern string) string {
	var name strings.Builder
	for pattern != "" {
		r, width, _ := readLiteral(pattern)
		if pattern[0] == '[' {
			r, width = memberOfClass(pattern)
		}
		name.WriteRune(r)
		pattern = pattern[max(width, 1):]
	}
	return name.String()
}

// memberOfClass returns the first visible character of the class at the start of a pattern, and the class's length.
func memberOfClass(pattern string) (r rune, width int) {
	for r = '!'; ; r++ {
		width, found := matchClass(pattern, r)
		if found || width == 0 || r == utf8.MaxRune {
			return r, width
		}
	}
}
