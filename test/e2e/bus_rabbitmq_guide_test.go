//go:build e2e && engines

package e2e

import (
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
)

// The worker of the guide, which speaks to RabbitMQ only, beats, takes an assignment, and drains on SIGTERM,
// even if its connection breaks at that moment.
func TestTheWorkerOfTheGuideToRabbitMQLivesADay(t *testing.T) {
	t.Parallel()
	rabbit := rabbitMQOf(t)
	c := onBoth(t, rabbit, 1, "--heartbeat-timeout", "10s")
	s := c.replicas[0]
	python := program.Built(t, "pika/bin/python")
	cmd := exec.CommandContext(t.Context(), python, "../../deploy/examples/python/rabbitmq_worker.py")
	broker, err := url.Parse(rabbit.URL(1))
	require.NoError(t, err)
	proxy := loopback.NewProxy(t, broker.Host)
	broker.Host = proxy.Addr()
	cmd.Env = append(os.Environ(), "AMQP_URL="+broker.String(), "EXCHANGE="+c.name)
	var said strings.Builder
	cmd.Stdout, cmd.Stderr = &said, &said
	require.NoError(t, cmd.Start())
	peer := func() object {
		status, p, err := s.try(http.MethodGet, "/v1/peers/worker-1?group=orders", nil)
		if err != nil || status != http.StatusOK {
			return object{}
		}
		return p
	}
	eventually(t, "it is heard", func() bool { return peer()["status"] == "healthy" })
	s.call(http.StatusCreated, http.MethodPost, "/v1/assignments", object{
		"group": "orders", "target_instance_id": "worker-1", "subscriptions": []string{"returns"},
	})
	eventually(t, "it serves what it was given", func() bool {
		serves, _ := peer()["subscriptions"].([]any)
		return slices.Equal(serves, []any{"invoices", "returns"})
	})
	require.NoError(t, cmd.Process.Signal(syscall.SIGSTOP))
	proxy.Reset()
	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(t, cmd.Process.Signal(syscall.SIGCONT))
	require.NoError(t, cmd.Wait(), said.String())
	eventually(t, "it has finished early", func() bool { return peer()["status"] == "terminated" })
	assert.Equal(t, "graceful", shutdownOf(t, peer())["intent"])
}
