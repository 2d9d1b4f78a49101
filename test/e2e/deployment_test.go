//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// quoted returns the groups of a pattern in a file of the repository.
func quoted(t *testing.T, file, pattern string) []string {
	t.Helper()
	text, err := os.ReadFile("../../" + file)
	require.NoError(t, err)
	found := regexp.MustCompile(pattern).FindStringSubmatch(string(text))
	require.NotNil(t, found, "%s has no %s", file, pattern)
	return found[1:]
}

// The kubelet runs a hook's arguments as they are, and sends SIGTERM only after it.
func TestPreStopHookOfTheManualDrainsThePodAndReturns(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.beat("pod-1", object{"group": "orders"})
	args := quoted(t, "docs/integrate/clients.md", `command: \[(\S+), (\S+), '(.*)'\]`)
	hook := exec.CommandContext(t.Context(), args[0], args[1:]...)
	hook.Env = []string{"PATH=" + filepath.Dir(binary), "HOSTNAME=pod-1", "COORDSVC_SERVER=" + s.url}
	out, err := hook.CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Equal(t, "draining", s.get("/v1/peers/pod-1?group=orders")["status"])
}

// SIGQUIT ends a Go program by the same path as a panic.
func TestSystemdUnitSeesACrashAsASignalAndNotAsAWrongSetting(t *testing.T) {
	t.Parallel()
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}))
	s, err := tryServeIn(t, quoted(t, "deploy/systemd/coordsvc.service", `(?m)^Environment=(GO.*)$`), t.TempDir())
	require.NoError(t, err)
	s.signal(syscall.SIGQUIT)
	<-s.exited
	assert.Contains(t, s.cmd.ProcessState.String(), "signal: abort")
}

func TestTokenFileKeepsTheModeOfTheSystemdGuideWithoutAWarning(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	newToken(t, file, "admin")
	require.NoError(t, exec.CommandContext(t.Context(), "chmod",
		quoted(t, "docs/run/systemd.md", `chmod (\d+) /etc/coordsvc/tokens.yaml`)[0], file).Run())
	newToken(t, file, "worker")
	info, err := os.Stat(file)
	require.NoError(t, err)
	groups := quoted(t, "docs/run/systemd.md", `(?s)groupadd --system (\S+).*chgrp (\S+).*SupplementaryGroups=([\w-]+)`)
	assert.Len(t, slices.Compact(groups), 1, "the unit must join the file's group")
	assert.Equal(t, "-rw-r-----", info.Mode().String())
	assert.NotContains(t, serve(t, t.TempDir(), "--auth-file", file).logged(), "has mode")
}
