package amqpbus

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/propagation"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

var update = flag.Bool("update", false, "write the golden files anew")

var noon = time.Date(2026, 7, 27, 12, 0, 0, 123_456_000, time.UTC)

const password = "hunter2-secret"

// offline is a bus that nobody runs; its clock stands at noon.
func offline(t *testing.T, change func(*Options)) *Bus {
	t.Helper()
	options := Options{Options: bus.Options{
		URL: "amqp://user:" + password + "@127.0.0.1:5672/vhost", Identity: "replica-1",
		HeartbeatTimeout: 15 * time.Second, Now: func() time.Time { return noon },
	}}
	if change != nil {
		change(&options)
	}
	b, err := New(options)
	if err != nil {
		t.Fatal(err)
	}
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

const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

// What a replica publishes is a contract with workers and with replicas of other versions.
func TestMessage_PublishedMessagesKeepTheirForm(t *testing.T) {
	b := offline(t, nil)
	ctx := propagation.TraceContext{}.Extract(t.Context(), propagation.MapCarrier{"traceparent": traceparent})
	sent := map[string]*bus.Message{}
	core := bus.NewCore(b.options.Options, bus.Broker{
		SourceOf: func(string) string { return model.TopicPrefix }, Describe: describe,
		CanSend: func() bool { return true },
		Send: func(_ context.Context, m *bus.Message) error {
			sent[m.Topic] = m
			return nil
		},
	})
	core.PublishHeartbeat(t.Context(), fullHeartbeat())
	sent[model.TopicHeartbeat] = <-core.Heartbeats()
	require.NoError(t, core.PublishShutdown(ctx, fullShutdown()))
	require.NoError(t, core.PublishAssignment(ctx, fullAssignment()))
	for topic, m := range sent {
		require.Regexp(t, "^replica-1 .", m.Headers[bus.HeaderReplica])
		m.Headers[bus.HeaderReplica] = "replica-1 RUN"
		golden(t, strings.TrimPrefix(topic, model.TopicPrefix+"."), b.toPublishing(m))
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

const bareHeartbeat = `{"instance_id":"w","timestamp":"2026-07-27T12:00:00+00:00"}`
