//go:build e2e && engines

package e2e

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"syscall"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
)

const (
	topicHeartbeat  = "__eventsource_coordination.heartbeat"
	topicShutdown   = "__eventsource_coordination.shutdown"
	topicAssignment = "__eventsource_coordination.work_assignment"
)

// onBoth are replicas on Consul and RabbitMQ, with an exchange named after the cluster.
func onBoth(t *testing.T, rabbit *engine.RabbitMQ, replicas int, args ...string) *cluster {
	t.Helper()
	return startOnBoth(t, newCluster(t, consulOf(t).Addr(1), args...), rabbit.URL(1), replicas)
}

func startOnBoth(t *testing.T, c *cluster, broker string, replicas int) *cluster {
	t.Helper()
	c.args = append(c.args, "--bus-url", broker, "--bus-prefix", c.name)
	for i := range replicas {
		c.replicas = append(c.replicas, c.start(i))
	}
	c.leader()
	for _, s := range c.replicas {
		eventually(t, "the bus is up", func() bool { return s.reasons() == "[]" })
	}
	return c
}

// reasons are those of readiness, as text.
func (s *service) reasons() string {
	s.t.Helper()
	_, answer, err := s.try(http.MethodGet, "/readyz", nil) // 503 until the leader has answered it
	require.NoError(s.t, err)
	return fmt.Sprint(answer["reasons"])
}

// worker speaks RabbitMQ alone.
type worker struct {
	t        *testing.T
	ch       *amqp.Channel
	exchange string
}

func newWorker(t *testing.T, rabbit *engine.RabbitMQ, exchange string) *worker {
	t.Helper()
	conn, err := amqp.Dial(rabbit.URL(1))
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	ch, err := conn.Channel()
	require.NoError(t, err)
	return &worker{t: t, ch: ch, exchange: exchange}
}

func (w *worker) publish(topic string, message object) {
	w.t.Helper()
	body, err := json.Marshal(message)
	require.NoError(w.t, err)
	require.NoError(w.t, w.ch.PublishWithContext(w.t.Context(), w.exchange, topic, false, false,
		amqp.Publishing{ContentType: "application/json", Body: body, DeliveryMode: amqp.Persistent}))
}

