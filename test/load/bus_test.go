//go:build load

package load

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/amqpbus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

const busWorkers = 10_000

func amqpChannel(b *testing.B, url string) *amqp.Channel {
	b.Helper()
	conn, err := amqp.Dial(url)
	require.NoError(b, err)
	b.Cleanup(func() { _ = conn.Close() })
	ch, err := conn.Channel()
	require.NoError(b, err)
	return ch
}

// timeRounds publishes heartbeats of all workers, and returns how long it takes until taken has counted them.
func timeRounds(b *testing.B, ch *amqp.Channel, exchange string, rounds int, taken func() int) time.Duration {
	b.Helper()
	want := taken() + rounds*busWorkers
	began := time.Now()
	for i := range rounds * busWorkers {
		body := fmt.Appendf(nil, `{"instance_id":"w%d","timestamp":%q,"subscriptions":["s%[1]d"],"in_flight_count":1}`,
			i%busWorkers, time.Now().Format(time.RFC3339Nano))
		message := amqp.Publishing{Body: body}
		require.NoError(b, ch.PublishWithContext(b.Context(), exchange, model.TopicHeartbeat, false, false, message))
	}
	require.Eventually(b, func() bool { return taken() >= want }, 2*time.Minute, 50*time.Millisecond)
	return time.Since(began)
}

// onlyDecode consumes the heartbeats of a new exchange as the service does, and does nothing with them.
func onlyDecode(b *testing.B, ch *amqp.Channel, exchange string) (taken func() int) {
	b.Helper()
	require.NoError(b, ch.ExchangeDeclare(exchange, amqp.ExchangeTopic, false, false, false, false, nil))
	queue, err := ch.QueueDeclare("", false, true, true, false, nil)
	require.NoError(b, err)
	require.NoError(b, ch.QueueBind(queue.Name, model.TopicHeartbeat, exchange, false, nil))
	require.NoError(b, ch.Qos(512, 0, false))
	deliveries, err := ch.Consume(queue.Name, "", false, false, false, false, nil)
	require.NoError(b, err)
	var decoded atomic.Int64
	go func() {
		for d := range deliveries {
			if _, err := amqpbus.DecodeHeartbeat(d.Body); err == nil && decoded.Add(1)%128 == 0 {
				_ = d.Ack(true) // fails only with the connection
			}
		}
	}()
	return func() int { return int(decoded.Load()) }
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
		value, err := strconv.ParseFloat(string(line[1]), 64)
		require.NoError(b, err)
		sum += int(value)
	}
	return sum
}

// BenchmarkRabbitMQ lets 10,000 workers join at once. Then the service and a consumer that only decodes take turns at
// their heartbeats. The publisher and the broker share the machine.
func BenchmarkRabbitMQ(b *testing.B) {
	const rounds = 3
	url := engine.StartRabbitMQ(b, 1).URL(1)
	ours, bare := rand.Text(), rand.Text()
	service := spawn(b, "--amqp-url", url, "--amqp-exchange", ours, "--heartbeat-timeout", "15s",
		"--max-peers-per-group", strconv.Itoa(busWorkers), "--log-level", "warn")
	require.Eventually(b, func() bool { return service.metric(b, `coordsvc_part_ready\{.*"bus"`) == 1 },
		time.Minute, 50*time.Millisecond)
	handled := func() int { return service.metric(b, "coordsvc_heartbeats_total") }
	decoded := onlyDecode(b, amqpChannel(b, url), bare)
	publisher := amqpChannel(b, url)

	joining := timeRounds(b, publisher, ours, 1, handled)
	var oursTook, bareTook time.Duration
	for b.Loop() {
		oursTook += timeRounds(b, publisher, ours, rounds, handled)
		bareTook += timeRounds(b, publisher, bare, rounds, decoded)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(busWorkers/joining.Seconds(), "joins/s")
	b.ReportMetric(float64(b.N*rounds*busWorkers)/oursTook.Seconds(), "heartbeats/s")
	b.ReportMetric(bareTook.Seconds()/oursTook.Seconds(), "of-bare")
	require.Zero(b, service.metric(b, `coordsvc_events_total\{.*"peer.stale"`))
}
