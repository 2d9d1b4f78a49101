//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// loggingProgram logs the time of each step. After SIGTERM, it works on until it may finish.
const loggingProgram = `trap 'echo stopping; stopping=1' TERM; date -Ins >>"$dir/log"; echo up
until [ "$stopping" ] && [ -e "$dir/finish" ]; do date -Ins >>"$dir/log"; sleep 0.05; done`

// loggedWork returns the times of a program's first and last step.
func (w *wrapped) loggedWork() (first, last time.Time) {
	w.t.Helper()
	text, err := os.ReadFile(filepath.Join(w.dir, "log"))
	require.NoError(w.t, err)
	lines := strings.Fields(string(text))
	return parseTime(w.t, lines[0]), parseTime(w.t, lines[len(lines)-1])
}

func parseTime(t *testing.T, text string) time.Time {
	t.Helper()
	at, err := time.Parse(time.RFC3339, text)
	require.NoError(t, err)
	return at
}

// shownRun is a row of the table Runs.
type shownRun struct {
	text        string
	from, until time.Time
}

func shownRuns(t *testing.T, page string) (oldestFirst []shownRun) {
	t.Helper()
	for _, row := range slices.Backward(regexp.MustCompile(`(?s)<tr id="run-.*?</tr>`).FindAllString(page, -1)) {
		times := regexp.MustCompile(`datetime="(.*?)"`).FindAllStringSubmatch(row, -1)
		run := shownRun{text: tags.ReplaceAllString(row, ""), from: parseTime(t, times[0][1])}
		if len(times) > 1 {
			run.until = parseTime(t, times[1][1])
		}
		oldestFirst = append(oldestFirst, run)
	}
	return oldestFirst
}

func TestASubscriptionsPageAgreesWithItsProgramsLogs(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), "--heartbeat-timeout", "8s")
	s.prints("workload", "set", "default", "alert_after=1s")
	const page = "/subscriptions/invoices"
	start := func(id string, flags ...string) *wrapped {
		return wrap(t, s.url, id, loggingProgram, append(flags, "--subscriptions", "invoices")...)
	}
	crash := func(w *wrapped) {
		w.awaitLine("up")
		w.signal(syscall.SIGKILL)
		w.awaitExit()
	}

	first := start("w")
	crash(first)
	s.awaitEvents("subscription.orphaned", 1)
	replacement := start("spare", "--replacement")
	replacement.awaitLine("up")

	returned := start("w")
	replacement.awaitLine("stopping")
	time.Sleep(2 * time.Second) // an overlap must be longer than the page's rounding
	assert.Regexp(t, `Runs on ?spare-\w+ .* w waits for the hand-back`, s.reads(page, "part-subscription"))
	replacement.letFinish()
	crash(returned)
	s.awaitEvents("subscription.orphaned", 2)

	last := start("w")
	last.awaitLine("up")
	html := s.fetch(page, nil).text
	runs := shownRuns(t, html)
	require.Len(t, runs, 4)
	var previousStep time.Time
	for i, program := range []*wrapped{first, replacement, returned, last} {
		run := runs[i]
		firstStep, lastStep := program.loggedWork()
		assert.WithinRange(t, run.from, previousStep.Truncate(time.Second), firstStep, run.text)
		assert.Contains(t, run.text, []string{"stale", "handed back", "stale", "open"}[i])
		if i > 0 {
			assert.WithinRange(t, runs[i-1].until, runs[i-1].from, run.from, "the runs don't overlap")
		}
		if program == replacement {
			assert.False(t, run.until.Before(lastStep.Truncate(time.Second)), "it worked until the end of its drain")
		}
		previousStep = lastStep
	}
	since := regexp.MustCompile(`(?s)>Since<.*?datetime="(.*?)"`).FindStringSubmatch(html)
	assert.Equal(t, runs[3].from, parseTime(t, since[1]))
	assert.Contains(t, runs[3].text, "after a gap of")
	assert.Contains(t, s.reads(page, "part-incidents"), "Resolved")
	assert.Contains(t, s.reads("/orphans?state=resolved", "part-orphans"), "taken over by spare-")

	history := s.prints("workload", "history", "default", "invoices")
	assert.Regexp(t, `w .* stale .* spare-.* handed back .* w .* stale .* inc_`, history)
	inAPI := s.get("/v1/groups/default/subscriptions/invoices")["runs"]
	assert.Len(t, inAPI, len(runs))
}
