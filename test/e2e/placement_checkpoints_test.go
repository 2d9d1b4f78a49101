//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestAnOperatorReplaysFromACheckpointThatOutlastsARestore(t *testing.T) {
	t.Parallel()
	program.Need(t, "curl")
	s := serve(t, t.TempDir())
	w := wrap(t, s.url, "a", `echo "from [$COORDSVC_CHECKPOINT]"; [ -n "$COORDSVC_CHECKPOINT" ] || { `+
		`curl -fsS "$COORDSVC_AGENT/checkpoint" -d '{"page": "<7>"}' && curl -fsS -X POST "$COORDSVC_AGENT/flush" && `+
		`echo flushed; }; `+forEver, "--each", "s")
	w.awaitLine("from []")
	w.awaitLine("flushed")
	assert.Contains(t, s.prints("workload", "checkpoint", "default"), ` a {"page":"<7>"}`)
	assert.Contains(t, s.reads("/subscriptions/s", "part-subscription"), `"<7>"`)

	s.prints("workload", "checkpoint", "default", "s", "--set", "1042")
	w.awaitLine("from [1042]")
	assert.Contains(t, fmt.Sprint(s.get("/v1/audit")), `after:map[value:1042] before:map[value:{"page":"<7>"}]`)
	s.call(http.StatusUnprocessableEntity, http.MethodPut, "/v1/workloads/default/checkpoints/s",
		object{"value": strings.Repeat("x", 1023)})

	backup, dir := filepath.Join(t.TempDir(), "backup"), t.TempDir()
	s.prints("store", "backup", backup)
	s.prints("workload", "checkpoint", "default", "s", "--clear")
	w.awaitLine("from []")
	w.awaitLine("flushed")
	s.terminate()
	s.prints("store", "restore", backup, "--data-dir", dir)
	s = serve(t, dir, "--listen", strings.TrimPrefix(s.url, "http://"))
	w.awaitLine("from [1042]")

	eventually(t, "the alarm is raised", func() bool { return len(s.events("subscription.rewound")) == 1 })
	assert.Contains(t, s.prints("workload", "checkpoint", "default", "--history", "--cause=restore"), `{"page":"<7>"}`)
	assert.Equal(t, "1 accepted", s.prints("workload", "checkpoint", "default", "--accept"))
	assert.Len(t, s.events("subscription.rewound_ended"), 1)
	assert.Contains(t, fmt.Sprint(s.get("/v1/audit")), "checkpoint.accept")
}

func TestAnOperatorRunsADailyStepNowOrLearnsWhyNot(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	w := wrap(t, s.url, "a", `n=${COORDSVC_CHECKPOINT:-0}; echo from $n; echo $((n + 1)) >"$COORDSVC_CHECKPOINT_FILE"; `+
		`[ $n -lt 2 ]`, "--each", "s", "--every", "24h")
	w.awaitLine("from 0")
	eventually(t, "it steps", func() bool { return strings.Contains(s.prints("workload", "show", "default"), "24h") })
	s.prints("workload", "run", "default", "s", "--wait")
	assert.EqualValues(t, 2, s.get("/v1/workloads/default/checkpoints/s")["value"])
	assert.Contains(t, s.reads("/subscriptions/s", "part-subscription"), "Run now")

	fails := func(code int, text string) {
		cmd := exec.CommandContext(t.Context(), program.Current(t), "workload", "run", "default", "s", "--wait",
			"--server", s.url)
		out, _ := cmd.CombinedOutput()
		assert.Equal(t, code, cmd.ProcessState.ExitCode())
		assert.Contains(t, string(out), text)
	}
	fails(1, "s has failed, and is still retried")
	s.prints("workload", "pause", "default", "s", "--reason", "r")
	fails(3, "s is paused; resume it first")
}

func TestAStepThatWritesNoJSONFailsWithTheCause(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	wrap(t, s.url, "a", `echo page-7 >"$COORDSVC_CHECKPOINT_FILE"`, "--each", "s", "--every", "10ms")
	awaitJoin(s, "a")
	eventually(t, "it fails", func() bool {
		return strings.Contains(s.prints("workload", "show", "default"), `the checkpoint "page-7" is not JSON`)
	})
}

func TestARecycledProgramStartsFromItsNewestCheckpoint(t *testing.T) {
	t.Parallel()
	program.Need(t, "curl")
	s := serve(t, t.TempDir())
	s.prints("workload", "checkpoint", "default", "s", "--set", "100")
	w := wrap(t, s.url, "a", `echo "from $COORDSVC_CHECKPOINT"; `+
		`curl -fsS "$COORDSVC_AGENT/checkpoint" -d $((COORDSVC_CHECKPOINT + 10))`, "--each", "s", "--recycle")
	w.awaitLine("from 120")
}

func TestOneCommandUndoesAWrongSync(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.prints("workload", "add", "g", "t-{1..100}")
	for i := 1; i <= 100; i++ {
		s.call(http.StatusOK, http.MethodPut, fmt.Sprint("/v1/workloads/g/checkpoints/t-", i), object{"value": i})
	}
	s.prints("workload", "pause", "g", "t-99", "--reason", "unpaid")
	s.prints("workload", "checkpoint", "g", "t-1", "--set", "0")
	s.prints("workload", "sync", "g", savedAs(t, "t-1"), "--force")
	s.prints("workload", "add", "g", "t-{1..100}")
	assert.Regexp(t, `NOW t-99 removal \S+ 99 -$`, s.prints("workload", "checkpoint", "g", "t-99", "--history"))
	assert.Contains(t, operate(t, s.url, "workload", "checkpoint", "g", "t-{..}", "--undo").err, "operator removal")
	assert.Equal(t, "99 brought back", s.prints("workload", "checkpoint", "g", "t-{..}", "--undo", "--cause=removal"))
	assert.Equal(t, "1 brought back", s.prints("workload", "checkpoint", "g", "t-1", "--undo"))
	assert.Equal(t, 3, operate(t, s.url, "workload", "checkpoint", "g", "t-1", "--undo").code, "a repeat does nothing")
	assert.EqualValues(t, 99, s.get("/v1/workloads/g/checkpoints/t-99")["value"])
	assert.NotNil(t, s.get("/v1/workloads/g/subscriptions/t-99")["pause"])
	assert.Contains(t, fmt.Sprint(s.get("/v1/audit")), "checkpoint.undo")
}
