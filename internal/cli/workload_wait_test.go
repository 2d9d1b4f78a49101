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
		"complete":    {"1m", 0, "v2 is complete: 2 workers run 4 of 4 subscriptions"},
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
	const rollout = `{"verdict": %q, "watched": true, "versions": [{"version": "v2", "workers": 1}],
		"judgement": {"verdict": %q, "summary": "SUMMARY", "old_workers": 3, "newest_worker_seconds": 7200}}`
	for _, tt := range []struct {
		verdict, flag string
		code          int
		says          string
	}{
		{"failing", "--wait-timeout=1m", 6, "SUMMARY"},
		{"complete", "--wait-timeout=1s", 5, "after 1s: SUMMARY.*--allow-idle.*idle workers.*3 remained"},
		{"complete", "--allow-idle", 0, "v2 is complete"},
		{"complete", "--allow-idle", 0, "complete before the wait began.* started 2h ago"},
	} {
		service := newFakeService(t, answer{status: http.StatusOK, body: fmt.Sprintf(rollout, tt.verdict, tt.verdict)})
		code, out, errOut := execute(t, nil, "workload", "wait", "g", "--version", "v2", tt.flag,
			"--server", service.URL)
		assert.Equal(t, tt.code, code, tt)
		assert.Regexp(t, tt.says, out+errOut)
	}
}

func TestWorkloadWait_JudgesOnlyTheDeployThatItWaitsFor(t *testing.T) {
	poll := func(verdict string, workers, crashes int, more string) answer {
		return answer{status: http.StatusOK, body: fmt.Sprintf(`{"verdict": %q, "crashes": %d, %s
			"versions": [{"version": "v1", "subscriptions": 1}, {"version": "v2", "workers": %d, "subscriptions": %[4]d}]}`,
			verdict, crashes, more, workers)}
	}
	known := answer{status: http.StatusOK, body: `{"items": [{"group": "g"}], "total": 1}`}
	running, atRest := poll("progressing", 1, 0, ""), poll("progressing", 0, 0, `"untested": true,`)
	for name, tt := range map[string]struct {
		polls []answer
		flag  string
		code  int
		says  string
	}{
		"an earlier failure": {
			[]answer{poll("failing", 0, 3, ""), poll("failing", 1, 3, ""), poll("complete", 1, 3, "")}, "-q", 0, "",
		},
		"it crashes again":   {[]answer{poll("failing", 0, 3, ""), poll("failing", 0, 4, "")}, "-q", 6, "is failing"},
		"it fails meanwhile": {[]answer{running, poll("failing", 0, 3, "")}, "-q", 6, "v2 is failing"},
		"at rest":            {[]answer{atRest}, "--wait-timeout=1s", 5, "--allow-untested"},
		"at rest, accepted":  {[]answer{atRest}, "--allow-untested", 0, "has not run yet"},
		"a part of a group":  {[]answer{running}, "--wait-timeout=1s", 5, "A group is one deployment"},
	} {
		service := newFakeService(t, append([]answer{known}, tt.polls...)...)
		code, out, errOut := execute(t, nil, "workload", "wait", "g", "--version", "v2", tt.flag,
			"--server", service.URL)
		assert.Equal(t, tt.code, code, name)
		assert.Contains(t, out+errOut, tt.says, name)
	}
}
