package conformance

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
)

// received is one call of a receiver.
type received struct {
	heartbeat  *model.Heartbeat
	shutdown   *model.Shutdown
	assignment *model.Assignment
}

// Receiver records calls. refuse, when set, decides about each first.
type Receiver struct {
	calls  chan received
	states chan error
	refuse func(received) error
}

var errUp = errors.New("up")

func newReceiver() *Receiver {
	const room = 10_000
	return &Receiver{calls: make(chan received, room), states: make(chan error, room)}
}

func (r *Receiver) take(call received) error {
	if r.refuse != nil {
		if err := r.refuse(call); err != nil {
			return err
		}
	}
	r.calls <- call
	return nil
}

// ReceiveHeartbeat records the call.
func (r *Receiver) ReceiveHeartbeat(_ context.Context, hb model.Heartbeat) error {
	return r.take(received{heartbeat: &hb})
}

// ReceiveShutdown records the call.
func (r *Receiver) ReceiveShutdown(_ context.Context, n model.Shutdown) error {
	return r.take(received{shutdown: &n})
}

// ReceiveAssignment records the call.
func (r *Receiver) ReceiveAssignment(_ context.Context, a model.Assignment) error {
	return r.take(received{assignment: &a})
}

// ReceiveMessageError ignores the call, because the core of all adapters makes it.
func (r *Receiver) ReceiveMessageError(context.Context, model.MessageError) {}

// BusUp records the call.
func (r *Receiver) BusUp() { r.states <- errUp }

// BusDown records the call.
func (r *Receiver) BusDown(reason error) { r.states <- reason }

// replica is a bus that consumes.
type replica struct {
	bus.Adapter
	*Receiver
	stop func()
}

// consume starts a replica and waits until it hears.
func consume(t *testing.T, b BusBackend, identity string, refuse func(received) error) replica {
	t.Helper()
	r := replica{Adapter: b.New(t, identity), Receiver: newReceiver()}
	r.refuse = refuse
	r.stop = background(t, func(ctx context.Context) {
		if err := r.Run(ctx, r.Receiver); err != nil {
			t.Errorf("%s: run: %v", identity, err)
		}
	})
	if state := receive(t, b.Within, "BusUp at the start", r.states); !errors.Is(state, errUp) {
		t.Fatalf("%s: the first state is %v", identity, state)
	}
	// BusUp is only about consuming. A bus drops heartbeats until it can publish, too.
	eventually(t, b.Within, "the bus is ready", func() bool { return r.Health().Ready })
	return r
}

func heartbeat(id string, n int64) model.Heartbeat {
	return model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: id, Timestamp: time.Unix(1_700_000_000+n, 123_456_000).UTC(),
		Subscriptions: []string{"orders"}, HasSubscriptions: true, InFlightCount: n, HasInFlight: true,
	}
}

func shutdown(id string, n int64) model.Shutdown {
	at := time.Unix(1_700_000_000, 0).UTC()
	return model.Shutdown{
		Group: model.DefaultGroup, InstanceID: id, Intent: model.IntentPreemption,
		InitiatedAt: at, ExpectedCompletionAt: at.Add(30 * time.Second),
		Subscriptions: []string{"orders"}, HasSubscriptions: true, InFlightCount: n,
	}
}

func assignment(target string) model.Assignment {
	return model.Assignment{
		Group: model.DefaultGroup, TargetInstanceID: target, Subscriptions: []string{"orders", "billing"},
		SourceInstanceID: "gone", AssignedAt: time.Unix(1_700_000_000, 0).UTC(), Priority: 3,
	}
}

func publishShutdown(t *testing.T, to ports.Bus, n model.Shutdown) {
	t.Helper()
	if err := to.PublishShutdown(t.Context(), n); err != nil {
		t.Fatalf("publish shutdown: %v", err)
	}
}

func publishAssignment(t *testing.T, to ports.Bus, a model.Assignment) {
	t.Helper()
	if err := to.PublishAssignment(t.Context(), a); err != nil {
		t.Fatalf("publish assignment: %v", err)
	}
}

// everyOtherReplicaHears allows an engine to hand shutdowns to one replica only: the store tells the rest.
func everyOtherReplicaHears(t *testing.T, b BusBackend) {
	sender := consume(t, b, "replica-a", nil)
	others := []replica{consume(t, b, "replica-b", nil), consume(t, b, "replica-c", nil)}
	sender.PublishHeartbeat(t.Context(), heartbeat("worker", 1))
	publishAssignment(t, sender, assignment("worker"))
	for _, other := range others {
		var heartbeats, assignments int
		for heartbeats == 0 || assignments == 0 {
			call := receive(t, b.Within, "a message", other.calls)
			if call.heartbeat != nil {
				heartbeats++
			}
			if call.assignment != nil {
				assignments++
			}
		}
	}
	b.Announce(t, shutdown("worker", 1))
	eventually(t, b.Within, "somebody hears the shutdown", func() bool {
		return len(sender.calls)+len(others[0].calls)+len(others[1].calls) > 0
	})
}
