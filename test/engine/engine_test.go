//go:build engines

package engine_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
)

// answers reports whether a Consul does.
func answers(t *testing.T, addr string) bool {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+addr+"/v1/status/leader",
		http.NoBody)
	require.NoError(t, err)
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return false
	}
	require.NoError(t, response.Body.Close())
	return response.StatusCode == http.StatusOK
}

// A test process that is killed cannot remove its engines. The process that is run here starts one and is killed; the
// next one that starts an engine must remove what was left.
func TestEnginesOfAKilledTestAreRemovedByTheNext(t *testing.T) {
	if os.Getenv("ENGINE_TEST_CHILD") != "" {
		consul := engine.StartConsul(t, 1)
		_, _ = fmt.Fprintln(os.Stdout, "started", consul.Addr(1))
		select {} // until it is killed
	}
	t.Parallel()
	temp := t.TempDir()
	addr := childStarts(t, temp, func(child *exec.Cmd) { require.NoError(t, child.Process.Kill()) })
	left, err := filepath.Glob(filepath.Join(temp, "coordsvc-engine-*"))
	require.NoError(t, err)
	require.Len(t, left, 1)
	require.True(t, answers(t, addr))

	childStarts(t, temp, func(child *exec.Cmd) {
		require.NoDirExists(t, left[0])
		require.False(t, answers(t, addr), "the engine of the killed test still answers")
		require.NoError(t, child.Process.Kill())
	})
	// Its own is removed by hand, for no other comes after it.
	left, err = filepath.Glob(filepath.Join(temp, "coordsvc-engine-*"))
	require.NoError(t, err)
	for _, dir := range left {
		down := exec.CommandContext(t.Context(), "../../scripts/services", "down")
		down.Env = append(os.Environ(), "TMPDIR="+temp, "SERVICES_DIR="+dir)
		out, err := down.CombinedOutput()
		require.NoError(t, err, string(out))
	}
	left, err = filepath.Glob(filepath.Join(temp, "coordsvc-*"))
	require.NoError(t, err)
	require.Empty(t, left)
}

// childStarts runs this test in a process of its own until it has started an engine, whose address it answers.
func childStarts(t *testing.T, temp string, then func(*exec.Cmd)) string {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	child := exec.CommandContext(t.Context(), self, "-test.run", "^"+t.Name()+"$")
	child.Env = append(os.Environ(), "ENGINE_TEST_CHILD=1", "TMPDIR="+temp)
	out, err := child.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, child.Start())
	defer func() { _ = child.Wait() }() // it was killed
	printed := bufio.NewReader(out)
	first, _ := printed.ReadString('\n')
	addr, started := strings.CutPrefix(strings.TrimSpace(first), "started ")
	if !started {
		rest, _ := io.ReadAll(printed)
		require.Fail(t, "the child started no engine", "%s%s", first, rest)
	}
	then(child)
	return addr
}

func TestKillReturnsWhenThePortIsFree(t *testing.T) {
	t.Parallel()
	consul := engine.StartConsul(t, 1)
	consul.Kill(1)
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", consul.Addr(1))
	require.NoError(t, err)
	require.NoError(t, listener.Close())
}
