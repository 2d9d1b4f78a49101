package amqpbus

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"go.opentelemetry.io/otel/propagation"

	"github.com/coordsvc/coordsvc/internal/model"
)

var update = flag.Bool("update", false, "write the golden files anew")

var noon = time.Date(2026, 7, 27, 12, 0, 0, 123_456_000, time.UTC)

const password = "hunter2-secret"

// offline is a bus that nobody runs; its clock stands at noon.
func offline(t *testing.T, change func(*Options)) *Bus {
	t.Helper()
	options := Options{
		URL: "amqp://user:" + password + "@127.0.0.1:5672/vhost", Identity: "replica-1",
		HeartbeatTimeout: 15 * time.Second, Now: func() time.Time { return noon },
	}
	if change != nil {
		change(&options)
	}
	b, err := New(options)
	if err != nil {
		t.Fatal(err)
	}
	b.run = "replica-1 RUN"
	return b
}

func fullHeartbeat() model.Heartbeat {
	return model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: "worker-1", Timestamp: noon.Add(-time.Second),
		Subscriptions: []string{"order-projection", "inventory-sync"}, HasSubscriptions: true,
		InFlightCount: 5, HasInFlight: true, IsLeader: true, LoadFactor: 0.75,
	}
}

func fullShutdown() model.Shutdown {
	return model.Shutdown{
		Group: model.DefaultGroup, InstanceID: "worker-3", Intent: model.IntentPreemption,
		InitiatedAt: noon, ExpectedCompletionAt: noon.Add(30 * time.Second),
		Subscriptions: []string{"order-projection"}, HasSubscriptions: true, InFlightCount: 15,
		Metadata: []byte(`{"spot_termination_time":"2026-07-27T12:02:00Z"}`),
	}
}

func fullAssignment() model.Assignment {
	return model.Assignment{
		ID: "as-1", Group: model.DefaultGroup, TargetInstanceID: "worker-2",
		Subscriptions: []string{"order-projection"}, SourceInstanceID: "worker-3", AssignedAt: noon, Priority: 7,
	}
}

// received is the context in which a message with headers is processed.
func received(t *testing.T, b *Bus, headers amqp.Table) context.Context {
	t.Helper()
	ctx, span := b.processing(t.Context(), &amqp.Delivery{Headers: headers})
	span.End()
	return ctx
}

const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

// What a replica publishes is a contract with workers and with replicas of other versions.
func TestMessage_PublishedMessagesKeepTheirForm(t *testing.T) {
	b := offline(t, nil)
	ctx := propagation.TraceContext{}.Extract(t.Context(), propagation.MapCarrier{"traceparent": traceparent})
	b.publishing, b.consumes, b.publishes = &publishing{}, nil, nil
	b.PublishHeartbeat(t.Context(), fullHeartbeat())
	for name, m := range map[string]amqp.Publishing{
		"heartbeat":       *<-b.beats,
		"shutdown":        b.lasting(ctx, EncodeShutdown(fullShutdown())),
		"work_assignment": b.lasting(ctx, EncodeAssignment(fullAssignment())),
	} {
		t.Run(name, func(t *testing.T) { golden(t, name, m) })
	}
}

