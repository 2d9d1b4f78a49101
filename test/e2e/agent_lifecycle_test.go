//go:build e2e

package e2e

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
	"github.com/coordsvc/coordsvc/test/timed"
)

func TestAnAgentAnnouncesThenSignalsAndEndsTheDrainWithItsChild(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	w := wrap(t, s.url, "w1", patient, "--subscriptions", "invoices,shipping", "--label", "zone=a",
		"--drain-timeout", "10m", "--signal-delay", "5m")
	w.awaitLine("up")
	eventually(t, "it beats", func() bool {
		return s.get("/v1/peers?status=healthy&subscription=shipping")["total"] == 1.0
	})
	w.awaitAnswer()
	w.signal(syscall.SIGTERM)
	w.awaitLine("stopping")
	peer := s.get("/v1/peers/w1")
	assert.Equal(t, "draining", peer["status"], "before the child knows")
	note := shutdownOf(t, peer)
	assert.Equal(t, "graceful", note["intent"])
	assert.ElementsMatch(t, []any{"invoices", "shipping"}, note["subscriptions"])
	assert.Equal(t, 10*time.Minute, window(t, peer))
	w.letFinish()
	w.awaitLine("stopped")
	code, took := w.awaitExit()
	assert.Zero(t, code)
	timed.Within(t, "from the child's end to the agent's", took, time.Second)
	assert.Equal(t, "terminated", s.status("w1"), "at once, not at the end of the window")
	for _, e := range about(s.events("orphan.escalated"), "w1") {
		assert.Equal(t, "terminated", e["data"].(object)["cause"])
	}
}

func TestAnAgentReportsHowItsChildEndedAndEndsAlike(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for i, c := range []struct {
		script, intent string
		code           int
	}{
		{"exit 0", "graceful", 0},
		{"exit 3", "health_failure", 3},
		{"kill -9 $$", "health_failure", 137},
		{"trap 'exit 7' TERM; echo up; while :; do sleep 0.05; done", "health_failure", 7},
		{"echo up; sleep 60", "graceful", 143},
	} {
		id := fmt.Sprintf("w%d", i)
		w := wrap(t, s.url, id, c.script, "--subscriptions", "a")
		if strings.Contains(c.script, "up") {
			w.awaitLine("up")
			eventually(t, "it beats", func() bool { return s.get("/v1/peers?status=healthy&q=" + id)["total"] == 1.0 })
			w.signal(syscall.SIGTERM)
		}
		code, _ := w.awaitExit()
		assert.Equal(t, c.code, code, c.script)
		peer := s.get("/v1/peers/" + id)
		assert.Equal(t, "terminated", peer["status"], c.script)
		assert.Equal(t, c.intent, shutdownOf(t, peer)["intent"], c.script)
		if c.intent == "health_failure" {
			assert.InDelta(t, c.code, shutdownOf(t, peer)["metadata"].(object)["exit_code"], 0, c.script)
		}
	}
}

func TestAnAgentHandsEverySignalOn(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	w := wrap(t,
		s.url,
		"w1", `for s in HUP QUIT USR1 USR2 INT; do trap "echo $s" $s; done; echo up; while :; do sleep 0.02; done`,
		"--drain-timeout", "3s", "--signal-delay", "2s")
	w.awaitLine("up")
	for name, sig := range map[string]syscall.Signal{
		"HUP": syscall.SIGHUP, "QUIT": syscall.SIGQUIT, "USR1": syscall.SIGUSR1, "USR2": syscall.SIGUSR2,
	} {
		w.signal(sig)
		w.awaitLine(name)
	}
	eventually(t, "it is healthy", func() bool { return s.get("/v1/peers?status=healthy&q=w1")["total"] == 1.0 })
	signalled := time.Now()
	w.signal(syscall.SIGINT)
	w.awaitLine("INT")
	eventually(t, "it has announced its drain", func() bool { return len(s.events("peer.draining")) == 1 })
	// It does not end by that, so it is killed when the window is over.
	code, _ := w.awaitExit()
	took := time.Since(signalled)
	assert.Equal(t, 137, code)
	assert.Greater(t, took, 2*time.Second, "killed before the window was over")
	timed.Within(t, "from the signal to the kill", took, 4*time.Second)
}

