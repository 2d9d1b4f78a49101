//go:build clients

package clients_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/test/timed"
)

// nodeProject returns a directory in which a script can import the TypeScript package.
func nodeProject(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(dir+"/node_modules", 0o700))
	require.NoError(t, os.Symlink(compiledTypeScript(t), dir+"/node_modules/coordsvc"))
	return dir
}

func TestTypeScriptsShardOfAgreesWithTheOtherPackages(t *testing.T) {
	t.Parallel()
	vectors, err := filepath.Abs(root + "/client/testdata/shards.json")
	require.NoError(t, err)
	const agreeing = `require(process.argv[1]).map((v) => require("coordsvc").shardOf(v.key, v.pattern) === v.shard).join()`
	assert.Regexp(t, `^(true,)+true\n$`, in(t, nodeProject(t), "node", "-p", agreeing, vectors))
}

func TestTheRoomsExampleFailsNoRequestInARollout(t *testing.T) {
	t.Parallel()
	const loadTime = 4 * time.Second
	f, dir := &fleet{t: t, server: serve(t)}, nodeProject(t)
	require.NoError(t, os.CopyFS(dir, os.DirFS(root+"/deploy/examples/rooms")))
	start := func(version string, load time.Duration) (cmd *exec.Cmd, address string) {
		cmd = exec.CommandContext(t.Context(), "node", dir+"/server.mjs")
		cmd.Env = append(os.Environ(), "COORDSVC_SERVER="+f.server, "VERSION="+version,
			fmt.Sprint("LOAD_MS=", load.Milliseconds()))
		cmd.Stderr = t.Output()
		out, err := cmd.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, cmd.Start())
		t.Cleanup(func() { _ = cmd.Wait() })
		lines := bufio.NewScanner(out)
		require.True(t, lines.Scan())
		return cmd, lines.Text()
	}
	allOn := func(address string) {
		require.Eventually(t, func() bool {
			var got rest.Owners
			f.call("GET", "/v1/workloads/rooms/owners", "", &got)
			return len(got.Owners) == 1 && *got.Owners[0].Address == address && len(got.Owners[0].Subscriptions) == 24
		}, time.Minute, 50*time.Millisecond)
	}
	old, address := start("1", 0)
	allOn(address)
	_, address = start("2", loadTime)

	ctx, stop := context.WithCancel(t.Context())
	var asking sync.WaitGroup
	var answered atomic.Int64
	asking.Go(func() {
		var slowest time.Duration
		for ticks := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-ticks {
			began := time.Now()
			assert.Contains(t, ask(t, fmt.Sprint(address, "/rooms/r", answered.Add(1))), "has the token")
			slowest = max(slowest, time.Since(began))
		}
		timed.Within(t, "the slowest answer, which must not wait for a shard to load", slowest, loadTime*3/4)
	})
	defer asking.Wait()
	defer stop()
	require.Eventually(t, func() bool { return answered.Load() > 5 }, time.Minute, 20*time.Millisecond)
	require.NoError(t, old.Process.Signal(syscall.SIGTERM))
	allOn(address)
	assert.NoError(t, old.Wait())
}

func ask(t *testing.T, url string) string {
	t.Helper()
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody) // the URL is ours
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body) // the caller checks the text
	return string(text)
}
