//go:build engines

package amqpbus

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

func TestRunNeedsOnlyTheDocumentedPermissionsAndLeavesNothingUnroutable(t *testing.T) {
	manual, err := os.ReadFile("../../docs/integrate/buses.md")
	require.NoError(t, err)
	found := regexp.MustCompile(`set_permissions[^']+'([^']+)'[^']+'([^']+)'[^']+'([^']+)'`).
		FindStringSubmatch(string(manual))
	require.Len(t, found, 4)
	broker, name := engine.SharedRabbitMQ(t), unique(t)
	ctl(t, broker, "add_user", name, "as-written")
	ctl(t, broker, "set_permissions", name, found[1], found[2], found[3])
	r := up(t, as(t, broker.URL(1), name, "as-written"), name, "replica-a", func(o *Options, _ *recorder) {
		o.Prefix = model.TopicPrefix
	})
	w := newWorker(t, broker.URL(1))
	w.publish(model.TopicPrefix, model.TopicShutdown, []byte("{"))
	assert.Equal(t, "{", string(w.dead(r).Body))
	require.NoError(t, r.PublishAssignment(t.Context(), fullAssignment()))
	assert.Zero(t, r.Stats().ConnectionsLost)

	p, _, err := r.publishingConn()
	require.NoError(t, err)
	queues := ctl(t, broker, "list_queues", "name", "type", "consumers", "arguments")
	assert.Contains(t, queues, p.probes+"\tclassic\t1")
	assert.Contains(t, queues, r.shutdownQueue()+"\t"+queueTypeOn(t, broker))
}

// queueTypeOn returns the type of the shared queues that coordsvc must create on a broker.
func queueTypeOn(t *testing.T, broker *engine.RabbitMQ) string {
	t.Helper()
	if strings.HasPrefix(strings.TrimSpace(ctl(t, broker, "version")), "3.") {
		return "classic"
	}
	return "quorum"
}

func TestDeclareKeepsAnExistingClassicQueue(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t), unique(t)
	w := newWorker(t, broker.URL(1))
	queue, err := w.ch.QueueDeclare("coordsvc."+name+".shutdown", true, false, false, false, nil)
	require.NoError(t, err)
	r := up(t, broker.URL(1), name, "replica-a", nil)
	w.publish(name, model.TopicShutdown, leaving("worker"))
	await(t, "the shutdown", r.shutdowns)
	assert.Contains(t, ctl(t, broker, "list_queues", "name", "type"), queue.Name+"\tclassic")
}

// RabbitMQ 4 drops a message of a quorum queue after 20 deliveries, unless the queue has another limit.
func TestDeclareCreatesAQueueThatKeepsARedeliveredShutdown(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	w := newWorker(t, broker)
	up(t, broker, name, "replica-a", nil).stop()
	w.publish(name, model.TopicShutdown, leaving("worker"))
	for range 25 {
		eventually(t, "a delivery", func() bool {
			d, some, err := w.ch.Get("coordsvc."+name+".shutdown", false)
			return err == nil && some && d.Reject(true) == nil
		})
	}
	await(t, "the shutdown", up(t, broker, name, "replica-a", nil).shutdowns)
}

func TestOpenAsksForTheDocumentedHeartbeat(t *testing.T) {
	for _, want := range []time.Duration{2 * time.Second, 4 * time.Second} {
		b := offline(t, func(o *Options) { o.URL, o.Silence = engine.SharedRabbitMQ(t).URL(1), want*3/2 })
		conn, err := b.open(t.Context(), "test", func(*amqp.Connection) error { return nil })
		require.NoError(t, err)
		assert.Equal(t, want, conn.Config.Heartbeat)
		require.NoError(t, conn.Close())
	}
}

func TestPublishDeadLetterDropsHeadersThatRouteOrDoNotFit(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	r, w := up(t, broker, name, "replica-a", nil), newWorker(t, broker)
	for header, value := range (amqp.Table{"CC": []any{r.shutdownQueue()}, "large": strings.Repeat("x", 130_900)}) {
		require.NoError(t, w.ch.PublishWithContext(t.Context(), name, model.TopicShutdown, false, false,
			amqp.Publishing{Body: []byte("{"), Headers: amqp.Table{header: value}}))
		headers := w.dead(r).Headers
		assert.NotContains(t, headers, header)
		assert.EqualValues(t, 1, headers[headerDropped])
	}
	assert.Zero(t, r.Stats().ConnectionsLost)
}

// withoutSharedQueue checks a replica whose shutdown queue is away until back is called.
func withoutSharedQueue(t *testing.T, broker, name string, back func()) {
	t.Helper()
	r, w := runs(t, broker, name, "replica-a", nil), newWorker(t, broker)
	await(t, "BusUp", r.up)
	w.publish(name, model.TopicHeartbeat, beat("worker"))
	await(t, "a heartbeat", r.heartbeats)
	w.publish(name, model.TopicShutdown, leaving("early"))
	assert.Equal(t, "early", await(t, "a shutdown through the replica's own queue", r.shutdowns).InstanceID)
	assert.Contains(t, r.Health().Reason, r.shutdownQueue())
	back()
	ready(t, r)
	w.publish(name, model.TopicShutdown, leaving("worker"))
	await(t, "a shutdown", r.shutdowns)
}

func TestDeclareGoesOnWithoutALockedQueue(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	w := newWorker(t, broker)
	queue, err := w.ch.QueueDeclare("coordsvc."+name+".shutdown", false, false, true, false, nil)
	require.NoError(t, err)
	withoutSharedQueue(t, broker, name, func() {
		_, err := w.ch.QueueDelete(queue.Name, false, false, false)
		require.NoError(t, err)
	})
}

// The ways in which workers of eventsource-py publish, by its guide and by its event bus.
func TestTopicOfRecognisesMessagesWithoutTheirRoutingKeys(t *testing.T) {
	broker := engine.SharedRabbitMQ(t).URL(1)
	for what, way := range map[string]struct{ kind, key, envelope string }{
		"fanout":     {amqp.ExchangeFanout, "", "%s"},
		"topic":      {amqp.ExchangeTopic, "", `{"notification":%s}`},
		"class name": {amqp.ExchangeTopic, model.TopicPrefix + ".MessageSent", `{"message":%s}`},
	} {
		t.Run(what, func(t *testing.T) {
			name, w := strings.ReplaceAll(unique(t), "/", "."), newWorker(t, broker)
			require.NoError(t, w.ch.ExchangeDeclare(name, way.kind, true, false, false, false, nil))
			r := up(t, broker, name, "replica-a", nil)
			for _, body := range [][]byte{
				beat("an application's event"), []byte("{"), leaving("w"),
				bytes.Replace(beat("w"), []byte("{"), []byte(`{"subscriptions":[],`), 1),
				bus.EncodeAssignment(fullAssignment()),
			} {
				w.publish(name, way.key, fmt.Appendf(nil, way.envelope, body))
			}
			await(t, "a heartbeat", r.heartbeats)
			await(t, "a shutdown", r.shutdowns)
			await(t, "an assignment", r.assignments)
			assert.Equal(t, bus.Stats{Consumed: 3, Unrecognised: 2}, r.Stats())
			assert.Equal(t, 1, strings.Count(r.log.String(), "ignoring a message"))
		})
	}
}
