package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestExitCode_WrongUsageHasItsExitCode(t *testing.T) {
	for _, args := range [][]string{
		{"serv"},
		{"serve", "--no-such-flag"},
		{"serve", "surplus"},
		{"serve", "--listen", "nowhere"},
		{"heartbeat"},
		{"shutdown", "--instance-id", "a", "--metadata", "[1]"},
		{"heartbeat", "--instance-id", "a", "--label", "x"},
		{"heartbeat", "--instance-id", "a", "--server", "nonsense"},
		{"demo", "--heartbeat-timeout", "1ms"},
		{"agent", "--instance-id", "a", "--stop-signal", "NONE", "--", "true"},
		{"agent", "--instance-id", "a", "--stop-signal", "STOP", "--", "true"},
		{"agent", "--elect", "e", "--once", "--recycle", "--", "true"},
		{"agent", "--elect", "e", "--staged", "--", "true"},
		{"agent", "--each", "s", "--ready-after", "-1s", "--", "true"},
		{"agent", "--each", "s", "--probe-listen", "8081", "--", "true"},
		{"worker-check", "--story", "none", "--", "true"},
		{"worker-check", "--parallel", "-1", "--", "true"},
	} {
		code, _, errOut := execute(t, nil, args...)
		assert.Equal(t, exitUsage, code, "%v: %s", args, errOut)
	}
}
