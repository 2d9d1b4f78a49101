//go:build e2e

package e2e

import (
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const defaultWorkload = "/v1/workloads/default"

func TestAllWorkRunsSoonAfterTheUndoOfABadRollout(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	bad := wrap(t, s.url, "bad", "exit 3", "--each", "s-{0..3}", "--label", "version=v2")
	eventually(t, "all wait for over 5 s", func() bool {
		return len(s.events("run.failed")) > 0 && len(runsOf(s, "s-0")) >= 4 && len(runsOf(s, "s-3")) >= 4
	})
	assert.Equal(t, "failing", s.get(defaultWorkload + "/rollout")["verdict"])
	assert.Contains(t, runsOf(s, "s-0")[1].(object)["detail"], "3")

	undone := time.Now()
	wrap(t, s.url, "good", "exec sleep 600", "--each", "s-{0..3}", "--label", "version=v1")
	require.NoError(t, bad.cmd.Process.Signal(syscall.SIGTERM))
	eventually(t, "all run", func() bool {
		running := 0
		for _, x := range s.get(defaultWorkload + "/subscriptions")["items"].([]any) {
			if x.(object)["phase"] == "serving" && x.(object)["owner"] == "good" {
				running++
			}
		}
		return running == 4
	})
	promptly(t, "from the undo until all run", time.Since(undone), 5*time.Second)
	eventually(t, "the rollout is complete",
		func() bool { return s.get(defaultWorkload + "/rollout")["verdict"] == "complete" })
}

func runsOf(s *service, name string) []any {
	return s.get(defaultWorkload + "/subscriptions/" + name)["runs"].([]any)
}

func TestAStartThatHangsIsReportedAfterStartWithin(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.call(200, "PUT", defaultWorkload, object{"subscriptions": []string{"s"}, "start_within_seconds": 2})
	wrap(t, s.url, "a", "exec sleep 600", "--each", "s", "--staged")
	eventually(t, "the run has failed", func() bool { return len(s.events("run.failed")) > 0 })
	runs := runsOf(s, "s")
	first := runs[len(runs)-1].(object)
	assert.Nil(t, first["ready_at"])
	granted, err := time.Parse(time.RFC3339Nano, first["granted_at"].(string))
	require.NoError(t, err)
	ended, err := time.Parse(time.RFC3339Nano, first["ended_at"].(string))
	require.NoError(t, err)
	assert.GreaterOrEqual(t, ended.Sub(granted), 2*time.Second-time.Microsecond)
	promptly(t, "from the grant to run.failed", ended.Sub(granted), 3*time.Second)
}

func TestAProgramIsReadyAfterItsReadyAfter(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.call(200, "PUT", defaultWorkload, object{"subscriptions": []string{"s"}})
	wrap(t, s.url, "a", "exec sleep 600", "--each", "s", "--ready-after", "1s")
	eventually(t, "it serves", func() bool { return s.get(defaultWorkload + "/subscriptions/s")["phase"] == "serving" })
	run := runsOf(s, "s")[0].(object)
	granted, err := time.Parse(time.RFC3339Nano, run["granted_at"].(string))
	require.NoError(t, err)
	ready, err := time.Parse(time.RFC3339Nano, run["ready_at"].(string))
	require.NoError(t, err)
	assert.GreaterOrEqual(t, ready.Sub(granted), time.Second)
}
