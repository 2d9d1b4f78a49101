package ranges

import (
	"cmp"
	"slices"
	"strings"
)

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// Compare orders names in natural order: partition-2 comes before partition-10.
func Compare(a, b string) int {
	common := 0
	for common < len(a) && common < len(b) && a[common] == b[common] {
		common++
	}
	for common > 0 && isDigit(a[common-1]) {
		common--
	}
	a, b = a[common:], b[common:]
	if m, n := leadingNumber(a), leadingNumber(b); m != "" && n != "" && m != n { // the usual case needs no keys
		return cmp.Or(cmp.Compare(len(m), len(n)), cmp.Compare(m, n))
	}
	return cmp.Compare(SortKey(a), SortKey(b))
}

func leadingNumber(s string) string {
	digits := 0
	for digits < len(s) && isDigit(s[digits]) {
		digits++
	}
	return s[:digits]
}

// SortKey returns a key whose bytes sort as Compare orders the names. Different names have different keys.
func SortKey(name string) string {
	var key strings.Builder
	key.Grow(len(name) + 4)
	for name != "" {
		digits := len(leadingNumber(name))
		if digits > 0 { // a longer number is a larger one
			key.WriteByte('0')
			key.WriteRune(rune('0' + digits))
		}
		next := max(digits, 1)
		key.WriteString(name[:next])
		name = name[next:]
	}
	return key.String()
}

// First returns the first n names by Compare. For a small n, it is much faster than a sort.
func First(names []string, n int) (first []string) {
	for _, name := range names {
		if len(first) < n || n > 0 && Compare(name, first[n-1]) < 0 {
			at, _ := slices.BinarySearchFunc(first, name, Compare)
			first = slices.Insert(first, at, name)
			first = first[:min(len(first), n)]
		}
	}
	return first
}
