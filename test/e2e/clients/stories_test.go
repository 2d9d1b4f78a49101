//go:build e2e

package clients_test

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

const stories = "testdata/stories/"

// ourClients return the command of a worker of one kind: placed, preparing, elected, reporting or staged.
// All but the agent also have the kind "two groups".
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
	python := program.SystemPython(t)
	return []string{"env", "PYTHONPATH=" + source + "/src", python, "-W", "error", stories + "worker.py", kind}
}

func agentWorker(binary, kind string) []string {
	if kind == "staged" {
		flags := strings.Fields("agent --each s --staged --probe-listen 127.0.0.1:0 --log-level info --")
		return slices.Concat([]string{binary}, flags, []string{stories + "staged.sh"})
	}
	if kind == "preparing" {
		return []string{binary, "agent", "--each", "s", "--prepare", "--", stories + "preparing.sh"}
	}
	flags := map[string]string{
		"placed": "--each s-{0..1},t-{..}", "elected": "--elect chief",
		"reporting": "--instance-id w --subscriptions s --stop-on-lost",
	}
	return slices.Concat([]string{binary, "agent"}, strings.Fields(flags[kind]), []string{"--", stories + "job.sh"})
}

// A story that is added to worker-check binds every client: each must pass it with at least one kind of worker.
// The stories measure times, and keep two cores busy. So no other test runs meanwhile.
func TestEveryClientPassesEveryStory(t *testing.T) {
	for name, command := range ourClients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var reports strings.Builder
			skips := regexp.MustCompile("(?m)^skip +(.*?):")
			onlyStory := map[string]string{"placed": "", "elected": "", "reporting": "", "preparing": "prepare"}
			for kind, only := range onlyStory {
				report, code := workerCheck(t, []string{"--strict", "--story=" + only}, command(t, kind))
				assert.Zero(t, code, "%s:\n%s", kind, report)
				reports.WriteString(report)
			}
			for _, skipped := range skips.FindAllStringSubmatch(reports.String(), -1) {
				assert.Contains(t, reports.String(), "ok    "+skipped[1]+"\n")
			}
		})
	}
}

// The released clients have faults that the newer stories were written for.
func TestWorkerCheckOnlyWarnsOfTheReleasedClients(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		command func(*testing.T) []string
		warns   []string
	}{
		"Python": {
			func(t *testing.T) []string {
				t.Helper()
				return pythonWorker(t, program.Baseline.Source(t, "clients/python"), "placed")
			},
			[]string{"foreign answers", "cut off and continue", "same id"},
		},
		"agent": {
			func(t *testing.T) []string {
				t.Helper()
				return agentWorker(program.Baseline.Coordsvc(t), "elected")
			},
			[]string{"standby", "slow leader"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report, code := workerCheck(t, []string{"--story", strings.Join(c.warns, ",")}, c.command(t))
			assert.Zero(t, code)
			assert.Len(t, regexp.MustCompile("(?m)^warn").FindAllString(report, -1), len(c.warns), report)
		})
	}
}
