package sim

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// replaceWorkers is a rollout. name returns the id of the process that replaces the given one.
func (f *fleet) replaceWorkers(name func(id string) string) {
	for _, old := range f.living() {
		f.announce(old, false)
		f.pass(3 * time.Second)
		f.spawn(name(old.ID), "new")
		f.pass(5 * time.Second)
	}
	f.pass(time.Minute)
	f.checkServed()
}

func (f *fleet) namesByWorker() map[string][]string {
	names := map[string][]string{}
	for _, p := range f.living() {
		names[p.ID] = slices.Sorted(maps.Keys(p.running))
	}
	return names
}

// eventsAfter counts the events of the entries above a number.
func (f *fleet) eventsAfter(entry uint64) map[model.EventType]int {
	counts := map[model.EventType]int{}
	for _, events := range f.stored().Events.From(state.SortableUint(entry + 1)) {
		for i := range events.Events {
			counts[events.Events[i].Type]++
		}
	}
	return counts
}

func eachRestore(t *testing.T, play func(t *testing.T, byCommand, stops bool)) {
	t.Helper()
	for _, byCommand := range []bool{true, false} {
		for _, stops := range []bool{true, false} {
			t.Run(fmt.Sprintf("by command %t, stops %t", byCommand, stops), func(t *testing.T) {
				t.Parallel()
				play(t, byCommand, stops)
			})
		}
	}
}

func TestScenarioAfterAnOldBackupLivingWorkersRestartTheirOwnWork(t *testing.T) {
	eachRestore(t, func(t *testing.T, byCommand, stops bool) {
		t.Helper()
		for _, suffix := range []string{"", "-new"} {
			scenario(t, 3, 12, func(w *model.Workload) { w.StopWhenCutOff = stops }, func(t *testing.T, f *fleet) {
				old := f.backUp()
				old.byCommand = byCommand
				f.replaceWorkers(func(id string) string { return id + suffix })
				names := f.namesByWorker()
				f.moves()
				f.restore(old)
				f.heal()
				f.pass(1200 * time.Millisecond)
				f.checkServed()
				assert.Equal(t, names, f.namesByWorker())
				for sub, token := range f.fence {
					assert.Greater(t, token, f.restoredAt, sub)
				}
				f.pass(2 * time.Minute)
				assert.Equal(t, 12, f.moves())
				events := f.eventsAfter(f.restoredAt)
				delete(events, model.EventLeaderChanged)
				delete(events, model.EventPeerJoined)
				delete(events, model.EventRolloutJudged)
				assert.Empty(t, events)
			})
		}
	})
}

func TestScenarioAfterAnOldBackupAnUnreportedNameWaitsOneTimeout(t *testing.T) {
	eachRestore(t, func(t *testing.T, byCommand, stops bool) {
		t.Helper()
		wait := map[bool]time.Duration{false: timeout, true: timeout + 2*time.Second}[stops]
		adjust := func(w *model.Workload) { w.StopWhenCutOff, w.ReturnWithin = stops, time.Minute }
		scenario(t, 2, 4, adjust, func(t *testing.T, f *fleet) {
			old := f.backUp()
			old.byCommand = byCommand
			f.replaceWorkers(func(id string) string { return id })
			f.kill(f.living()[0])
			f.restore(old)
			f.heal()
			f.pass(wait - time.Second)
			require.Len(t, f.living()[0].running, 2)
			f.pass(2500 * time.Millisecond)
			f.checkServed()
			assert.Zero(t, f.eventsAfter(f.restoredAt)[model.EventRunFailed])
		})
	})
}

