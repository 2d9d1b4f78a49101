package parse

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

var days = regexp.MustCompile(`^(\d{1,4}(?:\.\d+)?)d`)

// Duration reads a duration of Go, such as 2h30m. It may begin with days, and have spaces.
func Duration(text string) (time.Duration, error) {
	rest := strings.Join(strings.Fields(text), "")
	var whole time.Duration
	if found := days.FindStringSubmatch(rest); found != nil {
		n, _ := strconv.ParseFloat(found[1], 64) // the pattern allows only numbers
		whole = time.Duration(n * float64(24*time.Hour))
		rest = cmp.Or(rest[len(found[0]):], "0s")
	}
	d, err := time.ParseDuration(rest)
	if err != nil || whole > 0 && (d < 0 || d > math.MaxInt64-whole) {
		return 0, fmt.Errorf("%q is not a duration with a unit, such as 500ms, 15s, 2h or 1d", text)
	}
	return whole + d, nil
}

// Length is like Duration, but refuses a negative one.
func Length(text string) (time.Duration, error) {
	d, err := Duration(text)
	if d < 0 {
		return 0, fmt.Errorf("%q is negative; give a duration such as 30s, 5m, 2h or 1d", text)
	}
	return d, err
}

// DurationVar defines a flag that Duration reads.
func DurationVar(flags *pflag.FlagSet, to *time.Duration, name string, byDefault time.Duration, usage string) {
	*to = byDefault
	flags.Var(durationFlag{to, Duration}, name, usage)
}

// LengthVar defines a flag that Length reads.
func LengthVar(flags *pflag.FlagSet, to *time.Duration, name string, byDefault time.Duration, usage string) {
	*to = byDefault
	flags.Var(durationFlag{to, Length}, name, usage)
}

type durationFlag struct {
	to   *time.Duration
	read func(string) (time.Duration, error)
}

// Set implements pflag.Value.
func (f durationFlag) Set(text string) (err error) {
	*f.to, err = f.read(text)
	return err
}

// String implements pflag.Value.
func (f durationFlag) String() string {
	if *f.to == 0 { // so that the help shows no default
		return "0"
	}
	return f.to.String()
}

// Type implements pflag.Value.
func (durationFlag) Type() string { return "duration" }
