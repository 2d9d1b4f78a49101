//go:build e2e

package clients_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/program"
)

// workerCheck makes the test parallel, so the checks wait until the handovers are measured.
func workerCheck(t *testing.T, worker ...string) (report string, code int) {
	t.Helper()
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), program.Current(t), append([]string{"worker-check", "--"}, worker...)...)
	cmd.Stderr = t.Output()
	out, _ := cmd.Output() // the code tells
	return string(out), cmd.ProcessState.ExitCode()
}

func passesWorkerCheck(t *testing.T, worker ...string) {
	t.Helper()
	report, code := workerCheck(t, worker...)
	assert.Equal(t, "ok    start\nok    lost answer\nok    outage\nok    drain\nok    restart\nok    loss\n", report)
	assert.Zero(t, code)
}

func TestWorkerCheckPassesTheAgentAndSoTheGoClientWithHandlers(t *testing.T) {
	passesWorkerCheck(t, program.Current(t), "agent", "--each", "bot-{0..3}", "--", "sleep", "600")
}

func TestWorkerCheckNamesWhatAWorkerGotWrong(t *testing.T) {
	t.Parallel()
	for mistakes, want := range map[string][]string{
		"no-timeout no-incarnation": {"start: the heartbeat has no incarnation", "lost answer: no heartbeat followed"},
		"exit-on-lost":              {"loss: the program has ended"},
		"refused-later":             {"outage: the service refused the heartbeat"},
		"no-backoff no-signal same-incarnation no-lost": {
			"outage: it sent", "drain: it ended without POST", "restart: the incarnation is", "loss: it still reports",
		},
		"placed no-finished old-list": {`drain: it ended without "finished"`, `loss: it started "s" from a late answer`},
		"refused":                     {"start: the service refused the heartbeat"},
	} {
		t.Run(mistakes, func(t *testing.T) {
			args := append([]string{program.SystemPython(t), "testdata/careless.py"}, strings.Fields(mistakes)...)
			report, code := workerCheck(t, args...)
			assert.Equal(t, 1, code)
			for _, line := range want {
				assert.Contains(t, report, "FAIL  "+line)
			}
			if !regexp.MustCompile("no-timeout|later").MatchString(mistakes) { // those fail whatever follows
				assert.Len(t, regexp.MustCompile("(?m)^FAIL").FindAllString(report, -1), len(want), report)
			}
		})
	}
}
