//go:build clients

package clients_test

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
	"github.com/coordsvc/coordsvc/test/timed"
)

const stories = "testdata/stories/"

// ourClients return the command of a worker of one kind: placed, preparing, elected, reporting, staged, stepping,
// "limited steps" or "limited loads". All but the agent also have the kind "two groups".
var ourClients = map[string]func(t *testing.T, kind string) []string{
	"Go": func(t *testing.T, kind string) []string {
		t.Helper()
		return []string{goWorker.path(t, "stories"), kind}
	},
	"Python": func(t *testing.T, kind string) []string {
		t.Helper()
		return pythonWorker(t, pythonPackage, kind)
	},
	"TypeScript": func(t *testing.T, kind string) []string {
		t.Helper()
		modules := t.TempDir()
		require.NoError(t, os.Symlink(compiledTypeScript(t), filepath.Join(modules, "coordsvc")))
		return []string{"env", "NODE_PATH=" + modules, "node", stories + "worker.cjs", kind}
	},
	"Java": func(t *testing.T, kind string) []string {
		t.Helper()
		return javaProgram(t, "Stories", kind)
	},
	"agent": func(t *testing.T, kind string) []string {
		t.Helper()
		return append(agentWorker(program.Current(t), kind), runtime.GOOS)
	},
}

func pythonWorker(t *testing.T, source, kind string) []string {
	t.Helper()
	python := program.Python(t)
	return []string{"env", "PYTHONPATH=" + source + "/src", python, "-W", "error", stories + "worker.py", kind}
}

func agentWorker(binary, kind string) []string {
	if kind == "staged" {
		flags := strings.Fields("agent --each s --staged --probe-listen 127.0.0.1:0 --log-level info --")
		return slices.Concat([]string{binary}, flags, []string{stories + "staged.sh"})
	}
	const turn = "echo enter; sleep 0.3; echo leave"
	limited := []string{binary, "agent", "--each", "s-{0..5}", "--at-once", "2"}
	switch kind {
	case "preparing":
		return []string{binary, "agent", "--each", "s", "--prepare", "--", stories + "preparing.sh"}
	case "erring":
		const try = `echo try $COORDSVC_FENCING_TOKEN; test -e "$NEEDS" && echo done $COORDSVC_FENCING_TOKEN`
		return []string{binary, "agent", "--each", "s", "--every", "200ms", "--", "sh", "-c", try}
	case "copying":
		const wrap = `printf '[%s]' "$COORDSVC_CHECKPOINT" >"$COORDSVC_CHECKPOINT_FILE"`
		return []string{binary, "agent", "--each", "v-{..}", "--every=24h", "--", "sh", "-c", wrap}
	case "daily":
		return []string{binary, "agent", "--each", "s", "--every=24h", "--step-timeout=3s", "--", stories + "daily.sh"}
	case "stepping":
		return []string{binary, "agent", "--each", "s", "--every", "3s", "--", stories + "step.sh"}
	case "limited steps":
		return append(limited, "--every", "1ms", "--", "sh", "-c", turn)
	case "limited loads":
		return append(limited, "--staged", "--", "sh", "-c", turn+`; curl -sS -X POST "$COORDSVC_AGENT/ready"; sleep 600`)
	}
	flags := map[string]string{
		"placed": "--each s-{0..1},t-{..}", "elected": "--elect chief",
		"reporting": "--instance-id w --subscriptions s",
	}
	return slices.Concat([]string{binary, "agent"}, strings.Fields(flags[kind]), []string{"--", stories + "job.sh"})
}

// A story that is added to worker-check binds every client: each must pass it with at least one kind of worker.
// Only `make timed` checks the deadlines that users get.
func TestEveryClientPassesEveryStory(t *testing.T) {
	t.Parallel()
	flags := []string{"--strict"}
	if !timed.On() {
		flags = append(flags, slack)
	}
	// They mostly wait, and are the longest. Parallel subtests would begin only after all other tests.
	var all sync.WaitGroup
	defer all.Wait()
	for name, command := range ourClients {
		all.Go(func() { t.Run(name, func(t *testing.T) { passEveryStory(t, flags, command) }) })
	}
}

func passEveryStory(t *testing.T, flags []string, command func(*testing.T, string) []string) {
	t.Helper()
	var reports strings.Builder
	onlyStory := map[string]string{
		"placed": "", "elected": "", "reporting": "", "preparing": "prepare",
		"stepping": "asked to stop,checkpoint,period,run now,waiting step,finishing step",
	}
	for kind, only := range onlyStory {
		report, code := workerCheck(t, slices.Concat(flags, []string{"--story=" + only}), command(t, kind))
		assert.Zero(t, code, "%s:\n%s", kind, report)
		reports.WriteString(report)
	}
	for _, skipped := range regexp.MustCompile("(?m)^skip +(.*?):").FindAllStringSubmatch(reports.String(), -1) {
		assert.Contains(t, reports.String(), "ok    "+skipped[1]+"\n")
	}
}
