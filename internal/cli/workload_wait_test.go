package cli

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWorkloadWait_ExitsWithTheVerdict(t *testing.T) {
	const rollout = `{"verdict": %q, "counts": {"declared": 4, "served": 4},
		"versions": [{"version": "v1", "workers": 1}, {"version": "v2", "workers": 2, "failing": ["s-1"]}]}`
	for verdict, want := range map[string]struct {
		limit  string
		code   int
		prints string
	}{
		"complete":    {"1m", 0, "v2 is complete: 2 workers serve 4 of 4 subscriptions"},
		"failing":     {"1m", 6, "v2 is failing\n  s-1"},
		"progressing": {"200ms", 5, "after 200ms"},
	} {
		service := newFakeService(t, answer{status: http.StatusOK, body: fmt.Sprintf(rollout, verdict)})
		code, out, errOut := execute(t, nil, "workload", "wait", "g", "--version", "v2", "--wait-timeout", want.limit,
			"--server", service.URL)
		assert.Equal(t, want.code, code, verdict)
		assert.Contains(t, out+errOut, want.prints)
	}
}

func TestWorkloadWait_PrintsTheJudgementOfWatchedWork(t *testing.T) {
	const rollout = `{"verdict": %q, "watched": true, "versions": [{"version": "v2"}],
		"judgement": {"verdict": %q, "summary": "SUMMARY", "old_workers": 3, "newest_worker_seconds": 7200}}`
	for _, tt := range []struct {
		released, verdict, flag string
		code                    int
		says                    string
	}{
		{"progressing", "failing", "--fail-fast", 6, "SUMMARY"},
		{"progressing", "complete", "--wait-timeout=1s", 5, "SUMMARY.*--allow-idle.*idle workers.*3 remained after 1s"},
		{"progressing", "complete", "--allow-idle", 0, "v2 is complete"},
		{"complete", "complete", "--fail-fast", 0, "complete before the wait began.* started 2h ago"},
	} {
		service := newFakeService(t, answer{status: http.StatusOK, body: fmt.Sprintf(rollout, tt.released, tt.verdict)})
		code, out, errOut := execute(t, nil, "workload", "wait", "g", "--version", "v2", tt.flag,
			"--server", service.URL)
		assert.Equal(t, tt.code, code, tt)
		assert.Regexp(t, tt.says, out+errOut)
	}
}
