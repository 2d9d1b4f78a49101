//go:build e2e && engines

package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"syscall"
	"testing"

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
		script := fmt.Sprintf("cd %q && BROKER_URL=%q exec %q -B -m celery -q -A celery_tasks worker -c 1 -Q orders -n %s",
			program.Path(t, "deploy/examples/python"), through.String(), python, id)
		return wrap(t, s.url, id, script), proxy
	}
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/default", object{
		"subscriptions": []string{}, "shared_subscriptions": true, "min_workers": 2, "alert_after_seconds": 1,
	})
	alarmsAre := func(raised, ended int) func() bool {
		return func() bool {
			return len(s.events("subscription.understaffed")) >= raised &&
				len(s.events("subscription.understaffed_ended")) == ended
		}
	}
	eventually(t, "no worker has started", alarmsAre(1, 0))
	first, _ := consume("a")
	_, link := consume("b")
	eventually(t, "both consume", alarmsAre(1, 1))

	link.Refuse()
	eventually(t, "a worker without its broker does not count", alarmsAre(2, 1))
	assert.Equal(t, "healthy", s.get("/v1/peers/b")["status"])
	link.Restore()
	eventually(t, "it has reconnected", alarmsAre(2, 2))

	first.signal(syscall.SIGTERM)
	code, _ := first.awaitExit()
	assert.Zero(t, code, first.stderr())
	assert.Equal(t, "graceful", shutdownOf(t, s.get("/v1/peers/a"))["intent"])
}
