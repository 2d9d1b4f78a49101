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

// SIGQUIT ends a Go program by the same path as a panic.
func TestSystemdUnitSeesACrashAsASignalAndNotAsAWrongSetting(t *testing.T) {
	t.Parallel()
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}))
	s, err := tryServeIn(t, quoted(t, "deploy/systemd/coordsvc.service", `(?m)^Environment=(GO.*)$`), t.TempDir())
	require.NoError(t, err)
	s.signal(syscall.SIGQUIT)
	<-s.exited
	// systemd restarts after any signal. It is usually SIGABRT, but the runtime can fault while it prints the stack of
	// a thread that SIGQUIT has interrupted.
	assert.Contains(t, s.cmd.ProcessState.String(), "signal: ")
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
