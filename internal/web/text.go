package web

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

func coarseAge(d time.Duration) string {
	switch {
	case d < time.Minute:
		return "under a minute"
	case d < time.Hour:
		return strconv.Itoa(int(d/time.Minute)) + " min"
	case d < 48*time.Hour:
		return strconv.Itoa(int(d/time.Hour)) + " h"
	}
	return strconv.Itoa(int(d/(24*time.Hour))) + " d"
}

// clockText formats a time of day in UTC, with the date unless that is today.
func clockText(now, t time.Time) string {
	today := now.UTC().Format(time.DateOnly) == t.UTC().Format(time.DateOnly)
	return t.UTC().Format(pick(today, time.TimeOnly, "2 Jan 15:04"))
}

// durationText formats a duration for display: "850 ms", "5.2 s", "12 s", "3 min 20 s", "1 h 5 min".
func durationText(d time.Duration) string {
	switch {
	case d < time.Second:
		return strconv.FormatInt(d.Milliseconds(), 10) + " ms"
	case d < 10*time.Second:
		return strconv.FormatFloat(d.Seconds(), 'f', 1, 64) + " s"
	case d < time.Minute:
		return strconv.Itoa(int(math.Round(d.Seconds()))) + " s"
	case d < time.Hour:
		return twoUnits(d.Round(time.Second), time.Minute, "min", time.Second, "s")
	}
	return twoUnits(d, time.Hour, "h", time.Minute, "min")
}

func twoUnits(d, big time.Duration, bigName string, small time.Duration, smallName string) string {
	t := strconv.FormatInt(int64(d/big), 10) + " " + bigName
	if rest := d % big / small; rest > 0 {
		t += " " + strconv.FormatInt(int64(rest), 10) + " " + smallName
	}
	return t
}

func signedDuration(d time.Duration) string {
	if d <= -time.Millisecond {
		return "−" + durationText(-d)
	}
	return "+" + durationText(max(d, 0))
}

// capitalise capitalises the first letter, unless a setting's name such as min_workers begins the text. It is only for
// our own words, which are ASCII.
func capitalise(s string) string {
	if first, _, _ := strings.Cut(s, " "); s == "" || strings.Contains(first, "_") {
		return s
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

func countNoun(n int, one, many string) string { return spelling.Count(n, one, many) }

// joinFirst joins the first limit names, and appends the number of the rest.
func joinFirst(names []string, limit int) string {
	if len(names) <= limit {
		return strings.Join(names, ", ")
	}
	return strings.Join(names[:limit], ", ") + " and " + strconv.Itoa(len(names)-limit) + " more"
}

// elementID returns a stable HTML id for some names, whatever characters they contain.
func elementID(prefix string, parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return prefix + "-" + hex.EncodeToString(sum[:6])
}

// enumWords replaces the underscores in an enumeration value by spaces.
func enumWords[S ~string](value S) string { return strings.ReplaceAll(string(value), "_", " ") }

func decimal(n uint64) string { return strconv.FormatUint(n, 10) }

func behindText(seconds float64) string {
	return durationText(time.Duration(min(seconds, 9e9) * float64(time.Second)))
}

// These Unicode isolates keep a right-to-left name from reordering its sentence, where <bdi> is not available.
const isolate, popIsolate = "\u2068", "\u2069"

// shortName truncates a name for use in a sentence.
func shortName(name string) string {
	const most = 60
	if runes := []rune(name); len(runes) > most {
		name = string(runes[:most-1]) + "…"
	}
	return isolate + name + popIsolate
}

func formatThousands(n int) string { return spelling.WithCommas(n) }
