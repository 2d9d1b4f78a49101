package listeners

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"

	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestEveryListenerHearsEveryEdgeInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(slog.New(slog.DiscardHandler))
		var heard []string
		hear := func(name string) func(coordinator.LeaderChange) {
			return func(c coordinator.LeaderChange) {
				heard = append(heard, fmt.Sprint(name, " ", c.Fence.Epoch, " ", c.Leading))
			}
		}
		l.Add(hear("first"))
		l.Add(func(coordinator.LeaderChange) { panic("a listener's bug") })
		removed := l.Add(hear("removed"))
		l.Add(hear("last"))
		l.Remove(removed)
		l.Notify(coordinator.LeaderChange{Leading: true, Fence: model.Fence{Epoch: 1}})
		l.Notify(coordinator.LeaderChange{Fence: model.Fence{Epoch: 1}})
		synctest.Wait()
		want := []string{"first 1 true", "last 1 true", "first 1 false", "last 1 false"}
		if !slices.Equal(heard, want) {
			t.Errorf("heard %q, want %q", heard, want)
		}
	})
}

func TestWhoeverNotifiesDoesNotWaitForAListener(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(slog.New(slog.DiscardHandler))
		release := make(chan struct{})
		calls := 0
		l.Add(func(coordinator.LeaderChange) { <-release; calls++ })
		for range 100 {
			l.Notify(coordinator.LeaderChange{})
		}
		synctest.Wait() // returns although the listener is stuck
		close(release)
		synctest.Wait()
		if calls != 100 {
			t.Errorf("%d of 100 edges were heard", calls)
		}
	})
}

// A listener that is added or removed while edges wait hears exactly those of its time.
func TestAListenerHearsTheEdgesOfItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(slog.New(slog.DiscardHandler))
		release := make(chan struct{})
		l.Add(func(coordinator.LeaderChange) { <-release })
		var early, late []uint64
		handle := l.Add(func(c coordinator.LeaderChange) { early = append(early, c.Fence.Epoch) })
		l.Notify(coordinator.LeaderChange{Fence: model.Fence{Epoch: 1}})
		synctest.Wait()
		l.Remove(handle)
		l.Add(func(c coordinator.LeaderChange) { late = append(late, c.Fence.Epoch) })
		l.Notify(coordinator.LeaderChange{Fence: model.Fence{Epoch: 2}})
		close(release)
		synctest.Wait()
		if len(early) > 0 || !slices.Equal(late, []uint64{2}) {
			t.Errorf("removed heard %v, added heard %v", early, late)
		}
	})
}
