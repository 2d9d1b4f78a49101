package spelling

import "strconv"

// WithCommas formats a number with thousands separators.
func WithCommas(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// Count formats a number with its noun, as in "1 crash" or "1,200 crashes".
func Count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return WithCommas(n) + " " + many
}

// CountIs begins a phrase, as in "1 worker is" or "1,200 workers are".
func CountIs(n int, noun string) string { return Count(n, noun+" is", noun+"s are") }
