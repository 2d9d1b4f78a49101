package parse

import (
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// Length parses a duration like spelling.Duration, but rejects a negative one.
func Length(text string) (time.Duration, error) {
	d, err := spelling.Duration(text)
	if d < 0 {
		return 0, fmt.Errorf("%q is negative; give a duration such as 30s, 5m, 2h or 1d", text)
	}
	return d, err
}

// DurationVar defines a flag that spelling.Duration reads.
func DurationVar(flags *pflag.FlagSet, to *time.Duration, name string, byDefault time.Duration, usage string) {
	*to = byDefault
	flags.Var(durationFlag{to, spelling.Duration}, name, usage)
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
