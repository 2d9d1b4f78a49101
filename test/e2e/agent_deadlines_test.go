//go:build e2e

package e2e

import (
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAWatchedProgramMayStopSlowlyAlsoBesideASuccessorWithItsID(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), hasty)
	old := wrap(t, s.url, "a", patient, watching...)
	old.awaitLine("up")
	old.awaitAnswer()
	old.signal(syscall.SIGTERM)
	old.awaitLine("stopping")
	eventually(t, "it drains", func() bool { return s.status("a") == "draining" })
	assert.InDelta(t, 3600, window(t, s.get("/v1/peers/a")).Seconds(), 60)
	wrap(t, s.url, "a", patient, watching...).awaitLine("up")
	time.Sleep(35 * time.Second) // beyond the default drain timeout
	old.letFinish()
	old.awaitLine("stopped")
}

func TestAnAgentThatIsKilledInItsDrainHasVanished(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), "--heartbeat-timeout", "9s")
	w := wrap(t, s.url, "a", patient, watching...)
	w.awaitLine("up")
	w.awaitAnswer()
	w.signal(syscall.SIGTERM)
	eventually(t, "it has sent a heartbeat in its drain", func() bool {
		beat, _ := s.get("/v1/peers/a")["last_heartbeat"].(object)
		return beat["in_flight_count"] == 1.0
	})
	w.signal(syscall.SIGKILL)
	eventually(t, "its drain has ended", func() bool { return s.status("a") == "terminated" })
	assert.Contains(t, s.prints("workers"), "vanished before its drain had finished")
	assert.Contains(t, s.prints("workload", "history", "default", "s"), "check the supervisor's deadline")
	assert.Contains(t, s.fetch("/peers", nil).text, "vanished in its drain")
}

func TestAPatientAgentKillsAProgramThatHasLostItsWork(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), hasty)
	w := wrap(t, s.url, "a", patient, watching...)
	w.awaitLine("up")
	w.awaitAnswer()
	s.keepBeating("a", always(object{"incarnation": "successor", "subscriptions": []string{"s"}}))
	w.awaitLine("stopping")
	code, _ := w.awaitExit()
	assert.Equal(t, 137, code)
}

func TestAPatientAgentKillsWhatAProgramLeavesBehindAfterItsStop(t *testing.T) {
	t.Parallel()
	w := wrap(t, serve(t, t.TempDir()).url, "a",
		`trap "exit 0" TERM; sh -c 'trap "" TERM; echo up; exec sleep 600' & wait`)
	w.awaitLine("up")
	w.signal(syscall.SIGTERM)
	code, _ := w.awaitExit()
	assert.Zero(t, code)
}

func TestAJobIsNotStoppedByALaterRunWithItsID(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), hasty)
	first := wrap(t, s.url, "a", patient, append([]string{"--stop-on-lost"}, asJob...)...)
	first.awaitLine("up")
	first.awaitAnswer()
	wrap(t, s.url, "a", patient, asJob...).awaitLine("up")
	time.Sleep(4 * time.Second) // several heartbeats, each of which reports the loss
	assert.Empty(t, first.lines)
}

func TestAJobWithoutItsTokenFileRunsAndEnds(t *testing.T) {
	t.Parallel()
	w := wrap(t, serve(t, t.TempDir()).url, "a", "echo ran", append([]string{"--token-file", "absent"}, asJob...)...)
	w.awaitLine("ran")
	code, _ := w.awaitExit() // the retries of a daily job would outlast this wait
	assert.Zero(t, code)
	assert.Contains(t, w.stderr(), "absent")
}
