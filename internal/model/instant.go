package model

import "time"

// Representable returns the nearest instant that RFC 3339 and JSON can express. A sender's time lies in the years 1 to
// 9999, but adding a window or a clock's offset can move it out of them.
func Representable(t time.Time) time.Time {
	first := time.Time{}.Add(time.Microsecond) // the zero time means "absent"
	last := time.Date(9999, time.December, 31, 23, 59, 59, 999_999_000, time.UTC)
	switch {
	case t.Before(first):
		return first
	case t.After(last):
		return last
	case t.Year() != t.UTC().Year(): // its own zone may be in the year 0 or 10000
		return t.UTC()
	}
	return t
}

// Later returns the later of two instants.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// Earlier returns the earlier of two instants.
func Earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// OptionalTime returns nil for the zero time, so that JSON omits it.
func OptionalTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}