// isoformat is a time as eventsource-py writes it.
func isoformat(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000000+00:00") }

func beatOf(id string, at time.Time) object {
	return object{
		"instance_id": id, "timestamp": isoformat(at), "subscriptions": []string{id}, "in_flight_count": 1,
		"is_leader": false, "load_factor": 0.5,
	}
}

// listen binds a queue of the worker's own and answers what comes.
func (w *worker) listen(topic string) <-chan amqp.Delivery {
	w.t.Helper()
	q, err := w.ch.QueueDeclare("", false, true, true, false, nil)
	require.NoError(w.t, err)
	require.NoError(w.t, w.ch.QueueBind(q.Name, topic, w.exchange, false, nil))
	deliveries, err := w.ch.Consume(q.Name, "", true, false, false, false, nil)
	require.NoError(w.t, err)
	return deliveries
}

func TestHeartbeatsAndShutdownsComeInAnywhereAndShowEverywhere(t *testing.T) {
	t.Parallel()
	rabbit := rabbitMQOf(t)
	c := onBoth(t, rabbit, 3)
	w := newWorker(t, rabbit, c.name)
	for i, s := range c.replicas {
		s.beat(fmt.Sprintf("http-%d", i), object{"subscriptions": []string{"a"}})
	}
	w.publish(topicHeartbeat, beatOf("amqp-1", time.Now()))
	for _, s := range c.replicas {
		eventually(t, "every replica shows the four as healthy",
			func() bool { return s.get("/v1/peers?status=healthy")["total"] == 4.0 })
	}
	now := time.Now()
	w.publish(topicShutdown, object{
		"instance_id": "amqp-1", "intent": "preemption", "initiated_at": isoformat(now),
		"expected_completion_at": isoformat(now.Add(time.Minute)), "subscriptions": []string{"amqp-1"},
		"in_flight_count": 1, "metadata": object{},
	})
	for _, s := range c.replicas {
		eventually(t, "every replica shows the drain and its orphan", func() bool {
			return s.get("/v1/peers?status=draining")["total"] == 1.0 && s.get("/v1/orphans")["total"] == 1.0
		})
	}
}

func TestAnAssignmentReachesItsWorkerOnRabbitMQAndInTheHeartbeatReply(t *testing.T) {
	t.Parallel()
	rabbit := rabbitMQOf(t)
	c := onBoth(t, rabbit, 2)
	w := newWorker(t, rabbit, c.name)
	assignments := w.listen(topicAssignment)
	c.replicas[0].beat("w1", nil)
	c.replicas[0].call(http.StatusCreated, http.MethodPost, "/v1/assignments", object{
		"target_instance_id": "w1", "subscriptions": []string{"orders"}, "source_instance_id": "gone",
	})
	message := heard(t, assignments)
	assert.Equal(t, "w1", message["target_instance_id"])
	assert.Equal(t, []any{"orders"}, message["subscriptions"])
	eventually(t, "the other replica hands it out", func() bool {
		handed, ok := c.replicas[1].beat("w1", nil)["assignments"].([]any)
		return ok && len(handed) == 1
	})
}

// throughProxy returns a URL of the broker whose connections the test can break.
func throughProxy(t *testing.T, rabbit *engine.RabbitMQ) (string, *loopback.Proxy) {
	t.Helper()
	broker, err := url.Parse(rabbit.URL(1))
	require.NoError(t, err)
	proxy := loopback.NewProxy(t, broker.Host)
	broker.Host = proxy.Addr()
	return broker.String(), proxy
}

func TestWithoutRabbitMQHTTPIsUnaffectedAndNothingIsLost(t *testing.T) {
	t.Parallel()
	rabbit := rabbitMQOf(t)
	broker, proxy := throughProxy(t, rabbit)
	c := startOnBoth(t, newCluster(t, consulOf(t).Addr(1), "--heartbeat-timeout", "8s"), broker, 3)
	for i, s := range c.replicas {
		s.keepBeating(fmt.Sprintf("w%d", i), always(object{"subscriptions": []string{fmt.Sprintf("s%d", i)}}))
	}
	for _, s := range c.replicas {
		eventually(t, "every replica knows all",
			func() bool { return s.get("/v1/peers?status=healthy")["total"] == 3.0 })
	}
	proxy.Refuse()
	away := time.Duration(times(10, 30)) * time.Second
	began := time.Now()
	leader := c.replicas[c.leader()]
	eventually(t, "readiness names the bus", func() bool {
		ready, _ := leader.get("/readyz")["ready"].(bool)
		return ready && leader.reasons() != "[]"
	})
	follower := c.replicas[(c.leader()+1)%3]
	follower.drain("left-while-away")
	for _, s := range c.replicas {
		eventually(t, "a shutdown reaches every replica through the store", func() bool {
			return s.get("/v1/peers?status=draining")["total"] == 1.0 && len(s.events("peer.draining")) == 1
		})
	}
	for time.Since(began) < away {
		for _, s := range c.replicas {
			assert.Equal(t, 3.0, s.get("/v1/peers?status=healthy")["total"], "nobody is blamed") //nolint:testifylint // a count
		}
		time.Sleep(300 * time.Millisecond)
	}
	proxy.Restore()
	for _, s := range c.replicas {
		eventually(t, "the bus is up again", func() bool { return s.reasons() == "[]" })
	}
	w := newWorker(t, rabbit, c.name)
	w.publish(topicHeartbeat, beatOf("after", time.Now()))
	for _, s := range c.replicas {
		eventually(t, "consuming resumes", func() bool {
			return s.get("/v1/peers?status=healthy&q=after")["total"] == 1.0
		})
		assert.Empty(t, s.events("peer.stale", "group.mass_staleness"))
	}
}

// Two hundred old heartbeats that a replica reads late say nothing about the present.
func TestHeartbeatsOfADeadWorkerThatWaitedDoNotKeepItAlive(t *testing.T) {
	t.Parallel()
	rabbit := rabbitMQOf(t)
	c := onBoth(t, rabbit, 1, hasty)
	s := c.replicas[0]
	w := newWorker(t, rabbit, c.name)
	for range 5 {
		w.publish(topicHeartbeat, beatOf("dead", time.Now()))
		time.Sleep(200 * time.Millisecond)
	}
	eventually(t, "it is alive", func() bool { return s.get("/v1/peers")["total"] == 1.0 })
	s.signal(syscall.SIGSTOP)
	died := time.Now()
	for i := range 200 {
		w.publish(topicHeartbeat, beatOf("dead", died.Add(time.Duration(i)*time.Microsecond)))
	}
	time.Sleep(5 * time.Second)
	resumed := time.Now()
	s.signal(syscall.SIGCONT)
	eventually(t, "it is stale", func() bool {
		_, peer, err := s.try(http.MethodGet, "/v1/peers/dead", nil)
		return err == nil && peer["status"] == "stale"
	})
	if seen := s.get("/v1/peers/dead")["last_seen"]; seen != nil { // a new term does not know that time
		assert.True(t, moment(t, seen).Before(resumed), "the late heartbeats counted as new")
	}
}

// What came in over HTTP is published as a worker of eventsource-py would have written it.
func TestWhatComesInOverHTTPIsPublishedInTheOriginalForm(t *testing.T) {
	t.Parallel()
	rabbit := rabbitMQOf(t)
	c := onBoth(t, rabbit, 1, "--bus-publish-heartbeats")
	w := newWorker(t, rabbit, c.name)
	heartbeats, shutdowns := w.listen(topicHeartbeat), w.listen(topicShutdown)
	sent := time.Now()
	c.replicas[0].call(http.StatusOK, http.MethodPost, "/v1/heartbeats", object{
		"instance_id": "w1", "subscriptions": []string{"a"}, "in_flight_count": 2,
	})
	c.replicas[0].call(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", object{
		"instance_id": "w1", "intent": "maintenance", "drain_timeout_seconds": 20,
		"metadata": object{"reason": "update"},
	})
	between := func(at time.Time) {
		assert.WithinRange(t, at, sent.Truncate(time.Microsecond), time.Now())
	}
	beat := heard(t, heartbeats)
	assert.Equal(t, []string{
		"in_flight_count", "instance_id", "is_leader", "load_factor", "subscriptions", "timestamp",
	}, keys(beat))
	between(stamp(t, beat["timestamp"]))
	notification := heard(t, shutdowns)
	assert.Subset(t, keys(notification), []string{
		"expected_completion_at", "in_flight_count", "initiated_at", "instance_id", "intent", "metadata",
		"subscriptions",
	})
	began := stamp(t, notification["initiated_at"])
	between(began)
	assert.Equal(t, began.Add(20*time.Second), stamp(t, notification["expected_completion_at"]))
	assert.Equal(t, object{"reason": "update"}, notification["metadata"])
}

