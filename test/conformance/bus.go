package conformance

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

// BusBackend is one exchange under test.
type BusBackend struct {
	// New returns a replica's bus on the exchange.
	New func(t *testing.T, identity string) bus.Adapter
	// Cut takes the engine away, Restore brings it back.
	Cut     func(t *testing.T)
	Restore func(t *testing.T)
	// Announce publishes a shutdown notification as a worker does. An engine that hands each notification to one
	// replica may hand one to the replica that sent it, which passes over it.
	Announce func(t *testing.T, n model.Shutdown)
	// Within bounds what may take time (5 s).
	Within time.Duration
}

// BusFactory makes an empty exchange; it registers its own clean-up.
type BusFactory func(t *testing.T) BusBackend

// Bus runs the suite of the Bus port.
func Bus(t *testing.T, factory BusFactory) {
	t.Helper()
	for _, test := range []struct {
		invariant string
		run       func(*testing.T, BusBackend)
	}{
		{"every other replica hears every message", everyOtherReplicaHears},
		{"own messages never come back", ownMessagesNeverComeBack},
		{"alone, publishing goes nowhere", alonePublishingGoesNowhere},
		{"messages arrive as they were sent", messagesArriveAsTheyWereSent},
		{"one peer's heartbeats end with the newest", heartbeatsEndWithTheNewest},
		{"one peer's shutdowns keep their order", shutdownsKeepTheirOrder},
		{"a refused message does not stop the consuming", aRefusedMessageDoesNotStopTheConsuming},
		{"a panicking receiver does not stop the consuming", aPanickingReceiverDoesNotStopTheConsuming},
		{"a shutdown is offered until it is committed", aShutdownIsOfferedUntilItIsCommitted},
		{"a shutdown waits for the next leader, and a heartbeat does not", onlyShutdownsWaitForTheNextLeader},
		{"a slow receiver does not block publishing", aSlowReceiverDoesNotBlockPublishing},
		{"losing the bus is told and survived", losingTheBusIsToldAndSurvived},
		{"a cancelled context publishes nothing", aCancelledContextPublishesNothing},
		{"consuming ends with its context", consumingEndsWithItsContext},
	} {
		t.Run(test.invariant, func(t *testing.T) {
			backend := factory(t)
			backend.Within = within(backend.Within)
			test.run(t, backend)
		})
	}
}

func ownMessagesNeverComeBack(t *testing.T, b BusBackend) {
	sender := consume(t, b, "replica-a", nil)
	other := consume(t, b, "replica-b", nil)
	for n := range int64(10) {
		sender.PublishHeartbeat(t.Context(), heartbeat(fmt.Sprintf("worker-%d", n), n))
		publishAssignment(t, sender, assignment(fmt.Sprintf("worker-%d", n)))
	}
	// What the other sends afterwards is heard: by then the own messages would have been, too.
	for range 20 {
		receive(t, b.Within, "the messages at the other replica", other.calls)
	}
	other.PublishHeartbeat(t.Context(), heartbeat("last", 0))
	if call := receive(t, b.Within, "the other's heartbeat", sender.calls); call.heartbeat == nil ||
		call.heartbeat.InstanceID != "last" {
		t.Errorf("an own message came back: %+v", call)
	}
}

func alonePublishingGoesNowhere(t *testing.T, b BusBackend) {
	only := consume(t, b, "replica-a", nil)
	only.PublishHeartbeat(t.Context(), heartbeat("worker", 1))
	publishShutdown(t, only, shutdown("worker", 1))
	publishAssignment(t, only, assignment("worker"))
	late := consume(t, b, "replica-b", nil)
	late.PublishHeartbeat(t.Context(), heartbeat("late", 1))
	if call := receive(t, b.Within, "the late replica's heartbeat", only.calls); call.heartbeat == nil ||
		call.heartbeat.InstanceID != "late" {
		t.Errorf("an own message came back: %+v", call)
	}
	if h := only.Health(); h.Name != "bus" || h.Kind == "" || !h.Ready || h.Reason != "" {
		t.Errorf("health alone is %+v", h)
	}
}

