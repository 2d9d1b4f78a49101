package ledger

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// memory is a store whose answers a test decides.
type memory struct {
	records map[string][]byte
	newest  uint64
	// response is asked before an entry is written; nil: it is.
	response func(e Entry) error
	asked    int
	restored atomic.Bool
}

func (m *memory) Load(context.Context, string) (map[string][]byte, uint64, error) {
	return maps.Clone(m.records), m.newest, nil
}

func (m *memory) Append(_ context.Context, _ string, e Entry) error {
	m.asked++
	if m.response != nil {
		if err := m.response(e); err != nil {
			return err
		}
	}
	for key, value := range e.Writes {
		m.records[key] = value
		if value == nil {
			delete(m.records, key)
		}
	}
	m.newest = e.Number
	return nil
}

// bench is a ledger that leads, in a bubble.
type bench struct {
	*Ledger

	t     *testing.T
	store *memory
	// replaced: somebody else may lead.
	replaced atomic.Bool
	ended    chan error
	depose   context.CancelCauseFunc
}

func bubble(t *testing.T, test func(t *testing.T, b *bench)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := &bench{t: t, store: &memory{records: map[string][]byte{}}, ended: make(chan error, 1)}
		b.Ledger = New(Options{
			Store: b.store, Reconcile: func(*state.Draft) {},
			IsLeader: func() bool { return !b.replaced.Load() }, MaxQueued: 4,
			Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
		})
		epoch, err := b.Begin(t.Context(), "term")
		require.NoError(t, err)
		assert.EqualValues(t, 1, epoch)
		var ctx context.Context
		ctx, b.depose = context.WithCancelCause(t.Context())
		go func() { b.ended <- b.Lead(ctx, func(*state.State) time.Duration { return time.Second }, time.Now) }()
		test(t, b)
		b.depose(ErrDeposed)
		synctest.Wait()
	})
}

func emit(id string) func(*state.Draft) error {
	return func(d *state.Draft) error {
		d.Emit(model.EventPeerJoined, model.EventData{InstanceID: id})
		return nil
	}
}

func (b *bench) events() (ids []string) {
	for _, events := range b.View().Events.All() {
		for _, e := range events.Events {
			ids = append(ids, e.InstanceID)
		}
	}
	return ids
}

func TestDo_AnAnswerWaitsForItsEntryAndNobodySeesItBefore(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		stored := make(chan bool)
		b.store.response = func(Entry) error { <-stored; return nil }
		done := make(chan error, 1)
		_, outdated := b.Watch()
		go func() { done <- b.Do(t.Context(), "", emit("a")) }()
		synctest.Wait()
		assert.Empty(t, done)
		assert.Empty(t, b.events())
		stored <- true
		require.NoError(t, <-done)
		assert.Equal(t, []string{"a"}, b.events())
		<-outdated
	})
}

func TestDo_WhatIsRefusedOrFailsLeavesNoTrace(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		refused := errors.New("refused")
		require.ErrorIs(t, b.Do(t.Context(), "", func(d *state.Draft) error { _ = emit("a")(d); return refused }),
			refused)
		require.ErrorIs(t, b.Do(t.Context(), "", func(d *state.Draft) error { _ = emit("b")(d); panic("a fault") }),
			ErrPanicked)
		require.NoError(t, b.Do(t.Context(), "", emit("c")))
		assert.Equal(t, []string{"c"}, b.events())
		assert.Equal(t, 1, b.store.asked, "what changes nothing is no entry")
	})
}

func TestLead_WaitsBetweenTheTurnsOfAPanickingRule(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		turns := 0
		require.NoError(t, b.Do(t.Context(), "", func(d *state.Draft) error {
			d.EnqueuePlacement(state.Name("g", "s"))
			b.opts.Reconcile = func(*state.Draft) {
				turns++
				if turns == 100 {
					b.depose(ErrDeposed)
				}
				panic("a fault")
			}
			return nil
		}))
		synctest.Wait()
		assert.Equal(t, 1, turns)
	})
}

func TestDo_ALostAnswerIsAskedForAgain(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		b.store.response = func(Entry) error {
			if b.store.asked < 5 {
				return ErrUnavailable
			}
			return nil
		}
		require.NoError(t, b.Do(t.Context(), "", emit("a")))
		assert.Equal(t, 5, b.store.asked)
	})
}