func TestScenarioARestoreKeepsCordonsAndPins(t *testing.T) {
	scenario(t, 3, 6, defaults, func(t *testing.T, f *fleet) {
		cordoned, pinned := f.processes[0], f.processes[1]
		f.cordon(cordoned)
		f.pass(2 * time.Second)
		sub := f.namesByWorker()[pinned.ID][0]
		f.operate(func(ctx context.Context, r *replica) error {
			_, err := r.Move(ctx, model.SubscriptionKey{Group: "g", Subscription: sub}, pinned.ID)
			return err
		})
		b := f.backUp()
		b.byCommand = true
		f.restore(b)
		f.heal()
		f.pass(2 * time.Minute)
		f.checkServed()
		assert.Empty(t, cordoned.running)
		assert.Equal(t, model.StatusHealthy, f.stored().Peers.Get(state.Name("g", cordoned.ID)).Status)
		assert.Equal(t, pinned.ID, f.stored().Placements.Get(state.Name("g", sub)).PinnedTo)
	})
}

func TestScenarioAfterARestoreACordonedWorkerKeepsWhatHasNowhereToGo(t *testing.T) {
	scenario(t, 1, 2, defaults, func(t *testing.T, f *fleet) {
		cordoned := f.processes[0]
		f.cordon(cordoned)
		f.pass(2 * time.Second)
		b := f.backUp()
		b.byCommand = true
		f.restore(b)
		f.heal()
		f.pass(1200 * time.Millisecond)
		assert.Len(t, cordoned.running, 2)
		f.spawn("relief", "")
		f.pass(5 * time.Second)
		f.checkServed()
		assert.Empty(t, cordoned.running)
	})
}

func TestScenarioAfterARestoreAReportedNameMovesWithoutAWait(t *testing.T) {
	eachRestore(t, func(t *testing.T, byCommand, stops bool) {
		t.Helper()
		scenario(t, 2, 4, func(w *model.Workload) { w.StopWhenCutOff = stops }, func(t *testing.T, f *fleet) {
			old := f.backUp()
			old.byCommand = byCommand
			f.replaceWorkers(func(id string) string { return id })
			f.restore(old)
			f.heal()
			f.pass(2 * time.Second)
			staying := f.living()[1]
			f.announce(f.living()[0], false)
			f.pass(3 * time.Second)
			assert.Len(t, staying.running, 4)
		})
	})
}

func TestScenarioAfterARestoreNewWorkersGetReportedNamesWithoutAWait(t *testing.T) {
	eachRestore(t, func(t *testing.T, byCommand, stops bool) {
		t.Helper()
		scenario(t, 2, 4, func(w *model.Workload) { w.StopWhenCutOff = stops }, func(t *testing.T, f *fleet) {
			undeclared := f.workload
			undeclared.Subscriptions = nil
			f.operate(func(ctx context.Context, r *replica) error {
				_, err := r.Declare(ctx, undeclared, coordinator.DeclareOptions{})
				return err
			})
			old := f.backUp()
			old.byCommand = byCommand
			f.replaceWorkers(func(id string) string { return id })
			f.restore(old)
			f.heal()
			f.pass(1200 * time.Millisecond)
			for _, p := range f.living() {
				f.announce(p, false)
			}
			f.pass(time.Second)
			successor := f.spawn("successor", "new")
			f.pass(4 * time.Second) // a new group waits 3 s for more workers
			assert.Len(t, successor.running, 4)
		})
	})
}

func TestScenarioForgettingADeadWorkerDoesNotDelayItsWork(t *testing.T) {
	scenario(t, 2, 4, func(w *model.Workload) { w.StopWhenCutOff = true }, func(t *testing.T, f *fleet) {
		dead, other := f.living()[0], f.living()[1]
		f.kill(dead)
		f.pass(timeout / 2)
		f.operate(func(ctx context.Context, r *replica) error {
			return r.RemovePeer(ctx, model.PeerKey{Group: "g", InstanceID: dead.ID})
		})
		f.pass(time.Second)
		require.Len(t, other.running, 2)
		f.pass(timeout/2 + 2500*time.Millisecond)
		assert.Len(t, other.running, 4)
	})
}
