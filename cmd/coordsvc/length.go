package main

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// length is a duration as operators type it: it may begin with days.
type length time.Duration

var days = regexp.MustCompile(`^(\d{1,4}(?:\.\d+)?)d`)

// Set implements pflag.Value.
func (l *length) Set(text string) error {
	text = strings.ReplaceAll(text, " ", "")
	var whole time.Duration
	if found := days.FindStringSubmatch(text); found != nil {
		n, _ := strconv.ParseFloat(found[1], 64) // the pattern allows only numbers
		whole = time.Duration(n * float64(24*time.Hour))
		text = orDefault(text[len(found[0]):], "0s")
	}
	rest, err := time.ParseDuration(text)
	if err != nil || rest < 0 {
		return errors.New("give a duration such as 30s, 5m, 2h or 1d")
	}
	*l = length(whole + rest)
	return nil
}

// String implements pflag.Value.
func (l *length) String() string {
	if *l == 0 { // so that the help shows no default
		return "0"
	}
	return time.Duration(*l).String()
}

// Type implements pflag.Value.
func (l *length) Type() string { return "duration" }