func TestAChildThatMayOverstayIsReportedAsOverdue(t *testing.T) {
	t.Parallel()
	program.Need(t, "curl")
	s := serve(t, t.TempDir(), hasty)
	w := wrap(t,
		s.url, "w1", `trap 'echo term' TERM; curl -sS "$COORDSVC_AGENT/in-flight" -d 2; echo up; while [ ! -e `+
			filepath.Join(t.TempDir(), "never")+` ]; do sleep 0.02; done`, "--drain-timeout", "1s", "--overstay",
		"--subscriptions", "a")
	w.awaitLine("up")
	eventually(t, "it beats", func() bool { return s.get("/v1/peers?status=healthy")["total"] == 1.0 })
	w.signal(syscall.SIGTERM)
	eventually(t, "it is overdue", func() bool {
		peer := s.get("/v1/peers/w1")
		return peer["status"] == "terminated" && peer["overdue"].(bool)
	})
	w.signal(syscall.SIGTERM) // handed on, it changes nothing
	w.signal(syscall.SIGQUIT)
	code, _ := w.awaitExit()
	assert.Equal(t, 128+3, code)
}

func TestAChildSaysWhatItDoesAtTheEndpointInAFileOrByACommand(t *testing.T) {
	t.Parallel()
	program.Need(t, "curl")
	s := serve(t, t.TempDir(), hasty)
	serves := func(id, subscription string, inFlight float64) func() bool {
		return func() bool {
			status, peer, err := s.try(http.MethodGet, "/v1/peers/"+id, nil)
			if err != nil || status != http.StatusOK {
				return false
			}
			beat, _ := peer["last_heartbeat"].(object)
			return fmt.Sprint(peer["subscriptions"]) == "["+subscription+"]" && beat["in_flight_count"] == inFlight
		}
	}
	wrap(t, s.url, "by-endpoint",
		`curl -sS -X POST "$COORDSVC_AGENT/subscriptions" -d 'a,b'; curl -sS "$COORDSVC_AGENT/in-flight" -d 5; curl -sS "$COORDSVC_AGENT/progress" -d 1; exec sleep 60`)
	eventually(t, "by the endpoint", serves("by-endpoint", "a b", 5))
	file := filepath.Join(t.TempDir(), "state.json")
	wrap(t, s.url, "by-file", "exec sleep 60", "--state-file", file, "--state-interval", "100ms")
	require.NoError(t, os.WriteFile(file, []byte(`{"subscriptions": ["c"], "in_flight_count": 1}`), 0o600))
	eventually(t, "by a file", serves("by-file", "c", 1))
	require.NoError(t, os.WriteFile(file, []byte(`{"subscriptions": ["c"`), 0o600))
	require.NoError(t, os.WriteFile(file, []byte(`{"subscriptions": [], "in_flight_count": 2}`), 0o600))
	eventually(t, "what is new in it, over a half-written one", serves("by-file", "", 2))
	wrap(t, s.url, "by-command", "exec sleep 60", "--state-command",
		`echo '{"subscriptions": ["d"], "in_flight_count": 3}'`)
	eventually(t, "by a command", serves("by-command", "d", 3))
}

// A service that is not there, or does not answer, delays neither the child's start, nor its signals, nor
// the agent's end.
func TestAServiceThatIsAwayDelaysNoChild(t *testing.T) {
	t.Parallel()
	// It connects by its backlog, and never answers.
	hung, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer hung.Close() //nolint:errcheck // at the end of the test
	for name, server := range map[string]string{
		"away": "http://127.0.0.1:1", "hung": "http://" + hung.Addr().String(),
	} {
		t.Run(name, func(t *testing.T) {
			w := wrap(t, server, "w1", `trap 'echo stopped; exit 0' TERM; echo up; while :; do sleep 0.01; done`)
			w.awaitLine("up")
			timed.Within(t, "until the child is up", time.Since(w.began), 2*time.Second)
			began := time.Now()
			w.signal(syscall.SIGTERM)
			w.awaitLine("stopped")
			timed.Within(t, "until the child has the signal", time.Since(began), 500*time.Millisecond)
			code, took := w.awaitExit()
			assert.Zero(t, code)
			timed.Within(t, "until the agent has ended", took, 2*time.Second)
		})
	}
	t.Run("hung after it answered", func(t *testing.T) {
		s := serve(t, t.TempDir())
		w := wrap(t, s.url, "w1", `trap 'echo stopped; exit 0' TERM; echo up; while :; do sleep 0.01; done`)
		w.awaitLine("up")
		eventually(t, "it beats", func() bool { return s.get("/v1/peers?status=healthy")["total"] == 1.0 })
		s.signal(syscall.SIGSTOP)
		began := time.Now()
		w.signal(syscall.SIGTERM)
		w.awaitLine("stopped")
		timed.Within(t, "until the child has the signal", time.Since(began), time.Second)
		w.awaitExit()
		s.signal(syscall.SIGCONT)
	})
}

