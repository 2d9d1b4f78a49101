//go:build e2e && engines

package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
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
		script := fmt.Sprintf(`echo $$ >"$dir/pid"; cd %q && BROKER_URL=%q exec %q -B -m celery -q -A celery_tasks `+
			"worker -c 1 -Q orders -n %s",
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
