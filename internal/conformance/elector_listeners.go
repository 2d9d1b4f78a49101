package conformance

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

// record returns a listener and what it hears.
func record(e coordinator.Elector) <-chan coordinator.LeaderChange {
	heard := make(chan coordinator.LeaderChange, 1000)
	e.OnLeaderChange(func(c coordinator.LeaderChange) { heard <- c })
	return heard
}

func listenersHearEdgesOnly(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	heard := record(e)
	release(t, e)
	first := acquire(t, e)
	acquire(t, e)
	if _, err := e.Renew(t.Context()); err != nil {
		t.Fatal(err)
	}
	release(t, e)
	release(t, e)
	var second model.Fence
	eventually(t, b.Within, "a second term", func() bool {
		leads, err := e.TryAcquire(t.Context(), 0)
		second, _ = e.Fence()
		return err == nil && leads
	})
	for _, want := range []coordinator.LeaderChange{
		{Leading: true, Fence: first}, {Fence: first}, {Leading: true, Fence: second},
	} {
		if got := receive(t, b.Within, "an edge", heard); got != want {
			t.Errorf("heard %+v, want %+v", got, want)
		}
	}
	release(t, e)
}

func listenersAreCalledInRegistrationOrder(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	const listeners, terms = 5, 3
	heard := make(chan int, 2*listeners*terms)
	for i := range listeners {
		e.OnLeaderChange(func(coordinator.LeaderChange) { heard <- i })
	}
	for range terms {
		eventually(t, b.Within, "a term", func() bool {
			leads, err := e.TryAcquire(t.Context(), 0)
			return err == nil && leads
		})
		release(t, e)
	}
	for n := range 2 * listeners * terms {
		if got := receive(t, b.Within, "a call", heard); got != n%listeners {
			t.Fatalf("call %d went to listener %d, want %d", n, got, n%listeners)
		}
	}
}

func aPanickingListenerHarmsNobody(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	e.OnLeaderChange(func(coordinator.LeaderChange) { panic("a listener's bug") })
	heard := record(e)
	fence := acquire(t, e)
	release(t, e)
	for _, want := range []coordinator.LeaderChange{{Leading: true, Fence: fence}, {Fence: fence}} {
		if got := receive(t, b.Within, "an edge behind a panicking listener", heard); got != want {
			t.Errorf("heard %+v, want %+v", got, want)
		}
	}
}

func aSlowListenerDelaysNoElection(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	entered, leave := make(chan struct{}, 10), make(chan struct{})
	e.OnLeaderChange(func(coordinator.LeaderChange) {
		entered <- struct{}{}
		<-leave
	})
	acquire(t, e)
	receive(t, b.Within, "the slow listener's call", entered)
	finished := make(chan error, 1)
	go func() {
		err := e.Release(t.Context())
		leads, acquireErr := b.New(t, "replica-b", nil).TryAcquire(t.Context(), 0)
		if !leads {
			acquireErr = errors.Join(acquireErr, errors.New("replica-b did not lead"))
		}
		finished <- errors.Join(err, acquireErr)
	}()
	if err := receive(t, b.Within, "release and takeover beside a slow listener", finished); err != nil {
		t.Error(err)
	}
	close(leave)
	receive(t, b.Within, "the slow listener's second call", entered)
}

func aRemovedListenerHearsNothing(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	var calls atomic.Int64
	handle := e.OnLeaderChange(func(coordinator.LeaderChange) { calls.Add(1) })
	heard := record(e)
	e.RemoveLeaderChangeCallback(handle)
	e.RemoveLeaderChangeCallback(handle)
	e.RemoveLeaderChangeCallback(handle + 1000)
	if other := e.OnLeaderChange(func(coordinator.LeaderChange) {}); other == handle {
		t.Errorf("handle %d was given again", handle)
	}
	acquire(t, e)
	release(t, e)
	receive(t, b.Within, "the kept listener's first edge", heard)
	receive(t, b.Within, "the kept listener's second edge", heard)
	if n := calls.Load(); n != 0 {
		t.Errorf("the removed listener was called %d times", n)
	}
}
