package keeper

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDescendantsOf_TheKernelsListsAgreeWithAScan(t *testing.T) {
	t.Parallel()
	shell := filepath.Join(t.TempDir(), "s) Z 1 (h")
	require.NoError(t, os.Symlink("/bin/sh", shell))
	root := exec.CommandContext(t.Context(), shell, "-c", `"$0" -c 'sleep 600 & echo; wait' & wait`, shell)
	root.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	out, err := root.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, root.Start())
	pid := root.Process.Pid
	defer func() {
		assert.NoError(t, syscall.Kill(-pid, syscall.SIGKILL))
		assert.Error(t, root.Wait())
	}()
	_, err = bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)

	all := childrenOfAll()
	scanned := descendantsOf(pid, func(parent int) []process { return all[parent] })
	require.Len(t, scanned, 2)
	child := scanned[0].pid
	assert.Equal(t, []process{
		{pid: child, parent: pid, group: pid, session: pid, top: child},
		{pid: scanned[1].pid, parent: child, group: pid, session: pid, top: child},
	}, scanned)
	if _, err := os.Stat("/proc/thread-self/children"); err == nil {
		assert.Equal(t, scanned, descendantsOf(pid, listedChildren))
	}
}
