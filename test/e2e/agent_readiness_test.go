//go:build e2e

package e2e

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/timed"
)

const defaultWorkload = "/v1/workloads/default"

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
	timed.Within(t, "from the grant to run.failed", ended.Sub(granted), 3*time.Second)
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
