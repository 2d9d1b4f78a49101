package wire

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

const timestampExample = "2026-07-27T12:00:00.123456+00:00"

// ParseTimestamp reads RFC 3339, and what Python, Ruby and Java print for a time with a zone. It keeps the sender's
// offset, and cuts digits below a microsecond. It refuses a time without an offset: a guess would become clock skew.
func ParseTimestamp(s string) (time.Time, error) {
	t, err := time.ParseInLocation(time.RFC3339, s, time.UTC)
	if err != nil {
		s = withPlainZone(strings.ToUpper(strings.Replace(s, " ", "T", 1)))
		t, err = parseLayouts(s)
	}
	switch _, offset := t.Zone(); {
	case err != nil:
	// The time package also takes hours of one digit, and offsets up to 24:60.
	case s[12] < '0' || s[12] > '9', max(offset, -offset) >= 24*3600, hasSixtyInOffset(s):
		err = errTimestamp
	case strings.HasPrefix(s, "0000"), t.Unix() < firstSecond, t.Unix() > lastSecond:
		err = errors.New("lies outside the years 0001 to 9999; send a time near the present")
	default:
		return t.Add(-time.Duration(t.Nanosecond()) % time.Microsecond), nil // Truncate is much slower
	}
	return time.Time{}, fmt.Errorf("%w, for example %q", err, timestampExample)
}

// withPlainZone rewrites Ruby's "12:00:00 +0100" and "12:00:00 UTC", and Java's "12:00:00+01:00[Europe/Berlin]".
func withPlainZone(s string) string {
	if i := strings.IndexByte(s, '['); i > 0 && strings.HasSuffix(s, "]") {
		s = s[:i]
	}
	return rubyZones.Replace(s)
}

var rubyZones = strings.NewReplacer(" +", "+", " -", "-", " UTC", "Z") //nolint:gochecknoglobals // constant

var errTimestamp = errors.New("must be an RFC 3339 timestamp with an offset")

// The years 0001 to 9999 of UTC, in Unix time.
const firstSecond, lastSecond = -62135596800, 253402300799

func hasSixtyInOffset(s string) bool {
	if !strings.Contains(s, "60") {
		return false
	}
	zone := s[strings.LastIndexAny(s, "+-Zz"):]
	return len(zone) > len("+00") && strings.Contains(zone[len("+00"):min(len(zone), len("+00:00:00"))], "60")
}

func parseLayouts(s string) (time.Time, error) {
	var fraction time.Duration // of the offset's seconds, for which there is no layout
	if i := strings.LastIndexAny(s, ".,"); i > len(time.DateTime) {
		sign := s[i-9 : i-8]
		digits := s[i+1:]
		if (sign == "+" || sign == "-") && digits != "" && strings.Trim(digits, "0123456789") == "" {
			d, _ := time.ParseDuration(sign + "0." + digits[:min(len(digits), 6)] + "s") // only digits
			s = s[:i]
			fraction = d
		}
	}
	for _, clock := range []string{"15:04:05", "15:04", "15"} {
		for _, zone := range []string{"Z07:00", "Z0700", "Z07", "Z07:00:00", ""} {
			t, err := time.ParseInLocation("2006-01-02T"+clock+zone, s, time.UTC)
			if wrong, is := errors.AsType[*time.ParseError](err); is && strings.HasSuffix(wrong.Message, "range") {
				return t, fmt.Errorf("does not exist%s; send a valid time", wrong.Message)
			} else if err == nil && zone == "" {
				return t, errors.New("has no offset; end it with Z or an offset like +02:00")
			} else if err == nil {
				return t.Add(-fraction), nil
			}
		}
	}
	return time.Time{}, errTimestamp
}

// FormatTimestamp prints as Python's isoformat does: microseconds unless they are 0, and a numeric offset.
func FormatTimestamp(t time.Time) string {
	if _, offset := t.Zone(); offset%60 != 0 { // RFC 3339 has no seconds there
		t = t.UTC()
	}
	return strings.Replace(t.Format("2006-01-02T15:04:05.000000-07:00"), ".000000", "", 1)
}
