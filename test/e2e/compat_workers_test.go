//go:build e2e && engines && compat

package e2e

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// releasedWorkers return the command of a worker in testdata/released, on each package of the baseline. The worker
// takes "serve" or "elect". It prints "begin", a name and its token, and later "stop" and the name.
var releasedWorkers = map[string]func(*testing.T) []string{
	"Go": func(t *testing.T) []string {
		t.Helper()
		source, err := filepath.Abs("testdata/released/worker.go")
		require.NoError(t, err)
		worker := filepath.Join(t.TempDir(), "worker")
		build := exec.CommandContext(t.Context(), "go", "build", "-ldflags", "-s -w", "-o", worker, source)
		build.Dir = program.BaselineSource(t, ".")
		out, err := build.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return []string{worker}
	},
	"Python": func(t *testing.T) []string {
		t.Helper()
		source := program.BaselineSource(t, "clients/python/src")
		return []string{"PYTHONPATH=" + source, program.ToolsPython(t), "testdata/released/worker.py"}
	},
	"TypeScript": func(t *testing.T) []string {
		t.Helper()
		built := program.TypeScriptPackage(t, program.BaselineSource(t, "clients/typescript"))
		return []string{"PACKAGE=" + built, "node", "testdata/released/worker.mjs"}
	},
	"Java": func(t *testing.T) []string {
		t.Helper()
		program.Need(t, "javac")
		javac := exec.CommandContext(t.Context(), "sh", "-c", program.Javac+`"$0"`,
			program.Path(t, "test/e2e/testdata/released/Released.java"))
		javac.Dir = t.TempDir()
		javac.Env = append(os.Environ(), "ROOT="+program.BaselineSource(t, "."))
		out, err := javac.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return program.Java("-cp", javac.Dir, "Released")
	},
	"agent": func(t *testing.T) []string {
		t.Helper()
		return []string{"AGENT=" + program.BaselineCoordsvc(t), "sh", "testdata/released/agent.sh"}
	},
}

// releasedFleet is worker processes that print into one pipe, so their lines keep their order.
type releasedFleet struct {
	*owners
	command []string
	out     *os.File
}

func newReleasedFleet(t *testing.T, server string, worker []string) *releasedFleet {
	t.Helper()
	printed, out, err := os.Pipe()
	require.NoError(t, err)
	f := &releasedFleet{newOwners(t), slices.Concat([]string{"COORDSVC_SERVER=" + server}, worker), out}
	var reading sync.WaitGroup
	reading.Go(func() {
		for lines := bufio.NewScanner(printed); lines.Scan(); {
			var what, name string
			var token int64
			_, _ = fmt.Sscan(lines.Text(), &what, &name, &token) // "stop" has no token
			if what == "begin" {
				f.begin("a worker", name, token)
			} else {
				f.end(func(running, _ string) bool { return running == name })
			}
		}
	})
	t.Cleanup(func() {
		assert.NoError(t, printed.Close())
		reading.Wait()
		assert.NoError(t, out.Close())
	})
	return f
}

// start runs a worker and a candidate. The result sends both a signal, and waits for their end.
func (f *releasedFleet) start() (end func(syscall.Signal)) {
	var processes []*exec.Cmd
	for _, role := range []string{"serve", "elect"} {
		cmd := exec.CommandContext(f.t.Context(), "env", slices.Concat(f.command, []string{role})...)
		cmd.Stdout, cmd.Stderr = f.out, f.t.Output()
		require.NoError(f.t, cmd.Start())
		f.t.Cleanup(func() { _ = cmd.Wait() })
		processes = append(processes, cmd)
	}
	return func(signal syscall.Signal) {
		for _, cmd := range processes {
			require.NoError(f.t, cmd.Process.Signal(signal))
		}
		for _, cmd := range processes {
			_ = cmd.Wait() // the agent ends with its program's code
		}
	}
}

// awaitTokensAbove waits until p0 to p3 and e run under tokens above a number, and returns the largest.
func (f *releasedFleet) awaitTokensAbove(floor int64) (largest int64) {
	eventually(f.t, "four names and the election run under new tokens", func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		fresh := 0
		for name := range f.of {
			largest = max(largest, f.tokens[name])
			if f.tokens[name] > floor {
				fresh++
			}
		}
		return fresh == 5
	})
	return largest
}

func TestCompatReleasedWorkersRunThroughAnUpgradeAndHandOver(t *testing.T) {
	t.Parallel()
	for name, worker := range releasedWorkers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checkReleasedWorker(t, worker(t))
		})
	}
}

func checkReleasedWorker(t *testing.T, command []string) {
	t.Helper()
	dir := t.TempDir()
	s, err := tryServeWith(t, program.BaselineCoordsvc(t), nil, dir, "--heartbeat-timeout", "20s")
	require.NoError(t, err)
	f := newReleasedFleet(t, s.url, command)
	endFirst := f.start()
	token := f.awaitTokensAbove(0)
	// A start that the worker has not reported yet gets a new token from the next leader.
	eventually(t, "the service knows that the work runs", func() bool {
		all := items(t, s.get("/v1/workloads/default/subscriptions"))
		return !slices.ContainsFunc(all, func(x object) bool { return x["phase"] != "serving" })
	})

	s.terminate()
	s = serve(t, dir, "--heartbeat-timeout", "20s", "--listen", strings.TrimPrefix(s.url, "http://"))
	upgraded := time.Now()
	eventually(t, "the worker and the leader reach the new version", func() bool {
		renewed := moment(t, s.get("/v1/elections/e")["renewed_at"])
		return s.holds(1) && renewed.After(upgraded)
	})
	assert.Equal(t, token, f.awaitTokensAbove(0), "the upgrade restarts nothing")

	endSecond := f.start()
	eventually(t, "the second worker waits for work", func() bool { return s.holds(2) })
	endFirst(syscall.SIGTERM)
	token = f.awaitTokensAbove(token)
	assert.Empty(t, s.events("peer.stale"))

	endSecond(syscall.SIGKILL)
	f.end(func(string, string) bool { return true })
	f.start()
	f.awaitTokensAbove(token)
}
