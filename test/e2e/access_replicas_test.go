//go:build e2e && engines

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestALogoutAndTheAuditHoldAtEveryReplicaAndUnderTheNextLeader(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	token := newToken(t, file, "operator", "--name", "ann")
	c := newCluster(t, postgresURL(t), "--auth-file", file, "--trusted-proxies", "127.0.0.1/32")
	first, second := c.start(0), c.start(1)
	c.replicas = []*service{first.with(token), second.with(token)}
	ended, kept := first.logIn(token), second.logIn(token)
	[]*service{first, second}[c.leader()].awaitLogged(`"action":"token.create"`, 1)
	handOver := func() {
		old := c.leader()
		question := c.replicas[old].fetch("/actions/hand-over", nil)
		done := []*service{second, first}[old].fetch("/actions/hand-over", formOf(question),
			append(kept, "X-Forwarded-For", "192.0.2.7")...)
		require.Equal(t, http.StatusSeeOther, done.status, words(done))
		eventually(t, "the other one leads", func() bool { return leads(c.replicas[1-old]) })
	}
	assertEnded := func() {
		for _, s := range []*service{first, second} {
			eventually(t, "the other session works", func() bool {
				return s.fetch("/", nil, kept...).status == http.StatusOK
			})
			for _, path := range []string{"/v1/peers", "/live", "/metrics", "/peers"} {
				assert.Contains(t, []int{http.StatusUnauthorized, http.StatusSeeOther},
					s.fetch(path, nil, ended...).status, path)
			}
		}
	}
	handOver() // now the standby has the sessions' key too
	require.Equal(t, http.StatusSeeOther, first.fetch("/logout", url.Values{}, ended...).status)
	assertEnded()
	handOver()
	assertEnded()

	records := items(t, c.replicas[0].get("/v1/audit"))
	require.Len(t, records, 3, "the token, and two handoffs")
	assert.Subset(t, records[0],
		object{"action": "leader.hand_over", "by": "ann", "via": "dashboard", "address": "192.0.2.7"})
	assert.Equal(t, 1, strings.Count(first.logged()+second.logged(), `"audit_id":"`+records[0]["id"].(string)))
}

func TestAStandbyBelowABasePathShowsNoRecordToAStrangerOrAnotherTeam(t *testing.T) {
	t.Parallel()
	guarded := newGuardedSetup(t)
	c := newCluster(t, postgresURL(t), append(guarded.flags, "--base-path", "/coord")...)
	c.replicas = []*service{c.start(0).with(guarded.admin)}
	c.leader()
	guarded.assertNoLeaks(c.start(1), "/coord")
}

func TestOnRabbitMQAWorkerSpeaksOnlyForItself(t *testing.T) {
	t.Parallel()
	rabbit := rabbitMQOf(t)
	broker, err := amqp.ParseURI(rabbit.URL(1))
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	newToken(t, file, "worker", "--name", broker.Username, "--group", "orders", "--instance", "orders-*")
	operator := newToken(t, file, "operator")
	name := fmt.Sprint("senders-", time.Now().UnixNano())
	plain := serve(t, t.TempDir(), append([]string{
		"--auth-file", file, "--bus-url", rabbit.URL(1), "--bus-prefix", name, "--cluster", name,
		"--amqp-require-user-id",
	}, timeless...)...)
	s := plain.with(operator)
	plain.awaitLogged("bus consuming", 1)
	s.beat("victim", object{"group": "orders"})

	conn, err := amqp.Dial(rabbit.URL(1))
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	publish := func(user, topic string, message object, headers amqp.Table) (confirmed bool) {
		channel, err := conn.Channel()
		require.NoError(t, err)
		require.NoError(t, channel.Confirm(false))
		now := time.Now().Format(time.RFC3339Nano)
		body, err := json.Marshal(with(object{
			"group": "orders", "timestamp": now, "subscriptions": []string{}, "intent": "graceful", "initiated_at": now,
			"expected_completion_at": time.Now().Add(time.Hour).Format(time.RFC3339),
		}, message))
		require.NoError(t, err)
		sent, err := channel.PublishWithDeferredConfirmWithContext(context.Background(), name,
			"__eventsource_coordination."+topic, false, false,
			amqp.Publishing{UserId: user, Body: body, Headers: headers})
		return err == nil && sent.Wait()
	}
	assert.False(t, publish("operator", "shutdown", object{"instance_id": "victim"}, nil),
		"the broker checks the user-id")
	for _, topic := range []string{"heartbeat", "shutdown"} {
		publish("", topic, object{"instance_id": "victim"}, amqp.Table{"coordsvc-replica": "forged"})
		publish("", topic, object{"instance_id": "orders-2"}, nil)
		publish(broker.Username, topic, object{"instance_id": "victim"}, nil)
		publish(broker.Username, topic, object{"instance_id": "orders-1", "group": "billing"}, nil)
		require.True(t, publish(broker.Username, topic, object{"instance_id": "orders-1"}, nil))
	}
	plain.awaitLogged("the sender is refused", 6)
	eventually(t, "its own notification counts", func() bool {
		_, peer, _ := s.try(http.MethodGet, "/v1/peers/orders-1?group=orders", nil)
		return peer["status"] == "draining"
	})
	var peers []string
	for _, p := range items(t, s.get("/v1/peers")) {
		peers = append(peers, fmt.Sprint(p["instance_id"], " ", p["status"]))
	}
	slices.Sort(peers)
	assert.Equal(t, []string{"orders-1 draining", "victim healthy"}, peers)
	assert.Contains(t, plain.logged(), "the message has no user-id")
}
