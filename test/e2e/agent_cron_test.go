//go:build e2e

package e2e

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
)

func TestACronJobRunsOnceDespiteAnOutageAndLeavesNoPeer(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), hasty)
	proxy := loopback.NewProxy(t, strings.TrimPrefix(s.url, "http://"))
	proxy.Cut()
	var machines []*wrapped
	for _, id := range []string{"a", "b", "c"} {
		w := wrap(t, "http://"+proxy.Addr(), id, "echo ran", "--elect", "nightly", "--once", "--lease", "1h")
		eventually(t, "an attempt has failed",
			func() bool { return strings.Contains(w.stderr(), "election request failed") })
		machines = append(machines, w)
	}
	proxy.Restore()
	ran := 0
	for _, w := range machines {
		code, _ := w.awaitExit()
		assert.Zero(t, code)
		ran += len(w.lines)
	}
	assert.Equal(t, 1, ran)
	assert.LessOrEqual(t, s.get("/v1/peers")["total"], 1.0, "only the winner is a peer")
	eventually(t, "the winner is forgotten", func() bool { return s.get("/v1/peers")["total"] == 0.0 })
	assert.Empty(t, s.events("peer.*"))
}

func TestAFailedJobIsReportedAsFailed(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for id, flags := range map[string][]string{"once": {"--elect", "a", "--once"}, "elect": {"--elect", "b"}} {
		code, _ := wrap(t, s.url, id, "exit 3", flags...).awaitExit()
		assert.Equal(t, 3, code)
		shutdown := shutdownOf(t, s.get("/v1/peers/"+id))
		assert.Equal(t, "health_failure", shutdown["intent"], id)
		assert.Equal(t, object{"exit_code": 3.0}, shutdown["metadata"], id)
	}
}

func TestAJobsRunHasItsResult(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for result, c := range map[string]struct {
		script, state, cause string
	}{
		"succeeded":   {"exit 0", "idle", "last succeeded"},
		"failed":      {"echo first >&2; echo no space >&2; exit 3", "failing", "exit code 3.*last line: no space.$"},
		"interrupted": {"trap 'exit 0' TERM; echo up; sleep 60 & wait", "failing", "was interrupted on host "},
	} {
		for job, flags := range map[string][]string{
			result: {"--subscriptions", result}, result + "-once": {"--elect", result + "-once", "--once"},
		} {
			w := wrap(t, s.url, "host", c.script, append(flags, "--next-run-within", "1h", "--report-stderr")...)
			if result == "interrupted" {
				w.awaitLine("up")
				w.signal(syscall.SIGTERM)
			}
			w.awaitExit()
			subscription := s.get("/v1/groups/default/subscriptions/" + job)
			assert.Equal(t, c.state, subscription["state"], job)
			assert.Regexp(t, c.cause, subscription["cause"], job)
			assert.Regexp(t, "host - "+result, s.prints("workload", "history", "default", job), job)
		}
	}
	assert.Empty(t, s.events("orphan.*"))
	assert.Empty(t, s.events("peer.*"))

	assert.Contains(t, s.prints("orphans", "dismiss", "failed"), "its period starts again")
	assert.Equal(t, "idle", s.get("/v1/groups/default/subscriptions/failed")["state"])
}

func TestJobsThatOverlapUnderOneIDKeepTheirOwnResults(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	state := func(job string) any { return s.get("/v1/groups/default/subscriptions/" + job)["state"] }
	long := wrap(t, s.url, "host", "echo up; exec sleep 60",
		"--subscriptions", "long", "--next-run-within", "1h")
	long.awaitLine("up")
	wrap(t, s.url, "host", "true", "--subscriptions", "short", "--next-run-within", "1h").awaitExit()
	eventually(t, "both are known", func() bool { return s.get("/v1/groups/default/subscriptions")["total"] == 2.0 })
	assert.Equal(t, []any{"served", "idle"}, []any{state("long"), state("short")})
	s.prints("drain", "host")
	long.signal(syscall.SIGTERM)
	long.awaitExit()
	assert.Equal(t, []any{"failing", "idle"}, []any{state("long"), state("short")})
	assert.Zero(t, s.get("/v1/peers")["total"])
}

func TestAJobsAgentDeliversItsResultAfterAnOutage(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	proxy := loopback.NewProxy(t, strings.TrimPrefix(s.url, "http://"))
	proxy.Cut()
	w := wrap(t, "http://"+proxy.Addr(), "a", "true", "--subscriptions", "backup", "--next-run-within", "1h",
		"--log-level", "debug")
	eventually(t, "it has tried for longer than another agent would",
		func() bool { return strings.Count(w.stderr(), "shutdown notification not accepted") > 8 })
	proxy.Restore()
	code, _ := w.awaitExit()
	assert.Zero(t, code)
	assert.Equal(t, "idle", s.get("/v1/groups/default/subscriptions/backup")["state"])
}

func TestTheAgentNamesTheProxyOfItsEnvironmentInAnError(t *testing.T) {
	t.Parallel()
	proxy := httptest.NewServer(http.NotFoundHandler())
	defer proxy.Close()
	agent := exec.CommandContext(t.Context(), program.Current(t), "agent", "--server", "http://coordsvc.invalid",
		"--elect", "nightly", "--once", "--lease", "2s", "--", "true")
	agent.Env = []string{"PATH=" + os.Getenv("PATH"), "HTTP_PROXY=" + proxy.URL}
	printed, _ := agent.CombinedOutput() // the exit code tells
	assert.Equal(t, 4, agent.ProcessState.ExitCode())
	assert.Contains(t, string(printed), "http://coordsvc.invalid through the proxy "+proxy.Listener.Addr().String())
}

func TestAJobLeavesNoProcessBehind(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	w := wrap(t, s.url, "a", "sleep 3600 &", "--elect", "nightly", "--once")
	code, _ := w.awaitExit() // the agent ends only after the job's last process
	assert.Zero(t, code)
	assert.Contains(t, w.stderr(), "left processes behind; stopping them")
}