func golden(t *testing.T, name string, m amqp.Publishing) {
	t.Helper()
	got, err := json.MarshalIndent(map[string]any{
		"content_type": m.ContentType, "app_id": m.AppId, "timestamp": m.Timestamp, "expiration": m.Expiration,
		"delivery_mode": m.DeliveryMode, "headers": m.Headers, "body": json.RawMessage(m.Body),
	}, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	got = append(got, '\n')
	file := filepath.Join("testdata", name+".golden.json")
	if *update {
		if err := os.WriteFile(file, got, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("%s: -update writes it anew; got\n%swant\n%s", file, got, want)
	}
}

const (
	bareHeartbeat  = `{"instance_id":"w","timestamp":"2026-07-27T12:00:00+00:00"}`
	bareShutdown   = `{"instance_id":"w","intent":"graceful","initiated_at":"2026-07-27T12:00:00+00:00","expected_completion_at":"2026-07-27T12:00:30+00:00"}`
	bareAssignment = `{"target_instance_id":"w","subscriptions":["a"],"source_instance_id":"v","assigned_at":"2026-07-27T12:00:00+00:00"}`
)

func TestDecode_TheMessageIsTakenOutOfItsEnvelope(t *testing.T) {
	for name, test := range map[string]struct{ body, want string }{
		"bare": {bareHeartbeat, bareHeartbeat},
		"payload": {
			`{"event_id":"1","event_type":"heartbeat","payload":` + bareHeartbeat + `}`, bareHeartbeat,
		},
		"data":                        {`{"data": ` + bareShutdown + ` }`, bareShutdown},
		"event_data":                  {`{"event_data":` + bareAssignment + `}`, bareAssignment},
		"payload before data":         {`{"data":{"a":1},"payload":` + bareHeartbeat + `}`, bareHeartbeat},
		"a payload that is no object": {`{"payload":"text","data":` + bareHeartbeat + `}`, bareHeartbeat},
		"a bare message with a payload": {
			`{"instance_id":"w","payload":{"instance_id":"v"}}`, `{"instance_id":"w","payload":{"instance_id":"v"}}`,
		},
		"a bare assignment with data": {
			`{"target_instance_id":"w","data":{"a":1}}`, `{"target_instance_id":"w","data":{"a":1}}`,
		},
		"null is no id": {`{"instance_id":null,"payload":` + bareHeartbeat + `}`, bareHeartbeat},
		"keys are exact": {
			`{"INSTANCE_ID":"w","Payload":{"a":1},"payload":` + bareHeartbeat + `}`, bareHeartbeat,
		},
		"an envelope of another spelling": {`{"Payload":` + bareHeartbeat + `}`, `{"Payload":` + bareHeartbeat + `}`},
		"nothing known":                   {`{"a":1}`, `{"a":1}`},
		"no object":                       {`["payload"]`, `["payload"]`},
		"no JSON":                         {`{"payload":{`, `{"payload":{`},
		"nothing":                         {"", ""},
	} {
		t.Run(name, func(t *testing.T) {
			if got := string(unwrap([]byte(test.body))); got != test.want {
				t.Errorf("%s\n got %s\nwant %s", test.body, got, test.want)
			}
		})
	}
}

func TestDecode_AMessageBelongsToItsGroupOrElseItsExchanges(t *testing.T) {
	for name, test := range map[string]struct{ topic, body, group, want string }{
		"a heartbeat of the binding":   {model.TopicHeartbeat, bareHeartbeat, "orders", "orders"},
		"a shutdown of the binding":    {model.TopicShutdown, bareShutdown, "orders", "orders"},
		"an assignment of the binding": {model.TopicWorkAssignment, bareAssignment, "orders", "orders"},
		"its own": {
			model.TopicHeartbeat, with(bareHeartbeat, `"group":"billing"`), "orders", "billing",
		},
		"its own, the default by name": {
			model.TopicHeartbeat, with(bareHeartbeat, `"group":"default"`), "orders", "default",
		},
		"null is none": {
			model.TopicHeartbeat, with(bareHeartbeat, `"group":null`), "orders", "orders",
		},
		"another key is none": {
			model.TopicHeartbeat, with(bareHeartbeat, `"Group":"billing"`), "orders", "orders",
		},
		"the default exchange's default": {model.TopicHeartbeat, bareHeartbeat, "default", "default"},
	} {
		t.Run(name, func(t *testing.T) {
			m, err := decode(test.topic, []byte(test.body), test.group)
			if err != nil {
				t.Fatal(err)
			}
			if got := m.group(); got != test.want {
				t.Errorf("group is %q, want %q", got, test.want)
			}
		})
	}
}

func with(body, pair string) string { return strings.TrimSuffix(body, "}") + "," + pair + "}" }

// group of the one message that is set.
func (m incoming) group() string {
	switch {
	case m.heartbeat != nil:
		return m.heartbeat.Group
	case m.shutdown != nil:
		return m.shutdown.Group
	default:
		return m.assignment.Group
	}
}

func TestDecode_WhatNobodyCanReadIsPoison(t *testing.T) {
	for name, test := range map[string]struct {
		topic, body string
		want        error
	}{
		"not JSON":                   {model.TopicHeartbeat, "\x00\xff", model.ErrInvalid},
		"nothing":                    {model.TopicShutdown, "", model.ErrInvalid},
		"a heartbeat as a shutdown":  {model.TopicShutdown, bareHeartbeat, model.ErrInvalid},
		"an assignment as heartbeat": {model.TopicHeartbeat, bareAssignment, model.ErrInvalid},
		"without a timestamp":        {model.TopicHeartbeat, `{"instance_id":"w"}`, model.ErrInvalid},
		"an unknown topic":           {"orders.created", bareHeartbeat, errUnknownTopic},
	} {
		t.Run(name, func(t *testing.T) {
			m, err := decode(test.topic, []byte(test.body), model.DefaultGroup)
			if !errors.Is(err, test.want) || !poison(err) || m != (incoming{}) {
				t.Errorf("read as %+v, %v", m, err)
			}
		})
	}
}

func TestProcessing_ATraceIsCarriedOn(t *testing.T) {
	b := offline(t, nil)
	m := b.message(received(t, b, amqp.Table{"traceparent": traceparent, "tracestate": "a=1"}), nil)
	if m.Headers["traceparent"] != traceparent || m.Headers["tracestate"] != "a=1" {
		t.Errorf("what follows has the headers %v", m.Headers)
	}
	if keys := carrier(m.Headers).Keys(); len(keys) != 3 || !slices.Contains(keys, "traceparent") {
		t.Errorf("the carrier has the keys %v", keys)
	}
}

func TestProcessing_AMessageWithoutAReadableTraceBelongsToNone(t *testing.T) {
	b := offline(t, nil)
	for name, headers := range map[string]amqp.Table{
		"no headers": nil, "none": {}, "damaged": {"traceparent": "00-zz"},
		"of another type": {"traceparent": int64(1)},
	} {
		t.Run(name, func(t *testing.T) {
			if m := b.message(received(t, b, headers), nil); m.Headers["traceparent"] != nil {
				t.Errorf("the trace is %v", m.Headers["traceparent"])
			}
		})
	}
}
