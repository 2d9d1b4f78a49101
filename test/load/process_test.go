//go:build load

package load

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// process is the service with a heap and a garbage collector of its own.
type process struct {
	address string
	pid     int
	stop    func()
}

// spawn starts the binary, and returns when it answers.
func spawn(b *testing.B, args ...string) process {
	b.Helper()
	return spawnProgram(b, program.Current(b), args...)
}

func spawnProgram(b *testing.B, path string, args ...string) process {
	b.Helper()
	free, err := new(net.ListenConfig).Listen(b.Context(), "tcp", "127.0.0.1:0")
	require.NoError(b, err)
	require.NoError(b, free.Close())
	address := free.Addr().String()
	args = append([]string{"serve", "--listen", address, "--heartbeat-timeout", "1h"}, args...)
	cmd := exec.CommandContext(context.WithoutCancel(b.Context()), path, args...)
	cmd.Dir = b.TempDir()
	require.NoError(b, cmd.Start())
	stop := sync.OnceFunc(func() {
		require.NoError(b, cmd.Process.Signal(os.Interrupt))
		require.NoError(b, cmd.Wait())
	})
	b.Cleanup(stop)
	await(b, address, "/v1/peers?group=none", 0)
	return process{address, cmd.Process.Pid, stop}
}

// mebibytes reads a figure of Linux about the process: RssAnon is its memory now, VmHWM its peak with mapped files.
func (p process) mebibytes(b *testing.B, figure string) float64 {
	b.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid))
	require.NoError(b, err)
	_, rest, _ := strings.Cut(string(status), figure+":")
	var kib float64
	_, err = fmt.Sscan(rest, &kib)
	require.NoError(b, err)
	return kib / 1024
}
