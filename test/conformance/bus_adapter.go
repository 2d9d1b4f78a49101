package conformance

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/bus"
)

// BusOptions returns the options of a replica that reconnects at once, and logs into the test's output.
func BusOptions(t *testing.T, url, name, identity string) bus.Options {
	t.Helper()
	return bus.Options{
		URL: url, Prefix: name, Cluster: name, Identity: identity, RetryMin: 10 * time.Millisecond,
		RetryMax: 100 * time.Millisecond,
		Logger:   slog.New(slog.NewTextHandler(t.Output(), nil)).With("replica", identity),
	}
}

// Listener runs a bus until the test ends, or until Stop.
type Listener struct {
	Stop func()

	t        *testing.T
	bus      bus.Adapter
	receiver *Receiver
}

// listenerPatience is enough for a broker that has just started, on a busy machine.
const listenerPatience = time.Minute

// Listen does not wait for the bus to connect.
func Listen(t *testing.T, b bus.Adapter) *Listener {
	t.Helper()
	l := &Listener{t: t, bus: b, receiver: newReceiver()}
	l.Stop = background(t, func(ctx context.Context) {
		if err := b.Run(ctx, l.receiver); err != nil {
			t.Errorf("run: %v", err)
		}
	})
	return l
}

// AwaitReady waits until the bus is ready.
func (l *Listener) AwaitReady() {
	l.t.Helper()
	eventually(l.t, listenerPatience, "the bus is ready", func() bool { return l.bus.Health().Ready })
}

// AwaitProblem waits until the bus's health names a problem.
func (l *Listener) AwaitProblem(text string) {
	l.t.Helper()
	eventually(l.t, listenerPatience, "health says "+text,
		func() bool { return strings.Contains(l.bus.Health().Reason, text) })
}

// AwaitOutage waits for the next call of BusDown, and returns its reason.
func (l *Listener) AwaitOutage() error {
	l.t.Helper()
	for {
		if state := receive(l.t, listenerPatience, "BusDown", l.receiver.states); !errors.Is(state, errUp) {
			return state
		}
	}
}

// Next returns the next message, as in "shutdown orders/worker-1".
func (l *Listener) Next() string {
	l.t.Helper()
	call := receive(l.t, listenerPatience, "a message", l.receiver.calls)
	switch {
	case call.heartbeat != nil:
		return "heartbeat " + call.heartbeat.Group + "/" + call.heartbeat.InstanceID
	case call.shutdown != nil:
		return "shutdown " + call.shutdown.Group + "/" + call.shutdown.InstanceID
	}
	return "assignment " + call.assignment.Group + "/" + call.assignment.TargetInstanceID
}

// HeartbeatOf returns a worker's heartbeat as it is published.
func HeartbeatOf(id string) []byte { return bus.EncodeHeartbeat(heartbeat(id, 1)) }

// ShutdownOf returns a worker's shutdown notification as it is published.
func ShutdownOf(id string) []byte { return bus.EncodeShutdown(shutdown(id, 1)) }
