package wire

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
)

const timestampExample = "2026-07-27T12:00:00.123456+00:00"

// isoformat has the date, the time, and the offset's sign, hours, minutes (in two forms) and seconds.
var isoformat = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)[Tt ](\d\d(?::\d\d(?::\d\d(?:[.,]\d+)?)?)?)` +
	`(?:[Zz]|([+-])([01]\d|2[0-3])(?:([0-5]\d)|:([0-5]\d)(?::([0-5]\d)(?:[.,](\d{1,6})\d*)?)?)?)$`)

// ParseTimestamp reads RFC 3339, and whatever Python's isoformat prints for an aware datetime. It keeps the sender's
// offset, and cuts digits below a microsecond. It refuses a time without an offset: a guess would become clock skew.
func ParseTimestamp(s string) (time.Time, error) {
	t, err := time.ParseInLocation(time.RFC3339, s, time.UTC)
	// The time package also takes hours of one digit, and offsets up to 24:60.
	if n := len(s); err != nil || s[12] == ':' || s[n-1] != 'Z' && (s[n-5:] >= "24" || s[n-2:] >= "60") {
		t, err = parseIsoformat(s)
	}
	if err == nil && (min(t.Year(), t.UTC().Year()) < 1 || t.UTC().Year() > 9999) {
		err = errors.New("lies outside the years 0001 to 9999; send a time near the present")
	}
	if err != nil {
		return time.Time{}, fmt.Errorf("%w, for example %q", err, timestampExample)
	}
	return t.Truncate(time.Microsecond), nil
}

func parseIsoformat(s string) (time.Time, error) {
	m := isoformat.FindStringSubmatch(s)
	if m == nil && isoformat.MatchString(s+"Z") {
		return time.Time{}, errors.New("has no offset; end it with Z or an offset like +02:00")
	} else if m == nil {
		return time.Time{}, errors.New("must be an RFC 3339 timestamp with an offset")
	}
	local := m[1] + " " + m[2]
	t, err := time.Parse(time.DateTime[:min(len(local), len(time.DateTime))], local)
	if wrong, is := errors.AsType[*time.ParseError](err); is {
		return t, fmt.Errorf("does not exist%s; send a valid time", wrong.Message)
	}
	offset, err := time.ParseDuration(fmt.Sprintf("%s0%sh0%sm0%s.%ss", m[3], m[4], m[5]+m[6], m[7], m[8]))
	return t.Add(-offset).In(time.FixedZone("", int(offset/time.Second))), err
}

// FormatTimestamp prints as Python's isoformat does: microseconds unless they are 0, and a numeric offset.
func FormatTimestamp(t time.Time) string {
	if _, offset := t.Zone(); offset%60 != 0 { // RFC 3339 has no seconds there
		t = t.UTC()
	}
	return strings.Replace(t.Format("2006-01-02T15:04:05.000000-07:00"), ".000000", "", 1)
}
