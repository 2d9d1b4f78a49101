//go:build load

package load

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/test/engine"
)

const busWorkers = 10_000

// timeRounds publishes heartbeats of all workers, and returns how long it takes until taken has counted them.
func timeRounds(b *testing.B, to *engine.Publisher, name string, rounds int, taken func() int) time.Duration {
	b.Helper()
	const batch = 500
	want := taken() + rounds*busWorkers
	began := time.Now()
	for first := 0; first < rounds*busWorkers; first += batch {
		var bodies [][]byte
		for i := first; i < first+batch; i++ {
			bodies = append(bodies, fmt.Appendf(nil,
				`{"instance_id":"w%d","timestamp":%q,"subscriptions":["s%[1]d"],"in_flight_count":1}`,
				i%busWorkers, time.Now().Format(time.RFC3339Nano)))
		}
		require.NoError(b, to.Publish(b.Context(), name, "heartbeat", false, bodies...))
	}
	require.Eventually(b, func() bool { return taken() >= want }, 2*time.Minute, 50*time.Millisecond)
	return time.Since(began)
}

// A bareConsumer passes the heartbeats under a new prefix to take, until the benchmark ends.
type bareConsumer func(b *testing.B, url, name string, take func(body []byte))

func consumeRabbitMQ(b *testing.B, url, exchange string, take func([]byte)) {
	b.Helper()
	conn, err := amqp.Dial(url)
	require.NoError(b, err)
	b.Cleanup(func() { _ = conn.Close() })
	ch, err := conn.Channel()
	require.NoError(b, err)
	require.NoError(b, ch.ExchangeDeclare(exchange, amqp.ExchangeTopic, false, false, false, false, nil))
	queue, err := ch.QueueDeclare("", false, true, true, false, nil)
	require.NoError(b, err)
	require.NoError(b, ch.QueueBind(queue.Name, model.TopicHeartbeat, exchange, false, nil))
	require.NoError(b, ch.Qos(512, 0, false))
	deliveries, err := ch.Consume(queue.Name, "", false, false, false, false, nil)
	require.NoError(b, err)
	go func() {
		for d := range deliveries {
			take(d.Body)
			if d.DeliveryTag%128 == 0 {
				_ = d.Ack(true) // fails only with the connection
			}
		}
	}()
}

func consumeRedis(b *testing.B, url, name string, take func([]byte)) {
	b.Helper()
	options, err := redis.ParseURL(url)
	require.NoError(b, err)
	channel := redis.NewClient(options).Subscribe(b.Context(), name+".heartbeat")
	b.Cleanup(func() { _ = channel.Close() })
	_, err = channel.Receive(b.Context())
	require.NoError(b, err)
	go func() {
		for m, err := channel.ReceiveMessage(b.Context()); err == nil; m, err = channel.ReceiveMessage(b.Context()) {
			take([]byte(m.Payload))
		}
	}()
}

func consumeKafka(b *testing.B, url, name string, take func([]byte)) {
	b.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.TrimPrefix(url, "kafka://")))
	require.NoError(b, err)
	b.Cleanup(client.Close)
	_, err = kadm.NewClient(client).CreateTopic(b.Context(), 1, 1, nil, name+".heartbeat")
	require.NoError(b, err)
	client.AddConsumeTopics(name + ".heartbeat")
	go func() {
		for b.Context().Err() == nil {
			client.PollFetches(b.Context()).EachRecord(func(r *kgo.Record) { take(r.Value) })
		}
	}()
}

// metric adds up the series whose names and labels begin with a pattern.
func (p process) metric(b *testing.B, pattern string) (sum int) {
	b.Helper()
	answer, err := http.Get("http://" + p.address + "/metrics") //nolint:noctx // the service answers at once
	require.NoError(b, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(b, err)
	for _, line := range regexp.MustCompile(`(?m)^`+pattern+`.* (\S+)$`).FindAllSubmatch(text, -1) {
		value, err := strconv.ParseFloat(string(line[len(line)-1]), 64) // the pattern may have groups too
		require.NoError(b, err)
		sum += int(value)
	}
	return sum
}

// BenchmarkBuses lets 10,000 workers join at once. Then the service and a consumer that only decodes, with the JSON
// library, take turns at their heartbeats. The publisher and the broker share the machine.
func BenchmarkBuses(b *testing.B) {
	b.Run("rabbitmq", func(b *testing.B) { measureBus(b, engine.StartRabbitMQ(b, 1).URL(1), consumeRabbitMQ) })
	b.Run("redis", func(b *testing.B) { measureBus(b, engine.StartRedis(b, 1).URL(), consumeRedis) })
	b.Run("kafka", func(b *testing.B) { measureBus(b, engine.StartKafka(b, 1).URL(), consumeKafka) })
}

func measureBus(b *testing.B, url string, consume bareConsumer) {
	b.Helper()
	const rounds = 3
	ours, bare := rand.Text(), rand.Text()
	service := spawn(b, "--bus-url", url, "--bus-prefix", ours, "--heartbeat-timeout", "15s",
		"--max-peers-per-group", strconv.Itoa(busWorkers), "--log-level", "warn")
	require.Eventually(b, func() bool { return service.metric(b, `coordsvc_part_ready\{.*"bus"`) == 1 },
		time.Minute, 50*time.Millisecond)
	handled := func() int { return service.metric(b, "coordsvc_heartbeats_total") }
	var count atomic.Int64
	consume(b, url, bare, func(body []byte) {
		var form wire.Heartbeat
		var hb model.Heartbeat
		if wire.Unmarshal(body, &form) == nil {
			form.ToModel(&hb, &wire.Fields{}, nil)
		}
		if hb.InstanceID != "" {
			count.Add(1)
		}
	})
	decoded := func() int { return int(count.Load()) }
	publisher, err := engine.NewPublisher(url)
	require.NoError(b, err)
	defer publisher.Close()

	joining := timeRounds(b, publisher, ours, 1, handled)
	var oursTook, bareTook time.Duration
	for b.Loop() {
		oursTook += timeRounds(b, publisher, ours, rounds, handled)
		bareTook += timeRounds(b, publisher, bare, rounds, decoded)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(busWorkers/joining.Seconds(), "joins/s")
	b.ReportMetric(float64(b.N*rounds*busWorkers)/oursTook.Seconds(), "heartbeats/s")
	b.ReportMetric(float64(b.N*rounds*busWorkers)/bareTook.Seconds(), "bare-heartbeats/s")
	b.ReportMetric(bareTook.Seconds()/oursTook.Seconds(), "of-bare")
	require.Zero(b, service.metric(b, `coordsvc_events_total\{.*"peer.stale"`))
}