func messagesArriveAsTheyWereSent(t *testing.T, b BusBackend) {
	sender := consume(t, b, "replica-a", nil)
	other := consume(t, b, "replica-b", nil)
	hb := heartbeat("wörker/1 %2F", 7)
	hb.Group = "orders"
	hb.Incarnation = "pod-1"
	hb.LoadFactor = 0.25
	hb.IsLeader = true
	hb.Labels = map[string]string{"zone": "a"}
	hb.Progress = 12
	hb.HasProgress = true
	n := shutdown("wörker/1 %2F", 7)
	n.Metadata = []byte(`{"reason":"spot"}`)
	n.Incarnation = "pod-1"
	a := assignment("wörker/1 %2F")
	check := func() {
		call := receive(t, b.Within, "a message", other.calls)
		switch {
		case call.heartbeat != nil:
			got := *call.heartbeat
			if got.Key() != hb.Key() || !got.Timestamp.Equal(hb.Timestamp) ||
				!slices.Equal(got.Subscriptions, hb.Subscriptions) ||
				got.InFlightCount != 7 || got.Incarnation != "pod-1" || got.LoadFactor != 0.25 || !got.IsLeader ||
				got.Labels["zone"] != "a" ||
				!got.HasProgress || got.Progress != 12 {
				t.Errorf("the heartbeat %+v arrived as %+v", hb, got)
			}
		case call.shutdown != nil:
			got := *call.shutdown
			if got.Key() != n.Key() || got.Intent != n.Intent || !got.InitiatedAt.Equal(n.InitiatedAt) ||
				!got.ExpectedCompletionAt.Equal(n.ExpectedCompletionAt) ||
				!slices.Equal(got.Subscriptions, n.Subscriptions) || got.InFlightCount != 7 ||
				!bytes.Equal(got.Metadata, n.Metadata) || got.Incarnation != "pod-1" {
				t.Errorf("the shutdown %+v arrived as %+v", n, got)
			}
		default:
			got := *call.assignment
			if got.TargetInstanceID != a.TargetInstanceID || got.SourceInstanceID != "gone" ||
				!slices.Equal(got.Subscriptions, a.Subscriptions) ||
				!got.AssignedAt.Equal(a.AssignedAt) || got.Priority != 3 {
				t.Errorf("the assignment %+v arrived as %+v", a, got)
			}
		}
	}
	sender.PublishHeartbeat(t.Context(), hb)
	publishAssignment(t, sender, a)
	check()
	check()
	sender.stop()
	b.Announce(t, n)
	check()
}

func heartbeatsEndWithTheNewest(t *testing.T, b BusBackend) {
	const peers, beats = 5, 200
	sender := consume(t, b, "replica-a", nil)
	other := consume(t, b, "replica-b", nil)
	for n := range int64(beats) {
		for p := range peers {
			sender.PublishHeartbeat(t.Context(), heartbeat(fmt.Sprintf("worker-%d", p), n))
		}
	}
	last := map[string]int64{}
	for finished := 0; finished < peers; {
		call := receive(t, b.Within, "the newest heartbeats", other.calls)
		id := call.heartbeat.InstanceID
		n := call.heartbeat.InFlightCount
		if before, seen := last[id]; seen && n <= before {
			t.Fatalf("%s: beat %d after beat %d", id, n, before)
		}
		last[id] = n
		if n == beats-1 {
			finished++
		}
	}
}

func aRefusedMessageDoesNotStopTheConsuming(t *testing.T, b BusBackend) {
	refuse := func(call received) error {
		if (call.heartbeat != nil && call.heartbeat.InstanceID == "bad") ||
			(call.shutdown != nil && call.shutdown.InstanceID == "bad") ||
			(call.assignment != nil && call.assignment.TargetInstanceID == "bad") {
			return fmt.Errorf("refused: %w", model.ErrInvalid)
		}
		return nil
	}
	goodComesThrough(t, b, refuse)
}

func aPanickingReceiverDoesNotStopTheConsuming(t *testing.T, b BusBackend) {
	goodComesThrough(t, b, func(call received) error {
		if call.shutdown != nil && call.shutdown.InstanceID == "bad" {
			panic("a receiver's bug")
		}
		if call.assignment != nil && call.assignment.TargetInstanceID == "bad" {
			panic("a receiver's bug")
		}
		if call.heartbeat != nil && call.heartbeat.InstanceID == "bad" {
			panic("a receiver's bug")
		}
		return nil
	})
}

// goodComesThrough sends messages of "bad", which the receiver does not take, and then some of "good".
func goodComesThrough(t *testing.T, b BusBackend, refuse func(received) error) {
	t.Helper()
	sender := consume(t, b, "replica-a", nil)
	other := consume(t, b, "replica-b", refuse)
	for _, id := range []string{"bad", "good"} {
		sender.PublishHeartbeat(t.Context(), heartbeat(id, 1))
		publishAssignment(t, sender, assignment(id))
	}
	var heartbeats, shutdowns, assignments int
	for n := range 3 {
		if n == 2 {
			sender.stop()
			b.Announce(t, shutdown("bad", 1))
			b.Announce(t, shutdown("good", 1))
		}
		call := receive(t, b.Within, "the good messages", other.calls)
		switch {
		case call.heartbeat != nil:
			heartbeats++
		case call.shutdown != nil:
			shutdowns++
		default:
			assignments++
		}
	}
	if heartbeats != 1 || shutdowns != 1 || assignments != 1 {
		t.Errorf("%d heartbeats, %d shutdowns and %d assignments came through, want one each", heartbeats, shutdowns,
			assignments)
	}
}

