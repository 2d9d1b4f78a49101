package ranges

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// MaxNames is the maximum number of names that one list may expand to.
const MaxNames = 10_000

// rangeLike matches ranges, including mistyped ones. Other braces are ordinary characters.
var rangeLike = regexp.MustCompile(`\{[\d\s-]*(\.\.+|…|-|–)[\d\s.-]*\}`)

// Range is a parsed pattern such as invoices-{0..15}. A plain name is a range with one member.
type Range struct {
	prefix, suffix     string
	first, last, width int
}

// Parse reads a name with at most one range.
func Parse(pattern string) (Range, error) {
	prefix, rest, braced := strings.Cut(pattern, "{")
	if !braced {
		return Range{prefix: pattern}, nil
	}
	ends, suffix, closed := strings.Cut(rest, "}")
	if _, _, exact := cutEnds(ends); exact && closed && !strings.Contains(suffix, "{") {
		return newRange(prefix, ends, suffix) // every heartbeat repeats its patterns, and the search below is slow
	}
	found := rangeLike.FindAllStringIndex(pattern, 2)
	switch len(found) {
	case 0:
		return Range{prefix: pattern}, nil
	case 2:
		return Range{}, errors.New("has two ranges; a name may have one")
	}
	from, to := found[0][0], found[0][1]
	return newRange(pattern[:from], pattern[from+1:to-1], pattern[to:])
}

// cutEnds splits the text between a range's braces into its two numbers.
func cutEnds(ends string) (first, last string, exact bool) {
	first, last, _ = strings.Cut(ends, "..")
	return first, last, isNumber(first) && isNumber(last)
}

func isNumber(text string) bool {
	const maxDigits = 9
	return text != "" && len(text) <= maxDigits && strings.Trim(text, "0123456789") == ""
}

func newRange(prefix, ends, suffix string) (Range, error) {
	first, last, exact := cutEnds(ends)
	switch {
	case ends == "..":
		return Range{}, errors.New("has the open range {..}, which only a worker can offer, at the end of a name")
	case !exact:
		return Range{}, fmt.Errorf("has the range {%s}; write it like {0..15}", ends)
	}
	r := Range{prefix: prefix, suffix: suffix, width: 1}
	r.first, _ = strconv.Atoi(first) // nine digits fit
	r.last, _ = strconv.Atoi(last)
	if r.last < r.first {
		return Range{}, fmt.Errorf("has the range {%s}; put the smaller number first", ends)
	}
	for _, end := range []string{first, last} {
		if len(end) > 1 && end[0] == '0' {
			r.width = max(len(first), len(last))
		}
	}
	return r, nil
}

// Len counts the members.
func (r Range) Len() int { return r.last - r.first + 1 }

// Member returns the i-th name, and its number as it appears in the name. A plain name has the number "".
func (r Range) Member(i int) (name, number string) {
	if r.width > 0 {
		number = strconv.Itoa(r.first + i)
		number = strings.Repeat("0", max(r.width-len(number), 0)) + number
	}
	return r.prefix + number + r.suffix, number
}

// Find reports whether a name is a member, and returns its number as Member does.
func (r Range) Find(name string) (number string, found bool) {
	number, begins := strings.CutPrefix(name, r.prefix)
	number, ends := strings.CutSuffix(number, r.suffix)
	switch {
	case !begins || !ends:
		return "", false
	case r.width == 0:
		return "", number == ""
	case !isNumber(number):
		return "", false
	}
	n, _ := strconv.Atoi(number) // nine digits fit
	if member, _ := r.Member(n - r.first); n < r.first || n > r.last || member != name {
		return "", false
	}
	return number, true
}

// Common returns a name that both ranges have.
func Common(a, b Range) (name string, found bool) {
	if a.Len() > b.Len() {
		a, b = b, a
	}
	if !strings.HasPrefix(a.prefix, b.prefix) && !strings.HasPrefix(b.prefix, a.prefix) {
		return "", false
	}
	for i := range a.Len() {
		name, _ = a.Member(i)
		if _, found = b.Find(name); found {
			return name, true
		}
	}
	return "", false
}

// Expand returns the distinct names that the patterns stand for. The patterns must be valid.
func Expand(patterns []string) (names []string) {
	seen := map[string]bool{}
	for _, pattern := range patterns {
		r, _ := Parse(pattern)
		for i := range r.Len() {
			if name, _ := r.Member(i); !seen[name] {
				names = append(names, name)
				seen[name] = true
			}
		}
	}
	return names
}

// Count returns how many names valid patterns expand to. A name that is in two patterns counts twice.
func Count(patterns []string) (n int) {
	for _, pattern := range patterns {
		r, _ := Parse(pattern)
		n += r.Len()
	}
	return n
}

// openSuffix ends a pattern that matches every declared name with the same prefix.
const openSuffix = "{..}"

// Open returns the prefix of an open range such as tenant-{..}. Parse refuses such a pattern.
func Open(pattern string) (prefix string, isOpen bool) {
	prefix, isOpen = strings.CutSuffix(pattern, openSuffix)
	return prefix, isOpen && !rangeLike.MatchString(prefix)
}

// Split separates the prefixes of the open ranges from the other patterns.
func Split(patterns []string) (closed, prefixes []string) {
	for _, pattern := range patterns {
		if prefix, isOpen := Open(pattern); isOpen {
			prefixes = append(prefixes, prefix)
		} else {
			closed = append(closed, pattern)
		}
	}
	return closed, prefixes
}
