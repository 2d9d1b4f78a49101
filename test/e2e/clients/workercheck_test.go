//go:build clients

package clients_test

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/program"
	"github.com/coordsvc/coordsvc/test/timed"
)

func workerCheck(t *testing.T, flags, worker []string) (report string, code int) {
	t.Helper()
	args := slices.Concat([]string{"worker-check"}, flags, []string{"--"}, worker)
	cmd := exec.CommandContext(t.Context(), program.Current(t), args...)
	cmd.Stderr = t.Output()
	out, _ := cmd.Output() // the code tells
	return string(out), cmd.ProcessState.ExitCode()
}

const basicStories = "--story=lost answer,outage,drain,restart,loss"

// slack is for a worker that must pass. Beside other tests, it gets a minute more for every deadline.
const slack = "--slack=1m"

func passesWorkerCheck(t *testing.T, worker ...string) {
	t.Helper()
	report, code := workerCheck(t, []string{basicStories, slack}, worker)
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
				[]string{program.Python(t), "testdata/careless.py", "placed", c.mistake})
			assert.Equal(t, 1, code)
			assert.Contains(t, report, c.want)
		})
	}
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
			args := append([]string{program.Python(t), "testdata/careless.py"}, strings.Fields(mistakes)...)
			report, code := workerCheck(t, []string{basicStories}, args)
			assert.Equal(t, 1, code)
			for _, line := range want {
				assert.Contains(t, report, "FAIL  "+line)
			}
			failsAll := regexp.MustCompile("no-timeout|later").MatchString(mistakes)
			if timed.On() && !failsAll { // a busy machine can fail further stories
				assert.Len(t, regexp.MustCompile("(?m)^FAIL").FindAllString(report, -1), len(want), report)
			}
		})
	}
}
