//go:build e2e && engines

package e2e

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
)

// logsItsWork appends a line to each subscription's file for as long as it runs, also while it stops.
const logsItsWork = `tick() { for s in $(echo "$COORDSVC_SUBSCRIPTIONS" | tr , ' '); do echo "$1/$$" >>"$s.log"; done; }
trap 'for i in 1 2 3 4 5 6; do tick "$1"; sleep 0.1; done; exit 0' TERM
while :; do tick "$1"; sleep 0.05; done`

// automated is a group with the receiver of "Start a replacement", which gets every call twice.
type automated struct {
	t   *testing.T
	dir string
	env []string
}

func (a *automated) start(name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(a.t.Context(), name, args...)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = a.dir, a.env, &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	require.NoError(a.t, cmd.Start())
	a.t.Cleanup(func() { _ = cmd.Wait() })
	return cmd
}

func (a *automated) worker(version, subs string) *exec.Cmd {
	cmd := a.start(binary, "agent", "--instance-id", "worker-"+version, "--label", "version="+version,
		"--subscriptions", subs, "--", "sh", "work.sh", version)
	a.await("daily", version)
	return cmd
}

// runs returns the programs that have worked on a subscription, with another item each time that the program changes.
func (a *automated) runs(sub string) (names []string) {
	text, _ := os.ReadFile(filepath.Join(a.dir, sub+".log"))
	for _, process := range slices.Compact(strings.Fields(string(text))) {
		names = append(names, filepath.Dir(process))
	}
	return names
}

func (a *automated) await(sub, name string) {
	a.t.Helper()
	eventually(a.t, name+" runs "+sub, func() bool {
		runs := a.runs(sub)
		return len(runs) > 0 && runs[len(runs)-1] == name
	})
}

func automate(t *testing.T, c *cluster, servers string) *automated {
	t.Helper()
	address := loopback.ReserveAddr(t)
	twice := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, call *http.Request) {
		body, _ := io.ReadAll(call.Body)
		for range 2 {
			again, _ := http.NewRequestWithContext(call.Context(), http.MethodPost, "http://"+address,
				bytes.NewReader(body))
			again.Header = call.Header
			response, err := http.DefaultClient.Do(again)
			if err != nil {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			assert.Equal(t, http.StatusNoContent, response.StatusCode)
			assert.NoError(t, response.Body.Close())
		}
	}))
	t.Cleanup(twice.Close)
	hook := c.replicas[0].post(http.StatusCreated, "/v1/webhooks", object{"url": twice.URL})
	secret, _ := hook["secret"].(string)
	a := &automated{t, t.TempDir(), append(os.Environ(), "SECRET="+secret, "COORDSVC_SERVER="+servers,
		"PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"))}
	receiver := quoted(t, "docs/replacements.md", "(?s)```python\n(.*?)```")[0]
	receiver = strings.Replace(receiver, "9000", strings.TrimPrefix(address, "127.0.0.1:"), 1)
	require.NoError(t, os.WriteFile(filepath.Join(a.dir, "work.sh"), []byte(logsItsWork), 0o600))
	a.start(program.Need(t, "python3"), "-c", receiver)
	return a
}

func TestTheManualsReceiverRunsNoWorkTwice(t *testing.T) {
	t.Parallel()
	c := onBoth(t, rabbitMQOf(t), 3, "--heartbeat-timeout", "6s")
	servers := c.replicas[0].url + "," + c.replicas[1].url + "," + c.replicas[2].url
	run := func(args ...string) {
		done := operate(t, servers, args...)
		require.Zero(t, done.code, "%+v", done)
	}
	run("workload", "set", "default", "alert_after=10s", "stable_for=5s")
	a := automate(t, c, servers)

	require.NoError(t, a.worker("v1", "daily,weekly").Process.Kill())
	a.await("daily", "replacement")
	c.replicas[c.leader()].kill()
	leader := c.replicas[c.leader()]
	v2 := a.worker("v2", "daily,weekly")

	// A Recreate deploy that takes longer than alert_after.
	require.NoError(t, v2.Process.Signal(syscall.SIGTERM))
	a.await("daily", "replacement")
	v3 := a.worker("v3", "daily,weekly")
	run("workload", "wait", "default", "--version", "v3")

	require.NoError(t, v3.Process.Signal(syscall.SIGTERM))
	eventually(t, "weekly is dismissed",
		func() bool { return operate(t, servers, "orphans", "dismiss", "weekly").code == 0 })
	a.await("daily", "replacement")
	a.worker("v4", "daily")
	assert.Equal(t, []string{"v1", "replacement", "v2", "replacement", "v3", "replacement", "v4"}, a.runs("daily"))
	assert.Equal(t, []string{"v1", "replacement", "v2", "replacement", "v3"}, a.runs("weekly"))
	assert.Empty(t, leader.events("subscription.conflict"))
}
