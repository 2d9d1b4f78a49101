//go:build e2e

package clients_test

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/program"
)

func workerCheck(t *testing.T, flags, worker []string) (report string, code int) {
	t.Helper()
	args := slices.Concat([]string{"worker-check"}, flags, []string{"--"}, worker)
	cmd := exec.CommandContext(t.Context(), program.Current(t), args...)
	cmd.Stderr = t.Output()
	out, _ := cmd.Output() // the code tells
	return string(out), cmd.ProcessState.ExitCode()
}

func basicCheck(t *testing.T, worker ...string) (report string, code int) {
	t.Helper()
	return workerCheck(t, []string{"--story", "lost answer,outage,drain,restart,loss"}, worker)
}

func passesWorkerCheck(t *testing.T, worker ...string) {
	t.Helper()
	report, code := basicCheck(t, worker...)
	assert.Equal(t, "ok    start\nok    lost answer\nok    outage\nok    drain\nok    restart\nok    loss\n", report)
	assert.Zero(t, code)
}

func TestWorkerCheckPassesAWorkerOfWhichOnlyOneCopyCanRun(t *testing.T) {
	t.Parallel()
	program.Need(t, "flock")
	lock := t.TempDir() + "/lock"
	passesWorkerCheck(t, "flock", "--nonblock", "--no-fork", lock, goWorker.path(t, "stories"), "reporting")
}

func TestWorkerCheckNamesWhatAPlacedWorkerGotWrong(t *testing.T) {
	t.Parallel()
	for story, c := range map[string]struct{ mistake, want string }{
		"prepare": {"eager", `it reported "s" before it had a token`},
		"members": {"restart-all", `it restarted "t-check-1" when another member came or went`},
		"cordon":  {"exit-on-empty", "after an empty list"},
	} {
		t.Run(story, func(t *testing.T) {
			t.Parallel()
			report, code := workerCheck(t, []string{"--strict", "--story", story},
				[]string{program.SystemPython(t), "testdata/careless.py", "placed", c.mistake})
			assert.Equal(t, 1, code)
			assert.Contains(t, report, c.want)
		})
	}
}

// Beside the parallel tests, this worker could get too little processor time to retry too often.
func TestWorkerCheckNamesAWorkerThatRetriesAtOnce(t *testing.T) {
	worker := []string{program.SystemPython(t), "testdata/careless.py", "no-backoff"}
	report, code := workerCheck(t, []string{"--story", "outage"}, worker)
	assert.Equal(t, 1, code)
	assert.Contains(t, report, "FAIL  outage: it sent")
}

func TestWorkerCheckNamesWhatAWorkerGotWrong(t *testing.T) {
	t.Parallel()
	for mistakes, want := range map[string][]string{
		"no-timeout no-incarnation": {"start: the heartbeat has no incarnation", "lost answer: no heartbeat followed"},
		"exit-on-lost":              {"loss: the program has ended"},
		"refused-later":             {"outage: the service refused the heartbeat"},
		"no-signal same-incarnation no-lost": {
			"drain: it ended without POST", "restart: the incarnation is", "loss: it still reports",
		},
		"placed no-finished old-list": {`drain: it ended without "finished"`, `loss: it started "s" from a late answer`},
		"refused":                     {"start: the service refused the heartbeat"},
	} {
		t.Run(mistakes, func(t *testing.T) {
			t.Parallel()
			args := append([]string{program.SystemPython(t), "testdata/careless.py"}, strings.Fields(mistakes)...)
			report, code := basicCheck(t, args...)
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
