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
