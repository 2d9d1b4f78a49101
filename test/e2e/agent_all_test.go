//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOneProgramGetsTheListOfAllNamesAndItsEndIsACrash(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	list, broken := filepath.Join(t.TempDir(), "list"), filepath.Join(t.TempDir(), "broken")
	s.prints("workload", "add", "default", "t-1", "t-2")
	w := wrap(t, s.url, "a", // its child would die of the signal
		`sleep 999 & trap 'sleep 0.1; kill -0 $! && echo $(cat {list})' HUP; `+
			`until [ -e `+broken+` ]; do sleep 0.05; done; exit 3`,
		"--all", "t-{..}", "--list", list, "--list-format", "names", "--reload", "HUP")
	w.awaitLine("t-1 t-2")
	s.prints("workload", "remove", "default", "t-1")
	w.awaitLine("t-2")
	shows := func(text string) func() bool {
		return func() bool { return strings.Contains(s.prints("workload", "show", "default"), text) }
	}
	eventually(t, "it runs", shows("t-2 running"))
	require.NoError(t, os.WriteFile(broken, nil, 0o600))
	eventually(t, "it cannot start again, and so fails", shows("exit code 3"))
	assert.Regexp(t, "crashed .*exit code 3", s.prints("workload", "history", "default", "t-2"))
	require.NoError(t, os.Remove(broken))
	eventually(t, "it runs again", func() bool {
		return s.get("/v1/workloads/default/subscriptions/t-2")["phase"] == "serving"
	})
	w.signal(syscall.SIGTERM)
	code, _ := w.awaitExit()
	assert.Zero(t, code)
	left, err := os.ReadFile(list)
	require.NoError(t, err)
	assert.Empty(t, left)
}

func TestAProgramThatDiesOfItsReloadFailsWithTheRemedy(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	wrap(t, s.url, "a", "exec sleep 999", "--all", "s", "--list", t.TempDir()+"/list", "--reload", "USR1")
	eventually(t, "it fails", func() bool {
		return strings.Contains(fmt.Sprint(s.events("run.failed")), "raise --ready-after")
	})
}
