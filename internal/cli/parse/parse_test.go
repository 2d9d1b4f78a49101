package parse

import (
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

func TestDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"90s": 90 * time.Second, "1d": 24 * time.Hour, "1.5d": 36 * time.Hour, "1d 2h": 26 * time.Hour, "0": 0,
		" 15 s\r\n": 15 * time.Second, "-1h": -time.Hour,
	} {
		got, err := spelling.Duration(text)
		require.NoError(t, err)
		assert.Equal(t, want, got, text)
	}
	for _, text := range []string{"", "5", "1w", "d", "99999d", "1d-2h", "9999d2562047h"} {
		_, err := spelling.Duration(text)
		assert.ErrorContains(t, err, "is not a duration", text)
	}
}

func TestLength_RefusesANegativeDuration(t *testing.T) {
	_, err := Length("-1h")
	assert.ErrorContains(t, err, "negative")
}

func TestList(t *testing.T) {
	for text, want := range map[string][]string{
		"a,b": {"a", "b"}, " a , b, ": {"a", "b"}, "a,\r\nb\n": {"a", "b"}, `"a,b", "c"`: {"a,b", "c"}, `a"b`: {`a"b`},
		"": nil,
	} {
		assert.Equal(t, want, List(text), text)
	}
}

func TestListVar_AddsUpRepeatsAndKeepsEmptyItems(t *testing.T) {
	var got []string
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	ListVar(flags, &got, "each", "")
	require.NoError(t, flags.Parse([]string{"--each", "a, b", "--each", "c,"}))
	assert.Equal(t, []string{"a", "b", "c", ""}, got)
}

func TestSize(t *testing.T) {
	for text, want := range map[string]int64{"512Mi": 512 << 20, "2 GiB": 2 << 30, "16Ki": 16 << 10, "7": 7} {
		got, err := Size(text)
		require.NoError(t, err)
		assert.Equal(t, want, got, text)
	}
	for _, text := range []string{"512M", "512MB", "Mi", "1i", "-1Ki"} {
		_, err := Size(text)
		assert.ErrorContains(t, err, "is not a size", text)
	}
}
