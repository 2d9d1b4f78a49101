//go:build engines

package amqpbus

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

// testTimeout is what a healthy broker on a busy machine may take.
const testTimeout = time.Minute

// replica is a bus that runs, with what its receiver hears and what it logs.
type replica struct {
	*Bus
	*recorder
	log *journal
	// stop ends it and returns when it has ended.
	stop func()
}

// journal is a log that can be read meanwhile.
type journal struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (j *journal) Write(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(p)
}

func (j *journal) String() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.String()
}

// runs starts a replica on the exchange and cluster of that name. change may set more options, and refuse.
func runs(t *testing.T, broker, name, identity string, change func(*Options, *recorder)) *replica {
	t.Helper()
	r := &replica{recorder: newRecorder(), log: &journal{}}
	options := Options{Silence: 3 * time.Second, Options: bus.Options{
		URL: broker, Prefix: name, Cluster: name, Identity: identity, RetryMin: time.Millisecond,
		RetryMax: 200 * time.Millisecond,
		Logger:   slog.New(slog.NewTextHandler(r.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}}
	if change != nil {
		change(&options, r.recorder)
	}
	var err error
	if r.Bus, err = New(options); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- r.Run(ctx, r.recorder) }()
	r.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("%s: run: %v", identity, err)
		}
		if strings.Contains(r.log.String(), secret(t, broker)) {
			t.Errorf("%s: the log shows the password", identity)
		}
	})
	t.Cleanup(func() {
		r.stop()
		if t.Failed() {
			t.Logf("the log of %s:\n%s", identity, r.log)
		}
	})
	return r
}

// up is runs, for a replica that is ready at once.
func up(t *testing.T, broker, name, identity string, change func(*Options, *recorder)) *replica {
	t.Helper()
	r := runs(t, broker, name, identity, change)
	await(t, "BusUp of "+identity, r.up)
	ready(t, r)
	return r
}

func ready(t *testing.T, r *replica) {
	t.Helper()
	eventually(t, "health is well", func() bool { return r.Health().Ready })
}

// isDown waits until the receiver hears that the bus is away, and answers why.
func isDown(t *testing.T, r *replica) string {
	t.Helper()
	return await(t, "BusDown of "+r.options.Identity, r.down).Error()
}

// await takes the next value.
func await[T any](t *testing.T, what string, from <-chan T) T {
	t.Helper()
	timer := time.NewTimer(testTimeout)
	defer timer.Stop()
	select {
	case v := <-from:
		return v
	case <-timer.C:
		t.Fatalf("never: %s", what)
		panic("unreachable")
	}
}

// eventually polls what cannot be waited for otherwise.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	deadline := time.NewTimer(testTimeout)
	defer deadline.Stop()
	for !holds() {
		select {
		case <-ticker.C:
		case <-deadline.C:
			t.Fatalf("not within %v: %s", testTimeout, what)
		}
	}
}

// ctl runs rabbitmqctl.
func ctl(t *testing.T, r *engine.RabbitMQ, args ...string) string {
	t.Helper()
	out, err := r.Ctl(args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// ownQueues are the queues that replicas of the exchange have of their own.
func ownQueues(t *testing.T, r *engine.RabbitMQ, exchange string) []string {
	t.Helper()
	var queues []string
	for line := range strings.Lines(ctl(t, r, "list_bindings", "source_name", "destination_name", "routing_key")) {
		fields := strings.Fields(line)
		if len(fields) == 3 && fields[0] == exchange && fields[2] == model.TopicHeartbeat {
			queues = append(queues, fields[1])
		}
	}
	return queues
}

// beat is a worker's heartbeat.
func beat(id string) []byte {
	return fmt.Appendf(nil, `{"instance_id":%q,"timestamp":%q}`, id, time.Now().Format(time.RFC3339Nano))
}

// leaving is a worker's shutdown notification.
func leaving(id string) []byte {
	now := time.Now()
	return bus.EncodeShutdown(model.Shutdown{
		Group: model.DefaultGroup, InstanceID: id, Intent: model.IntentGraceful, InitiatedAt: now,
		ExpectedCompletionAt: now.Add(30 * time.Second),
	})
}

func heartbeatOf(id string) model.Heartbeat {
	return model.Heartbeat{Group: model.DefaultGroup, InstanceID: id, Timestamp: time.Now()}
}