func heard(t *testing.T, deliveries <-chan amqp.Delivery) object {
	t.Helper()
	select {
	case d := <-deliveries:
		var message object
		require.NoError(t, json.Unmarshal(d.Body, &message))
		assert.Equal(t, "application/json", d.ContentType)
		return message
	case <-time.After(patience):
		require.Fail(t, "nothing came on RabbitMQ")
		return nil
	}
}

func keys(o object) []string { return slices.Sorted(maps.Keys(o)) }

// stamp reads a time with microseconds and an offset, as eventsource-py's reader wants it.
func stamp(t *testing.T, value any) time.Time {
	t.Helper()
	text, _ := value.(string)
	at, err := time.Parse("2006-01-02T15:04:05.000000-07:00", text)
	require.NoError(t, err)
	return at
}

// The way to the broker falls silent, without an error: who beats over it cannot be heard, which is not their fault.
func TestABrokerThatFallsSilentMakesNobodyStale(t *testing.T) {
	t.Parallel()
	rabbit := rabbitMQOf(t)
	broker, proxy := throughProxy(t, rabbit)
	c := newCluster(t, consulOf(t).Addr(1))
	c.args = []string{"--bus-url", broker, "--bus-prefix", c.name, "--heartbeat-timeout", "8s"}
	c.replicas = []*service{c.start(0), c.start(1)}
	leader := c.replicas[c.leader()]
	eventually(t, "the bus is up", func() bool { return leader.reasons() == "[]" })
	w := newWorker(t, rabbit, c.name)
	w.publish(topicHeartbeat, beatOf("over-rabbitmq", time.Now()))
	for i, s := range c.replicas {
		s.keepBeating(fmt.Sprintf("w%d", i), always(object{"subscriptions": []string{fmt.Sprintf("s%d", i)}}))
	}
	eventually(t, "all are known", func() bool { return leader.get("/v1/peers?status=healthy")["total"] == 3.0 })
	proxy.Cut()
	for cut := time.Now(); time.Since(cut) < 12*time.Second; <-time.After(200 * time.Millisecond) {
		for _, s := range c.replicas {
			require.Equal(t, 3.0, s.get("/v1/peers?status=healthy")["total"]) //nolint:testifylint // a count
		}
	}
	assert.Contains(t, leader.reasons(), "bus: ")
	assert.Equal(t, true, leader.get("/v1/summary")["crash_detection_suspended"])
	proxy.Restore()
	eventually(t, "the bus is up again", func() bool { return leader.reasons() == "[]" })
	w.publish(topicHeartbeat, beatOf("over-rabbitmq", time.Now()))
	assert.Empty(t, leader.events("peer.stale"))
}