func TestAKilledAgentsChildIsSeenStaleAndDoesNotOutliveIt(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), hasty)
	dir := t.TempDir()
	w := wrap(t, s.url, "w1", `trap 'echo x > `+dir+`/ended; exit 0' TERM; echo up; while :; do sleep 0.05; done`,
		"--subscriptions", "a")
	w.awaitLine("up")
	eventually(t, "it beats", func() bool { return s.get("/v1/peers?status=healthy")["total"] == 1.0 })
	w.signal(syscall.SIGKILL)
	eventually(t, "its child is told", func() bool { _, err := os.Stat(dir + "/ended"); return err == nil })
	eventually(t, "it is stale", func() bool { return s.status("w1") == "stale" })
	eventually(t, "its work is told of", func() bool { return len(about(s.events("orphan.detected"), "w1")) > 0 })
}

// What it adds to a machine, with as many subscriptions as there may be.
func TestAnAgentNeedsLittleMemory(t *testing.T) {
	t.Parallel()
	program.NeedLinux(t)
	s := serve(t, t.TempDir())
	var many []string
	for i := range 1000 {
		many = append(many, fmt.Sprintf("subscription-%d", i))
	}
	w := wrap(t, s.url, "w1", "echo $PPID; exec sleep 600", "--subscriptions", strings.Join(many, ","))
	keeper, err := strconv.Atoi(<-w.lines)
	require.NoError(t, err)
	most := 0
	for deadline := time.Now().Add(time.Duration(times(5,
		60)) * time.Second); time.Now().Before(deadline); <-time.After(100 * time.Millisecond) {
		most = max(most, rssAnon(t, w.cmd.Process.Pid)+rssAnon(t, keeper))
	}
	require.Len(t, s.get("/v1/peers/w1")["subscriptions"], 1000)
	t.Logf("RssAnon at most %d KiB", most)
	assert.Less(t, most, 15<<10)
	assert.Positive(t, most)
}

// rssAnon is in KiB.
func rssAnon(t *testing.T, pid int) int {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(text), "RssAnon:")
	require.True(t, found)
	n, err := strconv.Atoi(strings.Fields(rest)[0])
	require.NoError(t, err)
	return n
}

// Agents are stopped at random instants, from before their child is there: whichever it is, the signal is never lost,
// and whoever was heard to live is known to have left.
func TestNoSignalIsLostOverManyStartsAndStops(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	// Nothing of it may outlive it, for that would hold its output open.
	const child = `trap 'exit 0' TERM; echo up; while :; do sleep 0.05; done`
	cycles := times(60, 1000)
	ups := make([]bool, cycles)
	var turn atomic.Int64
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() { // a require in it ends its goroutine, and so the test with fewer cycles
			for i := int(turn.Add(1)) - 1; i < cycles; i = int(turn.Add(1)) - 1 {
				w := wrap(t, s.url, fmt.Sprintf("w%d", i), child, "--subscriptions", "a")
				ups[i] = i%2 == 0
				if ups[i] {
					w.awaitLine("up")
				} else {
					time.Sleep(time.Duration(rand.Int64N(int64(60 * time.Millisecond))))
				}
				assert.NoError(t, w.cmd.Process.Signal(syscall.SIGTERM))
				code, _ := w.awaitExit()
				// 143: the shell had no trap yet; -1: the agent was not yet there itself, and has no child.
				assert.Contains(t, []int{0, 143, -1}, code)
				assert.False(t, ups[i] && code != 0, "cycle %d: exit code %d after it was up", i, code)
			}
		})
	}
	wg.Wait()
	for i, up := range ups {
		if up { // where the agent's last word did not arrive in time, the drain ends by itself
			id := fmt.Sprintf("w%d", i)
			eventually(t, id+" is known to have left", func() bool { return s.status(id) == "terminated" })
		}
	}
}
