//go:build e2e && engines

package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
)

func TestTheManualsCeleryWorkersCountOnlyWhileTheyConsume(t *testing.T) {
	t.Parallel()
	python := program.Built(t, "celery/bin/python")
	broker, err := url.Parse(rabbitMQOf(t).URL(1))
	require.NoError(t, err)
	s := serve(t, t.TempDir())
	consume := func(id string) (*wrapped, *loopback.Proxy) {
		proxy := loopback.NewProxy(t, broker.Host)
		through := *broker
		through.Host = proxy.Addr()
		script := fmt.Sprintf(`echo $$ >"$dir/pid"; cd %q && http_proxy=http://127.0.0.1:1 no_proxy= BROKER_URL=%q `+
			"exec %q -B -m celery -q -A celery_tasks worker -c 1 -Q orders -n %s",
			program.Path(t, "deploy/examples/python"), through.String(), python, id)
		return wrap(t, s.url, id, script), proxy
	}
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/default", object{
		"subscriptions": []string{}, "shared_subscriptions": true, "min_workers": 2, "alert_after_seconds": 1,
	})
	const short, staffed = "subscription.understaffed", "subscription.understaffed_ended"
	lastEventIs := func(want string) func() bool {
		return func() bool {
			events := s.events(short, staffed)
			return len(events) > 0 && events[len(events)-1]["type"] == want
		}
	}
	eventually(t, "no worker has started", lastEventIs(short))
	first, _ := consume("a")
	second, link := consume("b")
	eventually(t, "both consume", lastEventIs(staffed))

	link.Refuse()
	eventually(t, "a worker without its broker does not count", lastEventIs(short))
	assert.Equal(t, "healthy", s.get("/v1/peers/b")["status"])
	link.Restore()
	eventually(t, "it has reconnected", lastEventIs(staffed))

	// A worker that is due to publish its own heartbeat, which it does every 2 seconds, blocks in that call.
	saved, err := os.ReadFile(filepath.Join(second.dir, "pid"))
	require.NoError(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(saved)))
	require.NoError(t, err)
	time.Sleep(2 * time.Second) // lets it enter its event loop
	require.NoError(t, syscall.Kill(pid, syscall.SIGSTOP))
	link.Refuse()
	time.Sleep(3 * time.Second)
	require.NoError(t, syscall.Kill(pid, syscall.SIGCONT))
	eventually(t, "a worker that is blocked without its broker does not count", lastEventIs(short))
	link.Restore()
	eventually(t, "it has reconnected again", lastEventIs(staffed))
	assert.Len(t, s.events(staffed), 3, "the alarm ends only when the worker is back")

	first.signal(syscall.SIGTERM)
	code, _ := first.awaitExit()
	assert.Zero(t, code, first.stderr())
	assert.Equal(t, "graceful", shutdownOf(t, s.get("/v1/peers/a"))["intent"])
}

// get sends a request to a socket in the program's directory, and delivers the body of the response.
func (r *trial) get(socket string) <-chan string {
	answer := make(chan string, 1)
	curl := exec.CommandContext(r.t.Context(), "curl", "-s", "--noproxy", "*", "--unix-socket", socket, "http://app/")
	curl.Dir = r.dir
	go func() {
		body, _ := curl.Output() // a dropped request has none
		answer <- string(body)
	}()
	return answer
}

const slowWork = `import os, time
def work():
    os.write(1, b"begun\n")
    while not os.path.exists("finish"):
        time.sleep(0.05)
    os.write(1, b"finished\n")
`