// aloneOnRabbitMQ starts a service with the embedded store and a timeout of 6 s, and waits for its bus.
func aloneOnRabbitMQ(t *testing.T, dir, broker, name string) *service {
	t.Helper()
	s := serve(t, dir, "--bus-url", broker, "--bus-prefix", name, "--cluster", name, "--heartbeat-timeout", "6s")
	eventually(t, "the bus is up", func() bool { return s.reasons() == "[]" })
	return s
}

func TestAShutdownThatWaitedInRabbitMQDoesNotEndTheWorkersNextProcess(t *testing.T) {
	t.Parallel()
	rabbit, dir, name := rabbitMQOf(t), t.TempDir(), rand.Text()
	s := aloneOnRabbitMQ(t, dir, rabbit.URL(1), name)
	s.kill()
	w := newWorker(t, rabbit, name)
	began := time.Now().Add(-2 * time.Minute)
	for _, id := range []string{"restarted", "gone"} {
		w.publish(topicShutdown, object{
			"instance_id": id, "intent": "graceful", "initiated_at": isoformat(began),
			"expected_completion_at": isoformat(began.Add(30 * time.Second)),
		})
	}
	s = aloneOnRabbitMQ(t, dir, rabbit.URL(1), name)
	eventually(t, "the wait for heartbeats has ended", func() bool {
		w.publish(topicHeartbeat, beatOf("restarted", time.Now()))
		return s.get("/v1/peers?q=gone")["total"] == 1.0
	})
	assert.Equal(t, "healthy", s.status("restarted"))
	assert.Equal(t, "terminated", s.status("gone"))
	assert.Len(t, s.events("peer.draining"), 1)
}

func TestAConnectionToRabbitMQThatKeepsBreakingHidesNoCrash(t *testing.T) {
	t.Parallel()
	rabbit, name := rabbitMQOf(t), rand.Text()
	broker, proxy := throughProxy(t, rabbit)
	s := aloneOnRabbitMQ(t, t.TempDir(), broker, name)
	w := newWorker(t, rabbit, name)
	w.publish(topicHeartbeat, beatOf("dead", time.Now()))
	eventually(t, "it has joined", func() bool { return s.get("/v1/peers")["total"] == 1.0 })
	downAt := time.Now()
	require.Eventually(t, func() bool {
		switch { // each connection lasts for half of the timeout, however long it takes to connect
		case s.reasons() != "[]":
			downAt = time.Now()
		case time.Since(downAt) > 3*time.Second:
			proxy.Reset()
			downAt = time.Now()
		}
		w.publish(topicHeartbeat, beatOf("live", time.Now()))
		return s.status("dead") == "stale"
	}, time.Minute, 200*time.Millisecond)
	assert.Len(t, s.events("peer.stale"), 1)
}
