package ranges

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// MaxNames is how many names one list may stand for.
const MaxNames = 10_000

var (
	exact = regexp.MustCompile(`^\{(\d{1,9})\.\.(\d{1,9})\}$`)
	// meant also matches mistyped ranges. Other braces are ordinary characters.
	meant = regexp.MustCompile(`\{[\d\s-]*(\.\.+|…|-|–)[\d\s.-]*\}`)
)

// Range is one entry of a list. A plain name has one member.
type Range struct {
	prefix, suffix     string
	first, last, width int
}

// Parse reads a name with at most one range.
func Parse(pattern string) (Range, error) {
	var found [][]int
	if strings.Contains(pattern, "{") {
		found = meant.FindAllStringIndex(pattern, 2)
	}
	switch len(found) {
	case 0:
		return Range{prefix: pattern}, nil
	case 2:
		return Range{}, errors.New("has two ranges; a name may have one")
	}
	text := pattern[found[0][0]:found[0][1]]
	ends := exact.FindStringSubmatch(text)
	if text == open {
		return Range{}, errors.New("has the open range {..}, which only a worker can offer, at the end of a name")
	}
	if ends == nil {
		return Range{}, fmt.Errorf("has the range %s; write it like {0..15}", text)
	}
	r := Range{prefix: pattern[:found[0][0]], suffix: pattern[found[0][1]:], width: 1}
	r.first, _ = strconv.Atoi(ends[1]) // nine digits fit
	r.last, _ = strconv.Atoi(ends[2])
	if r.last < r.first {
		return Range{}, fmt.Errorf("has the range %s; put the smaller number first", text)
	}
	for _, end := range ends[1:] {
		if len(end) > 1 && end[0] == '0' {
			r.width = max(len(ends[1]), len(ends[2]))
		}
	}
	return r, nil
}

// Len counts the members.
func (r Range) Len() int { return r.last - r.first + 1 }

// Member returns the name at a place, and its number as the name has it. A plain name has the number "".
func (r Range) Member(i int) (name, number string) {
	if r.width > 0 {
		number = fmt.Sprintf("%0*d", r.width, r.first+i)
	}
	return r.prefix + number + r.suffix, number
}

// Expand lists the names of checked patterns, each once.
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

// Count is how many names checked patterns stand for. A name that two patterns have counts twice.
func Count(patterns []string) (n int) {
	for _, pattern := range patterns {
		r, _ := Parse(pattern)
		n += r.Len()
	}
	return n
}

// open ends a pattern that stands for every declared name with the same beginning.
const open = "{..}"

// Open returns the prefix of an open range such as tenant-{..}. Parse refuses such a pattern.
func Open(pattern string) (prefix string, isOpen bool) {
	prefix, isOpen = strings.CutSuffix(pattern, open)
	return prefix, isOpen && !meant.MatchString(prefix)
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
