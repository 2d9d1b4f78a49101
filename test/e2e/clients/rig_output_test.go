//go:build clients

package clients_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// output is what a worker has printed.
type output struct {
	mu      sync.Mutex
	printed strings.Builder
}

// run starts a worker, which gets SIGTERM when the test ends.
func (w *output) run(t *testing.T, args []string, environ ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Env = append(os.Environ(), environ...)
	cmd.Stdout = w
	cmd.Stderr = w
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // it ends by a signal
		t.Log(w.all())
	})
}

func (w *output) all() string { return w.last(`(?s)(.+)`) }

func (w *output) Write(text []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.printed.Write(text)
}

// last returns the group of a pattern's last match in the worker's output, or "".
func (w *output) last(pattern string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	found := regexp.MustCompile(pattern).FindAllStringSubmatch(w.printed.String(), -1)
	if len(found) == 0 {
		return ""
	}
	return found[len(found)-1][1]
}
