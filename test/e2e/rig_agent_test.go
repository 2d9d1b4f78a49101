//go:build e2e

package e2e

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// wrapped is a run of `coordsvc agent`.
type wrapped struct {
	t     *testing.T
	cmd   *exec.Cmd
	lines chan string // what the child prints
	began time.Time
	// dir is $dir in the script.
	dir string

	mu   sync.Mutex
	said bytes.Buffer // on standard error
	// exited is closed at the end; code is valid then, -1 for a signal.
	exited chan struct{}
	code   int
}

func (w *wrapped) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.said.Write(p)
}

func (w *wrapped) stderr() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.said.String()
}

// wrap runs a shell script as the child of an agent.
func wrap(t *testing.T, server, id, script string, args ...string) *wrapped {
	t.Helper()
	w := &wrapped{t: t, lines: make(chan string, 100), exited: make(chan struct{}), began: time.Now()}
	w.dir = t.TempDir()
	script = `dir="` + w.dir + `"; echo "$COORDSVC_AGENT" >"$dir/agent"; ` + script
	args = append([]string{"agent", "--server", server, "--instance-id", id}, args...)
	w.cmd = command(context.WithoutCancel(t.Context()), append(args, "--", "sh", "-c", script)...)
	w.cmd.Stderr = w
	w.cmd.WaitDelay = 10 * time.Second
	out, err := w.cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, w.cmd.Start())
	go func() {
		defer close(w.exited)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			w.lines <- lines.Text()
		}
		close(w.lines)
		err := w.cmd.Wait()
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			w.code = exit.ExitCode()
		}
	}()
	t.Cleanup(func() {
		_ = w.cmd.Process.Kill()
		<-w.exited
	})
	return w
}

func (w *wrapped) awaitLine(want string) {
	w.t.Helper()
	deadline := time.After(patience)
	var others []string
	for {
		select {
		case line, open := <-w.lines:
			if line == want {
				return
			}
			others = append(others, line)
			require.True(w.t, open, "it ended before it printed %s", want)
		case <-deadline:
			require.Fail(w.t, "it did not print "+want, "It printed %q, and logged:\n%s", others, w.stderr())
		}
	}
}

// awaitExit answers the exit code and how long it took from now.
func (w *wrapped) awaitExit() (int, time.Duration) {
	w.t.Helper()
	began := time.Now()
	select {
	case <-w.exited:
	case <-time.After(patience):
		require.Fail(w.t, "the agent is still there", "It logged:\n%s", w.stderr())
	}
	return w.code, time.Since(began)
}

func (w *wrapped) signal(s syscall.Signal) {
	w.t.Helper()
	require.NoError(w.t, w.cmd.Process.Signal(s))
}

func (w *wrapped) letFinish() {
	w.t.Helper()
	require.NoError(w.t, os.WriteFile(filepath.Join(w.dir, "finish"), nil, 0o600))
}

// awaitAnswer waits until the agent of a running child has had an answer. Before that, it delays no signal.
func (w *wrapped) awaitAnswer() {
	w.t.Helper()
	url, err := os.ReadFile(filepath.Join(w.dir, "agent"))
	require.NoError(w.t, err)
	endpoint := &service{t: w.t, url: strings.TrimSpace(string(url)), client: http.DefaultClient}
	eventually(w.t, "the agent has had an answer", func() bool {
		return endpoint.get("/status")["status"] == "healthy"
	})
}

// patient is a child that goes on after SIGTERM until letFinish.
const patient = `trap 'echo stopping; until [ -e "$dir/finish" ]; do sleep 0.05; done; echo stopped; exit 0' TERM; ` +
	`echo up; while :; do sleep 0.05; done`
