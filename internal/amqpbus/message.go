package amqpbus

import (
	"strconv"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"
	"go.opentelemetry.io/otel/attribute"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

const contentType = "application/json"

// toPublishing converts a message for the library. A heartbeat gets an expiry time, and any other message is
// persistent.
func (b *Bus) toPublishing(m *bus.Message) amqp.Publishing {
	p := amqp.Publishing{
		ContentType: contentType, Body: m.Body, Timestamp: b.options.Now().UTC(), AppId: "coordsvc",
		MessageId: m.Headers["event_id"], Headers: amqp.Table{},
	}
	for name, value := range m.Headers {
		p.Headers[name] = value
	}
	if m.Topic == model.TopicHeartbeat {
		p.Expiration = strconv.FormatInt(b.options.HeartbeatTimeout.Milliseconds(), 10)
	} else {
		p.DeliveryMode = amqp.Persistent
	}
	return p
}

// toMessage converts a delivery to a bus.Message. Behind a fanout exchange, the routing key can be anything, so the
// topic then comes from the exchange's name or from the body.
func toMessage(d *amqp.Delivery) *bus.Message {
	m := &bus.Message{Source: d.Exchange, RoutingKey: d.RoutingKey, Sender: d.UserId, Body: d.Body}
	switch {
	case isTopic(d.RoutingKey):
		m.Topic = d.RoutingKey
	case isTopic(d.Exchange) && (d.RoutingKey == "" || hasPrefix(d.RoutingKey)):
		m.Topic = d.Exchange
	}
	m.ReadHeaders(func(name string) string {
		text, _ := d.Headers[name].(string)
		return text
	})
	m.Open()
	return m
}

// describe returns the attributes of a message's span, following OpenTelemetry's conventions for RabbitMQ.
func describe(m *bus.Message) []attribute.KeyValue {
	key := m.RoutingKey
	return []attribute.KeyValue{
		semconv.MessagingSystemRabbitMQ, semconv.MessagingDestinationName(strings.Trim(m.Source+":"+key, ":")),
		semconv.MessagingRabbitMQDestinationRoutingKey(key),
	}
}
