//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/user"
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

func TestARestoreRevivesNoSessionAndIsAudited(t *testing.T) {
	t.Parallel()
	dir, file, backup := t.TempDir(), filepath.Join(t.TempDir(), "tokens.yaml"), filepath.Join(t.TempDir(), "backup")
	token := newToken(t, file, "admin")
	s := serve(t, dir, "--auth-file", file)
	session := s.logIn(token)
	require.NoError(t, os.WriteFile(backup, []byte(s.fetch("/v1/backup", nil, session...).text), 0o600))
	s.fetch("/logout", url.Values{}, session...)
	s.terminate()
	require.Empty(t, operate(t, "", "store", "restore", backup, "--data-dir", dir, "--replace").err)
	s = serve(t, dir, "--auth-file", file)
	assert.Equal(t, http.StatusUnauthorized, s.fetch("/v1/peers", nil, session...).status)
	s.awaitLogged(`"action":"store.restore"`, 1)
	s.terminate()
	s = serve(t, dir, "--auth-file", file)
	s.awaitLogged("leader.changed", 1)
	assert.NotContains(t, s.logged(), "store.restore", "only one leader logs it")
	assert.Subset(t, items(t, s.with(token).get("/v1/audit?action=store.restore"))[0], object{"via": "store"})
}

func TestChangesOfTheTokenFileAreAudited(t *testing.T) {
	t.Parallel()
	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "tokens.yaml")
	admin := newToken(t, file, "admin")
	onlyAdmin, err := os.ReadFile(file)
	require.NoError(t, err)
	s := serve(t, dir, "--auth-file", file)
	newToken(t, file, "viewer", "--name", "ann", "--group", "orders")
	s.awaitLogged(`"action":"token.create"`, 2)
	s.terminate()
	const edits = "    expires_at: 9999-12-31T23:59:59-05:00\n" + // in UTC, that is the year 10000
		"service_accounts:\n  - {namespace: orders, name: worker, scope: worker}\n"
	require.NoError(t, os.WriteFile(file, append(onlyAdmin, edits...), 0o600))
	s = serve(t, dir, "--auth-file", file)
	s.awaitLogged(`"action":"token.delete"`, 1)

	me, err := user.Current()
	require.NoError(t, err)
	var records []string
	for _, r := range items(t, s.with(admin).get("/v1/audit")) {
		records = append(records, fmt.Sprint(r["action"], " ", r["changes"].([]any)[0].(object)["name"], " ", r["by"]))
	}
	assert.ElementsMatch(t, []string{
		"token.create admin " + me.Username, "token.create ann " + me.Username,
		"token.create orders/worker <nil>", "token.update admin <nil>", "token.delete ann <nil>",
	}, records)
}

func TestWorkersThatShareALimitedTokenAreAnsweredBesideAFlood(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	workerToken, viewerToken := newToken(t, file, "worker"), newToken(t, file, "viewer", "--rate-limit", "off")
	s := serve(t, t.TempDir(), "--auth-file", file, "--rate-limit", "1", "--heartbeat-timeout", "1h")
	fleet, viewer := s.with(workerToken), s.with(viewerToken)
	limited := func(ask func() fetched) {
		var answer fetched
		eventually(t, "it is limited", func() bool {
			answer = ask()
			return answer.status == http.StatusTooManyRequests
		})
		assert.Equal(t, "1", answer.header.Get("Retry-After"))
	}
	for round := range 3 {
		limited(func() fetched { return fleet.fetch("/v1/peers", nil) })
		limited(func() fetched { return s.with("wrong").fetch("/v1/peers", nil) })
		limited(func() fetched { return s.with("wrong").fetch("/peers", nil) })
		limited(func() fetched { return s.fetch("/login", url.Values{"token": {"wrong"}}) })
		for i := range 100 {
			fleet.beat(fmt.Sprint("w", i), object{"in_flight_count": round})
		}
		assert.EqualValues(t, 100, viewer.get("/v1/peers?status=healthy")["total"])
		s.logIn(viewerToken)
	}
	assert.Contains(t, s.logged(), "rate limit reached")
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
