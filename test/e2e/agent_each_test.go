//go:build e2e

package e2e

import (
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
	"github.com/coordsvc/coordsvc/test/timed"
)

// stubborn is a script that ignores SIGTERM and does not exec its work. It says so if another still holds the lock.
func stubborn(t *testing.T) string {
	t.Helper()
	program.Need(t, "flock")
	return `trap "" TERM; exec 9>` + t.TempDir() + `/lock; if flock -n 9; then echo runs alone; else echo runs twice; fi; ` +
		`sleep 120; true`
}

func TestAProgramEndsBeforeTheNextOwnerStarts(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		whenCutOff string
		fault      func(*wrapped, *loopback.Proxy)
	}{
		"its agent is killed":  {"continue", func(w *wrapped, _ *loopback.Proxy) { w.signal(syscall.SIGKILL) }},
		"its agent is cut off": {"stop", func(_ *wrapped, p *loopback.Proxy) { p.Cut() }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, job := serve(t, t.TempDir(), "--heartbeat-timeout", "6s"), stubborn(t)
			s.call(http.StatusOK, http.MethodPut, "/v1/workloads/default",
				object{"subscriptions": []string{"s"}, "when_cut_off": c.whenCutOff})
			proxy := loopback.NewProxy(t, strings.TrimPrefix(s.url, "http://"))
			first := wrap(t, "http://"+proxy.Addr(), "a", job, "--each", "s")
			first.awaitLine("runs alone")
			second := wrap(t, s.url, "b", job, "--each", "s")
			awaitJoin(s, "b")
			c.fault(first, proxy)
			second.awaitLine("runs alone")
		})
	}
}

func TestASecondSignalEndsTheWaitForASuccessor(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.post(http.StatusOK, "/v1/heartbeats", object{
		"instance_id": "unable", "incarnation": "1", "can_serve": []string{"s"}, "cannot": object{"s": "no"},
	})
	last := wrap(t, s.url, "a", shard, "--each", "s", "--drain-timeout", "1h")
	last.awaitLine("s  s")
	last.signal(syscall.SIGTERM)
	eventually(t, "it drains", func() bool { return len(about(s.events("peer.draining"), "a")) > 0 })
	last.signal(syscall.SIGTERM)
	code, _ := last.awaitExit()
	assert.Zero(t, code)
}

func TestAProgramAsksItsAgentForTheOwnerOfAKey(t *testing.T) {
	t.Parallel()
	program.Need(t, "curl")
	s := serve(t, t.TempDir())
	wrap(t, s.url, "shards", forEver, "--each", "shard-{0..1}", "--label", "address=http://shards:9000")
	const ask = `ask() { curl -sSg --noproxy '*' "$COORDSVC_AGENT/owner?$1"; }; `
	router := wrap(t, s.url, "router",
		ask+`echo "by name $(ask subscription=shard-1), by key $(ask 'key=k&range=shard-{0..1}')"; ask key=k; `+forEver,
		"--each", "router")
	router.awaitLine("by name http://shards:9000, by key http://shards:9000")
	router.awaitLine("ask with ?subscription=NAME, or with ?key=KEY&range=shard-{0..23}")
}

func TestAnAgentOverTLSReplacesConnectionsThatHaveGoneSilent(t *testing.T) {
	t.Parallel()
	const timeout = 12 * time.Second
	cert := engine.NewCertificate(t)
	s := serve(t, t.TempDir(), "--heartbeat-timeout", timeout.String(),
		"--tls-cert-file", cert.File, "--tls-key-file", cert.KeyFile)
	proxy := loopback.NewProxy(t, strings.TrimPrefix(s.url, "http://"))
	s.secure(cert)
	wrap(t, "https://"+proxy.Addr(), "held", shard, "--tls-ca-file", cert.File, "--each", "s").awaitLine("s  s")
	wrap(t, "https://"+proxy.Addr(), "plain", "exec sleep 600", "--tls-ca-file", cert.File)
	awaitJoin(s, "plain")
	proxy.Silence()
	silenced := time.Now()
	s.outlives("held", silenced, timeout)
	s.outlives("plain", silenced, timeout)
	if timed.On() {
		assert.Empty(t, s.events("peer.stale"))
	}
}

func TestAnEmptyIndexRunsWithAWarning(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	w := wrap(t, s.url, "a", `echo "[{index}]"; exec sleep 600`, "--each", "archive")
	assert.Equal(t, "[]", <-w.lines)
	assert.Contains(t, w.stderr(), "{index} is empty")
}
