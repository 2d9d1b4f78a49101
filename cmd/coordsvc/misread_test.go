package main

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWarnOfLiterals(t *testing.T) {
	for pattern, warns := range map[string]bool{
		"p-{a..c}": true, "p-{eu,us}": true, "p-{0..$N}": true, "p-{0..3": true, "p-[0-3]": true, "p-{0..{1..3}}": true,
		"p-{0..3}": false, "p": false, "p[eu]": false,
	} {
		var said bytes.Buffer
		(&streams{err: &said}).warnOfLiterals(pattern)
		assert.Equal(t, warns, said.Len() > 0, pattern)
	}
}

func TestWarnOfIgnoredVariables(t *testing.T) {
	s := newFakeService(t, answer{status: 200, body: "{}"})
	env := []string{"COORDSVC_GROUP=orders", "COORDSVC_SERVER=" + s.URL}
	_, _, said := execute(t, env, "heartbeat", "--instance-id", "a")
	assert.Equal(t, "coordsvc: COORDSVC_GROUP is ignored; use --group\n", said)
	_, _, said = execute(t, env, "heartbeat", "--instance-id", "a", "--group", "orders")
	assert.Empty(t, said)
}

func TestLength(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"90s": 90 * time.Second, "1d": 24 * time.Hour, "1.5d": 36 * time.Hour, "1d 2h": 26 * time.Hour, "0": 0,
	} {
		var l length
		require.NoError(t, l.Set(text))
		assert.Equal(t, want, time.Duration(l), text)
	}
	for _, text := range []string{"", "5", "-1h", "1w", "d", "99999d"} {
		assert.Error(t, new(length).Set(text), text)
	}
}