func TestCeleryFinishesItsTaskUnderTheAgent(t *testing.T) {
	t.Parallel()
	const tasks = slowWork + `from celery import Celery, signals
app = Celery("app", broker="memory://")
task = app.task(name="work")(work)
signals.worker_ready.connect(lambda **_: task.delay() and None, weak=False)
`
	comparison{
		files: map[string]string{"app.py": tasks},
		command: []string{
			program.Built(t, "celery/bin/python"), "-B", "-m", "celery", "-q", "-A", "app", "worker", "-c", "1",
		},
		play: func(r *trial) {
			r.await("begun")
			r.signal(syscall.SIGTERM)
			time.Sleep(5 * time.Second) // the last placed worker waits three seconds for a successor
			r.touch("finish")
		},
		want: outcome{[]string{"begun", "", "worker: Warm shutdown (MainProcess)", "finished"}, 0},
	}.compare(t, watching, placing)
}

func TestGunicornAnswersASlowRequestAcrossAReloadUnderTheAgent(t *testing.T) {
	t.Parallel()
	program.Need(t, "curl")
	const app = slowWork + `def app(_, respond):
    work()
    respond("200 OK", [])
    return [b"answer"]
`
	comparison{
		files: map[string]string{"app.py": app},
		command: []string{
			program.Built(t, "celery/bin/python"), "-B", "-m", "gunicorn", "--no-control-socket", "--timeout", "0",
			"--graceful-timeout", "600", "-b", "unix:socket", "app:app",
		},
		play: func(r *trial) {
			eventually(r.t, "it listens", func() bool {
				_, err := os.Stat(filepath.Join(r.dir, "socket"))
				return err == nil
			})
			time.Sleep(time.Second) // it binds before it listens
			answer := r.get("socket")
			signalDuringWork(syscall.SIGHUP)(r)
			assert.Equal(r.t, "answer", <-answer)
			r.signal(syscall.SIGTERM)
		},
		want: outcome{[]string{"begun", "finished"}, 0},
	}.compare(t, watching)
}

func TestAwaitRolloutUndoesACeleryVersionOnlyIfItsTasksAloneRaise(t *testing.T) {
	t.Parallel()
	const app = `import os, threading, time
from celery import signals
from celery_tasks import app

@app.task(name="charge")
def charge():
    if os.environ["VERSION"] == "bad" or os.path.exists("database-is-down"):
        raise RuntimeError("cannot charge")

def produce():
    while True:
        charge.apply_async(queue="charges")
        time.sleep(0.1)

signals.worker_ready.connect(lambda **_: threading.Thread(target=produce, daemon=True).start(), weak=False)
`
	python, dir := program.Built(t, "celery/bin/python"), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "shop.py"), []byte(app), 0o600))
	s, broker := serve(t, t.TempDir()), rabbitMQOf(t).URL(1)
	s.prints("workload", "set", "default", "shared_subscriptions=true", "alert_after=15s", "stable_for=1s")
	deploy := func(version string) {
		script := fmt.Sprintf(`cd %q && PYTHONPATH=%q BROKER_URL=%q VERSION=%s `+
			"exec %q -B -m celery -q -A shop worker -c 1 -Q charges -n %s 2>/dev/null",
			dir, program.Path(t, "deploy/examples/python"), broker, version, python, version)
		wrap(t, s.url, version, script, "--label", "version="+version)
	}
	wait := func(version, limit string) operated {
		realCommand := fmt.Sprintf(`coordsvc() { %q "$@" --server %q; }`, command(t.Context()).Path, s.url)
		return awaitRollout(t, version, realCommand, "default", "--wait-timeout", limit)
	}
	deploy("old")
	require.Zero(t, wait("old", "1m").code)

	outage := filepath.Join(dir, "database-is-down")
	require.NoError(t, os.WriteFile(outage, nil, 0o600))
	deploy("good")
	eventually(t, "the subscription is failing", func() bool { return len(s.events("subscription.stalled")) > 0 })
	good := wait("good", "10s")
	assert.Equal(t, 5, good.code, good.err)
	assert.NotContains(t, good.out, "undone")

	require.NoError(t, os.Remove(outage))
	deploy("bad")
	bad := wait("bad", "2m")
	assert.Equal(t, 6, bad.code, bad.err)
	assert.Contains(t, bad.err, "messages have failed on bad")
	assert.Contains(t, bad.out, "undone")
}
