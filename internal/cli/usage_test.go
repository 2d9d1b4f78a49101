package cli

import (
	"strings"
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
		{"agent", "--each", "sync-{eu,us}", "--", "true"},
		{"agent", "--instance-id", "a", "--subscriptions", "sync-{eu,ap,us}", "--", "true"},
		{"agent", "--each", "s"},
		{"agent", "--each", "bot-0", "bot-1", "--", "true"},
		{"workload", "show", "g", "--condition", "down"},
		{"workload", "pause", "g", "s"},
		{"workload", "pause", "g", "--reason", "x"},
		{"workload", "pause", "g", "s", "--reason", "x", "--for", "1w"},
		{"workload", "resume", "g", "s", "--all"},
		{"workload", "wait", "g", "--version", ""},
		{"status", "-o", "yaml"},
		{"status", "--server", ","},
		{"events", "--since", "yesterday"},
		{"store", "backup", "/"},
		{"worker-check", "--story", "none", "--", "true"},
		{"worker-check", "--parallel", "-1", "--", "true"},
	} {
		code, _, errOut := execute(t, nil, args...)
		assert.Equal(t, exitUsage, code, "%v: %s", args, errOut)
	}
}

func TestWrongUsage_SuggestsACommand(t *testing.T) {
	for line, want := range map[string]string{
		"stauts": "did you mean `coordsvc status`?", "stauts --group g": "did you mean `coordsvc status`?",
		"show g": "did you mean `coordsvc workload show`?", "webhooks": "did you mean `coordsvc webhook`?",
		"workload aply": "did you mean `coordsvc workload apply`?", "frobnicate": "see `coordsvc --help`",
		"workload list": "did you mean `coordsvc groups`?", "alerts": "did you mean `coordsvc alarms`?",
		"orphans dismis":   "did you mean `coordsvc orphans dismiss`?",
		"orphans dismis s": "did you mean `coordsvc orphans dismiss`?",
	} {
		_, _, errOut := execute(t, nil, strings.Fields(line)...)
		assert.Contains(t, errOut, want, line)
	}
}

func TestRootCommand_PrintsTheVersion(t *testing.T) {
	_, out, _ := execute(t, nil, "--version")
	assert.Contains(t, out, "coordsvc v1\n")
}
