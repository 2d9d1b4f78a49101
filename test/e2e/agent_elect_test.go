//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
	"github.com/coordsvc/coordsvc/test/timed"
)

func TestAnAgentRunsItsProgramOnlyWhileItIsElected(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	proxy := loopback.NewProxy(t, strings.TrimPrefix(s.url, "http://"))
	program.Need(t, "flock")
	// The lock shows two at once. The first program ignores SIGTERM, so only SIGKILL ends it in time.
	job := `exec 9>` + t.TempDir() + `/lock; flock -n 9 || exit 9; echo leads; exec sleep 600`
	first := wrap(t, "http://"+proxy.Addr(), "a", `trap "" TERM; `+job, "--elect", "nightly", "--lease", "6s")
	first.awaitLine("leads")
	code, _ := wrap(t, s.url, "cron", "exit 5", "--elect", "nightly", "--once").awaitExit()
	assert.Zero(t, code, "another leads, so it runs nothing")
	second := wrap(t, s.url, "b", job, "--elect", "nightly", "--lease", "6s")
	proxy.Cut()
	second.awaitLine("leads")
	proxy.Restore()
	second.signal(syscall.SIGTERM)
	code, _ = second.awaitExit()
	assert.Equal(t, 128+int(syscall.SIGTERM), code)
	first.awaitLine("leads")

	for _, want := range []int{5, 0} { // the lease of the first run outlasts it
		code, _ = wrap(t, s.url, "cron", "exit 5", "--elect", "hourly", "--once", "--lease", "1h").awaitExit()
		assert.Equal(t, want, code)
	}
	first.signal(syscall.SIGHUP)
	code, _ = first.awaitExit()
	assert.Equal(t, 128+int(syscall.SIGHUP), code, "the agent ends with its program")
}

func TestAnElectedProgramGetsItsDrainTimeoutAfterARequestToDrain(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), hasty)
	program.Need(t, "flock")
	job := `exec 9>` + t.TempDir() + `/lock; if flock -n 9; then echo runs alone; else echo runs twice; fi; ` +
		`trap "sleep 7; echo finished; exit" TERM; sleep 120 & wait`
	lease := timed.Timeout(3 * time.Second).String()
	first := wrap(t, s.url, "a", job, "--elect", "chief", "--lease", lease)
	first.awaitLine("runs alone")
	second := wrap(t, s.url, "b", job, "--elect", "chief", "--lease", lease)
	awaitJoin(s, "a")
	s.post(http.StatusCreated, "/v1/peers/a/directives", object{"type": "drain"})
	first.awaitLine("finished")
	second.awaitLine("runs alone")
}

func TestAPlanGivesNothingToAnAgentThatOnlyStandsInAnElection(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), "--heartbeat-timeout", "10m")
	wrap(t, s.url, "candidate", patient, "--elect", "chief").awaitLine("up")
	eventually(t, "it is a worker", func() bool { return s.status("candidate") == "healthy" })
	s.beat("spare", object{"subscriptions": []string{"other"}})
	s.leaveOrphans("default", "a")
	_, plan, err := s.try(http.MethodPost, "/v1/plans", object{"strategy": "least_loaded"})
	require.NoError(t, err)
	assert.Contains(t, fmt.Sprint(plan), "target_instance_id:spare")
}
