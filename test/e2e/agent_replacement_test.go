//go:build e2e

package e2e

import (
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAgentAsAReplacementRunsOnlyOrphansAndHandsThemBack(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), "--heartbeat-timeout", "10m")
	leave := func(id, intent string, subs ...string) {
		s.post(http.StatusAccepted, "/v1/shutdowns",
			object{"instance_id": id, "intent": intent, "subscriptions": subs, "finished": true})
	}
	replace := func(subs, script string) *wrapped {
		return wrap(t, s.url, "spare", script, "--replacement", "--subscriptions", subs)
	}
	exitsWithZero := func(w *wrapped, why string) {
		code, _ := w.awaitExit()
		assert.Zero(t, code, why)
		assert.Contains(t, w.stderr(), why)
	}
	leave("lost", "health_failure", "a,1", "b")
	first := replace(`"a,1",b,c`, `echo "$COORDSVC_SUBSCRIPTIONS"; `+strings.Replace(patient, "exit 0", "exit 143", 1))
	first.awaitLine(`"a,1",b`)
	first.awaitLine("up")
	exitsWithZero(replace("b", "exit 1"), "b runs on spare-")

	ordinary := wrap(t, s.url, "back", `test -e "`+first.dir+`/finish" && echo "after $COORDSVC_SUBSCRIPTIONS"; `+patient,
		"--subscriptions", "b")
	first.awaitLine("stopping")
	first.letFinish()
	exitsWithZero(first, "handing the work back")
	ordinary.awaitLine("after b")
	ordinary.letFinish()

	done := replace(`"a,1"`, "echo done")
	done.awaitLine("done")
	exitsWithZero(done, "")
	exitsWithZero(replace(`"a,1"`, "exit 1"), "whose program has finished")

	s.post(http.StatusAccepted, "/v1/shutdowns", object{
		"instance_id": "slow", "intent": "preemption", "subscriptions": []string{"d"}, "drain_timeout_seconds": 600,
	})
	waiting := replace("d", "exit 1")
	eventually(t, "it waits", func() bool { return strings.Contains(waiting.stderr(), "may still run") })
	waiting.signal(syscall.SIGTERM)
	code, _ := waiting.awaitExit()
	assert.Equal(t, 143, code)
}
