//go:build clients && timed

package clients_test

import (
	"bufio"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/test/program"
)

// When a handler starts, its worker has just received an answer, and mostly has no request open.
// The heartbeat timeout is longer than the test waits, so only the closed connection can show the crash.
// The kill must follow the answer within a second.
func TestEveryClientsCrashAtAHandlersStartIsNoticedEarly(t *testing.T) {
	for name, command := range ourClients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			kind, workers := "two groups", 2 // their breaks must count as one crash
			if name == "agent" {
				kind, workers = "placed", 1
			}
			args := command(t, kind)
			f := &fleet{t: t, server: serve(t)}
			cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
			cmd.Env = append(os.Environ(), "COORDSVC_SERVER="+f.server, "COORDSVC_WORKER_STOP_SECONDS=0")
			out, err := cmd.StdoutPipe()
			require.NoError(t, err)
			require.NoError(t, cmd.Start())
			lines := bufio.NewScanner(out)
			for range workers {
				require.True(t, lines.Scan(), "a handler starts")
			}
			require.NoError(t, cmd.Process.Kill())
			require.Error(t, cmd.Wait())
			require.Eventually(t, func() bool {
				var peers rest.PeerList
				f.call("GET", "/v1/peers?status=stale", "", &peers)
				return len(peers.Items) == workers
			}, time.Minute, 100*time.Millisecond)
		})
	}
}

// On a busy machine, this worker could get too little processor time to retry too often.
func TestWorkerCheckNamesAWorkerThatRetriesAtOnce(t *testing.T) {
	worker := []string{program.Python(t), "testdata/careless.py", "no-backoff"}
	report, code := workerCheck(t, []string{"--story", "outage"}, worker)
	assert.Equal(t, 1, code)
	assert.Contains(t, report, "FAIL  outage: it sent")
}
