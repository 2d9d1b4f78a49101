package conformance

import (
	"fmt"
	"sync"
	"testing"

	"github.com/coordsvc/coordsvc/internal/model"
)

func shutdownsKeepTheirOrder(t *testing.T, b BusBackend) {
	const count = 50
	sender := consume(t, b, "replica-a", nil)
	other := consume(t, b, "replica-b", nil)
	sender.stop()
	for n := range int64(count) {
		b.Announce(t, shutdown("worker", n))
	}
	for n := range int64(count) {
		if call := receive(t, b.Within, "a shutdown", other.calls); call.shutdown == nil ||
			call.shutdown.InFlightCount != n {
			t.Fatalf("message %d is %+v", n, call)
		}
	}
}

func aShutdownIsOfferedUntilItIsCommitted(t *testing.T, b BusBackend) {
	var mu sync.Mutex
	offered := 0
	sender := consume(t, b, "replica-a", nil)
	other := consume(t, b, "replica-b", func(call received) error {
		if call.shutdown == nil {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		offered++
		if offered < 3 {
			return fmt.Errorf("commit: %w", model.ErrUnavailable)
		}
		return nil
	})
	sender.stop()
	b.Announce(t, shutdown("worker", 1))
	if call := receive(t, b.Within, "the shutdown at its third offer", other.calls); call.shutdown == nil ||
		call.shutdown.InstanceID != "worker" {
		t.Errorf("received %+v", call)
	}
	mu.Lock()
	defer mu.Unlock()
	if offered != 3 {
		t.Errorf("offered %d times, want 3", offered)
	}
}

func onlyShutdownsWaitForTheNextLeader(t *testing.T, b BusBackend) {
	first := consume(t, b, "replica-a", func(received) error { return model.ErrUnavailable })
	b.Announce(t, shutdown("offered", 1))
	first.PublishHeartbeat(t.Context(), heartbeat("old", 1))
	publishAssignment(t, first, assignment("old"))
	first.stop()
	b.Announce(t, shutdown("in the gap", 1))
	next := consume(t, b, "replica-b", nil)
	missing := map[string]bool{"offered": true, "in the gap": true}
	for len(missing) > 0 {
		call := receive(t, b.Within, fmt.Sprint("the shutdowns ", missing), next.calls)
		if call.shutdown == nil {
			t.Fatalf("received %+v", call)
		}
		delete(missing, call.shutdown.InstanceID)
	}
}