func TestDo_WhoeverWaitsForAStoreThatIsAwayIsInDoubt(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		var away atomic.Bool
		away.Store(true)
		b.store.response = func(Entry) error {
			if away.Load() {
				return ErrUnavailable
			}
			return nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		require.ErrorIs(t, b.Do(ctx, "", emit("a")), ErrInDoubt)
		assert.Empty(t, b.events(), "readers keep the last view")
		away.Store(false)
		require.NoError(t, b.Do(t.Context(), "", emit("b")))
		assert.Equal(t, []string{"a", "b"}, b.events(), "what was in doubt was done after all")
	})
}

func TestDo_ATermThatEndsBeforeTheStoreAnswersLeavesItsCallersInDoubt(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		b.store.response = func(Entry) error {
			if b.store.asked > 1 {
				return ErrDeposed
			}
			return ErrUnavailable
		}
		require.ErrorIs(t, b.Do(t.Context(), "", emit("a")), ErrInDoubt)
		require.ErrorIs(t, <-b.ended, ErrInDoubt)
	})
}

func TestDo_NobodyIsAnsweredByWhoMayHaveBeenReplaced(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		b.replaced.Store(true)
		require.ErrorIs(t, b.Do(t.Context(), "", func(*state.Draft) error { return nil }), ErrDeposed)
		require.ErrorIs(t, <-b.ended, ErrDeposed)
	})
}

func TestDo_OnlySoManyMayWait(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		stored := make(chan bool)
		b.store.response = func(Entry) error { <-stored; return nil }
		done := make(chan error, 6)
		for range 6 { // one is being stored, four wait
			go func() { done <- b.Do(t.Context(), "", emit("a")) }()
			synctest.Wait()
		}
		require.ErrorIs(t, <-done, ErrBusy)
		close(stored)
		for range 5 {
			require.NoError(t, <-done)
		}
		assert.Equal(t, 2, b.store.asked, "those that waited are one entry")
	})
}

func TestDo_ThoseWhoGaveUpBeforeTheirTurnChangeNothing(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		stored := make(chan bool)
		b.store.response = func(Entry) error { <-stored; return nil }
		first := make(chan error, 1)
		go func() { first <- b.Do(t.Context(), "", emit("a")) }()
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorIs(t, b.Do(ctx, "", emit("b")), context.DeadlineExceeded)
		close(stored)
		require.NoError(t, <-first)
		require.NoError(t, b.Do(t.Context(), "", emit("c")))
		assert.Equal(t, []string{"a", "c"}, b.events())
	})
}

func TestDo_NobodyWaitsForATermThatIsOver(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		b.depose(ErrDeposed)
		synctest.Wait()
		began := time.Now()
		require.ErrorIs(t, b.Do(t.Context(), "", emit("late")), ErrDeposed)
		assert.Zero(t, time.Since(began))
	})
}

// backlog queues a command for each lane behind one that is being stored, and waits until all are done.
func (b *bench) backlog(change func(lane string) func(*state.Draft) error, lanes ...string) {
	stored := make(chan bool)
	b.store.response = func(Entry) error { <-stored; return nil }
	for _, lane := range lanes {
		go func() { assert.NoError(b.t, b.Do(b.t.Context(), lane, change(lane))) }()
		synctest.Wait()
	}
	close(stored)
	synctest.Wait()
}

func TestDoLetsACommandOvertakeAnotherLanesFullBacklog(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		b.backlog(emit, "a", "a", "a", "a", "a", "b")
		assert.Equal(t, []string{"a", "a", "b", "a", "a", "a"}, b.events())
	})
}

func TestDo_TurnLeavesRoomForConclusionsBetweenLargeCommands(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		synctest.Wait()
		var room []bool
		b.opts.Reconcile = func(d *state.Draft) { room = append(room, !d.Full()) }
		b.backlog(func(string) func(*state.Draft) error { return emit(strings.Repeat("x", 120<<10)) }, "a", "a", "a")
		assert.Equal(t, []bool{false, true, false, true, false, true}, room)
	})
}

func (m *memory) VerifyHead(context.Context) error {
	if m.restored.Load() {
		return ErrDeposed
	}
	return nil
}

func TestLead_EndsWhenAnIdleStoreWasRestored(t *testing.T) {
	t.Parallel()
	bubble(t, func(t *testing.T, b *bench) {
		t.Helper()
		synctest.Wait()
		b.store.restored.Store(true)
		time.Sleep(verifyEvery + time.Second)
		require.Len(t, b.ended, 1)
		require.ErrorIs(t, <-b.ended, ErrDeposed)
		assert.Zero(t, b.store.asked)
	})
}
