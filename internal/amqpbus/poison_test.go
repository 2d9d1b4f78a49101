//go:build engines

package amqpbus

import (
	"bytes"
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

// dead takes the next message from a replica's dead-letter queue.
func (w *worker) dead(r *replica) amqp.Delivery {
	w.t.Helper()
	var d amqp.Delivery
	eventually(w.t, "a message in the dead-letter queue", func() bool {
		got, ok, err := w.ch.Get(r.deadLetterQueue(), true)
		if err != nil {
			w.t.Fatal(err)
		}
		d = got
		return ok
	})
	return d
}

func TestPoisonGoesToTheDeadLetterQueueAndStopsNothing(t *testing.T) {
	broker := engine.SharedRabbitMQ(t).URL(1)
	for name, test := range map[string]struct {
		topic, reason string
		body          []byte
	}{
		"a heartbeat that is no JSON": {model.TopicHeartbeat, "invalid: invalid JSON at byte 1", []byte("{")},
		"an assignment without target": {
			model.TopicWorkAssignment, "/target_instance_id: is required",
			[]byte(`{"subscriptions":[],"source_instance_id":"v","assigned_at":"2026-07-27T12:00:00Z"}`),
		},
		"a shutdown of no intent": {
			model.TopicShutdown, "/intent: is required",
			[]byte(`{"instance_id":"w","initiated_at":"2026-07-27T12:00:00Z","expected_completion_at":"2026-07-27T12:00:00Z"}`),
		},
		"an empty shutdown":            {model.TopicShutdown, "the body is empty", nil},
		"a shutdown that is too large": {model.TopicShutdown, "too large", bytes.Repeat([]byte(" "), bus.MaxBody+5)},
		"a receiver's bug":             {model.TopicHeartbeat, "panicked: a bug", beat("panic")},
		"what the receiver refuses":    {model.TopicShutdown, "invalid", leaving("invalid")},
		"a shutdown beyond a limit":    {model.TopicShutdown, "limit reached", leaving("limit")},
	} {
		t.Run(name, func(t *testing.T) {
			exchange := strings.NewReplacer("/", ".", " ", "-").Replace(unique(t))
			r := up(t, broker, exchange, "replica-a", func(_ *Options, r *recorder) {
				r.refuse = func(id string) error {
					switch id {
					case "panic":
						panic("a bug")
					case "invalid":
						return model.ErrInvalid
					case "limit":
						return model.ErrLimit
					}
					return nil
				}
			})
			w := newWorker(t, broker)
			m := amqp.Publishing{
				ContentType: contentType, MessageId: "message-1", CorrelationId: "correlation-1", AppId: "worker",
				Type: "t", Body: test.body, Headers: amqp.Table{"x-custom": "kept", "list": []any{int32(1), "two"}},
			}
			if err := w.ch.PublishWithContext(t.Context(), exchange, test.topic, false, false, m); err != nil {
				t.Fatal(err)
			}
			w.publish(exchange, model.TopicHeartbeat, beat("worker"))
			w.publish(exchange, model.TopicShutdown, leaving("worker"))
			await(t, "a heartbeat", r.heartbeats)
			await(t, "a shutdown", r.shutdowns)
			d := w.dead(r)
			if reason, _ := d.Headers[headerReason].(string); !strings.Contains(reason, test.reason) ||
				len(reason) > maxReason {
				t.Errorf("the reason is %q", reason)
			}
			if d.Headers[headerExchange] != exchange || d.Headers[headerRoutingKey] != test.topic ||
				d.Headers["x-custom"] != "kept" {
				t.Errorf("the headers are %v", d.Headers)
			}
			at, _ := d.Headers[headerRefusedAt].(string)
			if refused, err := time.Parse(time.RFC3339Nano, at); err != nil || time.Since(refused) > time.Minute {
				t.Errorf("refused at %q", at)
			}
			if !bytes.Equal(d.Body, test.body[:min(len(test.body), bus.MaxBody)]) || d.MessageId != "message-1" ||
				d.CorrelationId != "correlation-1" ||
				d.AppId != "worker" || d.Type != "t" || d.DeliveryMode != amqp.Persistent || d.Expiration != "" {
				t.Errorf("kept %q of %q with the properties %+v", d.Body, test.body, d)
			}
			eventually(t, "it is counted", func() bool { return r.Stats().Poison == 1 })
			if s := r.Stats(); s.PoisonLost != 0 || len(r.down) != 0 {
				t.Errorf("counted %+v, and %d losses of the bus", s, len(r.down))
			}
		})
	}
}

// A flood of poison is bounded, and what is good comes through beside it.
func TestPoison_AFloodOfPoisonIsBounded(t *testing.T) {
	const most, flood = 10, 500
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	r := up(t, broker, name, "replica-a", func(o *Options, _ *recorder) { o.MaxPoison = most })
	w := newWorker(t, broker)
	for range flood {
		w.publish(name, model.TopicHeartbeat, []byte("{"))
		w.publish(name, model.TopicShutdown, []byte("{"))
	}
	w.publish(name, model.TopicHeartbeat, beat("worker"))
	w.publish(name, model.TopicShutdown, leaving("worker"))
	await(t, "a heartbeat", r.heartbeats)
	await(t, "a shutdown", r.shutdowns)
	eventually(t, "each is counted", func() bool { s := r.Stats(); return s.Poison+s.PoisonLost == 2*flood })
	q, err := w.ch.QueueDeclarePassive(r.deadLetterQueue(), true, false, false, false, nil)
	if err != nil || q.Messages > most {
		t.Errorf("the dead-letter queue has %d messages, %v", q.Messages, err)
	}
}

func TestHeadersThatTheLibraryCannotParseGoToTheDeadLetterQueue(t *testing.T) {
	broker := engine.SharedRabbitMQ(t).URL(1)
	exchange := unique(t)
	r := up(t, broker, exchange, "replica-a", func(*Options, *recorder) {})
	w := newWorker(t, broker)
	nested := func(depth int) amqp.Table {
		headers := amqp.Table{"leaf": int32(1)}
		for range depth {
			headers = amqp.Table{"cause": headers}
		}
		return headers
	}
	for topic, body := range map[string][]byte{model.TopicShutdown: leaving("w"), model.TopicHeartbeat: beat("w")} {
		for _, headers := range []amqp.Table{nested(maxDepth + 1), {"list": make([]any, maxElements+1)}} {
			m := amqp.Publishing{ContentType: contentType, MessageId: "kept", Headers: headers, Body: body}
			require.NoError(t, w.ch.PublishWithContext(t.Context(), exchange, topic, false, false, m))
			d := w.dead(r)
			assert.Equal(t, errHeaders.Error(), d.Headers[headerReason])
			assert.Equal(t, "kept", d.MessageId)
			assert.Equal(t, body, d.Body)
		}
	}
	// The limits are the library's: it must read all that passes.
	atTheLimits := nested(maxDepth)
	atTheLimits["list"] = make([]any, maxElements)
	atTheLimits["types"] = []any{
		true, byte(1), int8(1), int16(1), uint16(1), int32(1), uint32(1), int64(1), float32(1), 1.0,
		amqp.Decimal{},
		time.Now(),
		[]byte{1},
		"text",
	}
	m := amqp.Publishing{Headers: atTheLimits, Body: beat("read")}
	require.NoError(t, w.ch.PublishWithContext(t.Context(), exchange, model.TopicHeartbeat, false, false, m))
	eventually(t, "it is delivered", func() bool { return len(r.heartbeats) == 1 })
	assert.Zero(t, r.Stats().ConnectionsLost)
}