func aSlowReceiverDoesNotBlockPublishing(t *testing.T, b BusBackend) {
	entered := make(chan struct{}, 1)
	leave := make(chan struct{})
	sender := consume(t, b, "replica-a", nil)
	other := consume(t, b, "replica-b", func(received) error {
		select {
		case entered <- struct{}{}:
		default:
		}
		<-leave
		return nil
	})
	sender.PublishHeartbeat(t.Context(), heartbeat("first", 0))
	receive(t, b.Within, "the slow receiver's first call", entered)
	const beats = 2000
	published := make(chan struct{})
	go func() {
		defer close(published)
		for n := range int64(beats) {
			sender.PublishHeartbeat(t.Context(), heartbeat("worker", n))
		}
	}()
	receive(t, b.Within, "publishing beside a slow receiver", published)
	close(leave)
	for {
		call := receive(t, b.Within, "the newest heartbeat", other.calls)
		if call.heartbeat.InstanceID == "worker" && call.heartbeat.InFlightCount == beats-1 {
			return
		}
	}
}

func losingTheBusIsToldAndSurvived(t *testing.T, b BusBackend) {
	sender := consume(t, b, "replica-a", nil)
	other := consume(t, b, "replica-b", nil)
	for round := range int64(2) {
		b.Cut(t)
		for _, r := range []replica{sender, other} {
			if state := receive(t, b.Within, "BusDown", r.states); state == nil || errors.Is(state, errUp) {
				t.Fatalf("after the cut the state is %v", state)
			}
			eventually(t, b.Within, "health says what is wrong",
				func() bool { return !r.Health().Ready && r.Health().Reason != "" })
		}
		err := sender.PublishShutdown(t.Context(), shutdown("worker", round))
		wantError(t, err, model.ErrUnavailable)
		sender.PublishHeartbeat(t.Context(), heartbeat("lost", round))
		b.Restore(t)
		for _, r := range []replica{sender, other} {
			if state := receive(t, b.Within, "BusUp", r.states); !errors.Is(state, errUp) {
				t.Fatalf("after the return the state is %v", state)
			}
		}
		var call received
		eventually(t, b.Within, "heartbeats come again", func() bool {
			sender.PublishHeartbeat(t.Context(), heartbeat("worker", round))
			select {
			case call = <-other.calls:
				// The engine may not have heard that the last round's shutdown was taken before it was cut off, and
				// offer it again.
				return call.heartbeat != nil
			default:
				return false
			}
		})
		if call.heartbeat.InstanceID != "worker" {
			t.Errorf("after the return %+v came, want no heartbeat from before", call)
		}
		b.Announce(t, shutdown("worker", round))
		call = received{}
		for deadline := time.After(b.Within); call.shutdown == nil; {
			select {
			case call = <-sender.calls:
			case call = <-other.calls:
			case <-deadline:
				t.Fatal("after the return no shutdown came")
			}
		}
		eventually(t, b.Within, "health is well again",
			func() bool { return sender.Health().Ready && other.Health().Ready })
	}
}

func aCancelledContextPublishesNothing(t *testing.T, b BusBackend) {
	sender := consume(t, b, "replica-a", nil)
	other := consume(t, b, "replica-b", nil)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	wantError(t, sender.PublishShutdown(ctx, shutdown("cancelled", 0)), context.Canceled)
	wantError(t, sender.PublishAssignment(ctx, assignment("cancelled")), context.Canceled)
	sender.stop()
	b.Announce(t, shutdown("next", 0))
	if call := receive(t, b.Within, "the next shutdown", other.calls); call.shutdown == nil ||
		call.shutdown.InstanceID != "next" {
		t.Errorf("received %+v", call)
	}
}

func consumingEndsWithItsContext(t *testing.T, b BusBackend) {
	sender := consume(t, b, "replica-a", nil)
	other := consume(t, b, "replica-b", nil)
	other.stop()
	sender.PublishHeartbeat(t.Context(), heartbeat("worker", 1))
	if len(other.calls) != 0 {
		t.Errorf("a stopped replica received %+v", <-other.calls)
	}
	if h := other.Health(); h.Ready {
		t.Errorf("a stopped bus is ready: %+v", h)
	}
}
