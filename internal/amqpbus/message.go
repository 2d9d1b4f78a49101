package amqpbus

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	amqp "github.com/rabbitmq/amqp091-go"
	"go.opentelemetry.io/otel/propagation"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Headers of messages.
const (
	// headerReplica is the run of the replica that published; a worker's messages have none.
	headerReplica = "coordsvc-replica"
	// What a message in the dead-letter queue says of itself.
	headerReason     = "coordsvc-reason"
	headerExchange   = "coordsvc-exchange"
	headerRoutingKey = "coordsvc-routing-key"
	headerDropped    = "coordsvc-headers-dropped"
	headerRefusedAt  = "coordsvc-refused-at"
)

const contentType = "application/json"

// message is what a replica publishes: the original's to_dict form.
func (b *Bus) message(ctx context.Context, body []byte) amqp.Publishing {
	m := amqp.Publishing{
		ContentType: contentType, Body: body, Timestamp: b.options.Now().UTC(), AppId: "coordsvc",
		Headers: amqp.Table{headerReplica: b.run},
	}
	propagation.TraceContext{}.Inject(ctx, carrier(m.Headers))
	return m
}

// lasting is a message that the broker keeps over a restart, where its queue does.
func (b *Bus) lasting(ctx context.Context, body []byte) amqp.Publishing {
	m := b.message(ctx, body)
	m.DeliveryMode = amqp.Persistent
	return m
}

// carrier is a message's headers as trace context travels in them.
type carrier amqp.Table

var _ propagation.TextMapCarrier = carrier{}

// Get implements propagation.TextMapCarrier.
func (c carrier) Get(key string) string {
	text, _ := c[key].(string)
	return text
}

// Set implements propagation.TextMapCarrier.
func (c carrier) Set(key, value string) { c[key] = value }

// Keys implements propagation.TextMapCarrier.
func (c carrier) Keys() []string {
	keys := make([]string, 0, len(c))
	for k := range c {
		keys = append(keys, k)
	}
	return keys
}

// object is a JSON object's values by key.
type object map[string]jsontext.Value

// read is lenient, because an envelope is not ours to judge. The message's decoder refuses what is wrong with it.
func (o *object) read(body []byte) bool {
	return json.Unmarshal(body, o, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)) == nil
}

// has: null means that the key is not there.
func (o object) has(key string) bool { return len(o[key]) > 0 && string(o[key]) != "null" }

func (o object) isMessage() bool { return o.has("instance_id") || o.has("target_instance_id") }

// unwrap returns the message of an envelope, and a bare message as it is. The envelope is what the original's event bus
// puts around a message: an event with keys of its own, and the message under one of them.
func unwrap(body []byte) []byte {
	keys := [...]string{"payload", "data", "event_data", "message", "notification"}
	if !slices.ContainsFunc(keys[:], func(key string) bool { return bytes.Contains(body, []byte(`"`+key+`"`)) }) {
		return body // most messages: nothing to parse
	}
	var outer object
	if !outer.read(body) || outer.isMessage() {
		return body
	}
	for _, key := range keys {
		if inner := outer[key]; len(inner) > 0 && inner[0] == '{' {
			return inner
		}
	}
	return body
}

var errUnknownTopic = errors.New("the routing key is not a reserved topic")

// incoming is one decoded message; exactly one field is set.
type incoming struct {
	heartbeat  *model.Heartbeat
	shutdown   *model.Shutdown
	assignment *model.Assignment
}

// instanceID returns the peer that the message is about.
func (m incoming) instanceID() string {
	switch {
	case m.heartbeat != nil:
		return m.heartbeat.InstanceID
	case m.shutdown != nil:
		return m.shutdown.InstanceID
	}
	return m.assignment.TargetInstanceID
}

// decode reads a message that came with a routing key; it belongs to group unless it names one.
func decode(topic string, body []byte, group string) (incoming, error) {
	var m incoming
	var named *string
	var err error
	switch topic {
	case model.TopicHeartbeat:
		var hb model.Heartbeat
		hb, err = DecodeHeartbeat(body)
		m.heartbeat = &hb
		named = &hb.Group
	case model.TopicShutdown:
		var n model.Shutdown
		n, err = DecodeShutdown(body)
		m.shutdown = &n
		named = &n.Group
	case model.TopicWorkAssignment:
		var a model.Assignment
		a, err = DecodeAssignment(body)
		m.assignment = &a
		named = &a.Group
	default:
		return incoming{}, fmt.Errorf("%q: %w", topic, errUnknownTopic)
	}
	if err != nil {
		return incoming{}, err
	}
	if group != model.DefaultGroup && !namesGroup(body) {
		*named = group
	}
	return m, nil
}

// namesGroup: the decoders fill the default group in.
func namesGroup(body []byte) bool {
	var m object
	return m.read(body) && m.has("group")
}
