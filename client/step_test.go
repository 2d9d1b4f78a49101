package client_test

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/client"
)

// counting returns a step that takes some time to add one to its checkpoint, and a channel with the time of each start.
func counting(o client.StepOptions, takes time.Duration) (client.Handler, <-chan time.Time) {
	starts := make(chan time.Time, 1000)
	return client.Step(o, func(ctx context.Context, _ *client.Share, last int) (int, error) {
		starts <- time.Now()
		select {
		case <-time.After(takes):
			return last + 1, nil
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}), starts
}

func TestStep_CountsItsPeriodFromStartToStart(t *testing.T) {
	for name, c := range map[string]struct{ every, takes, want time.Duration }{
		"a short step":           {time.Minute, 20 * time.Second, time.Minute},
		"longer than its period": {time.Minute, 90 * time.Second, 90 * time.Second},
		"no period":              {0, 3 * time.Second, 3 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			step, starts := counting(client.StepOptions{Every: c.every}, c.takes)
			runSaver(t, step, object{}, "p-0")
			first := <-starts
			assert.Equal(t, c.want, (<-starts).Sub(first), name)
			assert.Equal(t, 2*c.want, (<-starts).Sub(first), name)
		})
	}
}

func TestStep_GoesOnWithTheValueAndTheScheduleOfTheLastOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		step, starts := counting(client.StepOptions{Every: time.Hour}, time.Second)
		s := runSaver(t, step, object{"json": "41", "step_age_seconds": 59 * 60}, "p-0")
		due := time.Now().Add(time.Minute)
		assert.WithinDuration(t, due, <-starts, 2*time.Second, "the grant waits for a held heartbeat")
		pass(5 * time.Second)
		assert.Equal(t, "42", s.newestValue())
	})
}

func TestStep_FinishesAndIsStoredWhenItsSubscriptionMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		step, starts := counting(client.StepOptions{}, 8*time.Second)
		s := runSaver(t, step, object{}, "p-0")
		<-starts
		stops := []object{{"subscription": "p-0", "fencing_token": 5, "reason": "moved"}}
		s.locked(func() { s.list = object{"serve": []object{}, "stop": stops, "revision": 6, "etag": "e"} })
		pass(3 * time.Second)
		assert.Equal(t, []any{"p-0"}, s.newest()["pending"])
		pass(time.Minute)
		assert.Equal(t, "1", s.newestValue())
		assert.Empty(t, starts)
		assert.Empty(t, s.newest()["pending"])
	})
}

func TestStep_FailsItsRunAtTheThirdErrorInARowAndSavesNoValue(t *testing.T) {
	for inherited, wanted := range map[int]int32{0: 3, 1: 2, 2: 1, 70: 1} {
		synctest.Test(t, func(t *testing.T) {
			var tries atomic.Int32
			step := client.Step(client.StepOptions{}, func(context.Context, *client.Share, int) (int, error) {
				tries.Add(1)
				return 9, errors.New("no table")
			})
			s := runSaver(t, step, object{"step": object{"errors": inherited}}, "p-0")
			pass(time.Minute)
			assert.Equal(t, wanted, tries.Load())
			assert.Equal(t, object{"p-0": "no table"}, s.newest()["cannot"])
			assert.Empty(t, s.newestValue())
		})
	}
}

func TestStep_RunsAtMostAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running atomic.Int32
		options := client.StepOptions{AtOnce: 2}
		step := client.Step(options, func(ctx context.Context, _ *client.Share, _ int) (int, error) {
			running.Add(1)
			<-ctx.Done()
			return 0, ctx.Err()
		})
		runSaver(t, step, object{}, "p-0", "p-1", "p-2")
		pass(time.Minute)
		assert.EqualValues(t, 2, running.Load())
	})
}

func TestStep_GathersItsResultsAndFallsBackToHeartbeats(t *testing.T) {
	for _, status := range []int{http.StatusOK, http.StatusForbidden} {
		synctest.Test(t, func(t *testing.T) {
			step, starts := counting(client.StepOptions{Every: 100 * time.Millisecond}, 0)
			s := runSaver(t, step, object{}, "p-0")
			var calls, carriers atomic.Int32
			others := s.answers["a"]
			s.set("a", func(r request) (int, any) {
				saves, _ := r.body["checkpoints"].([]any)
				switch {
				case r.path != resultsPath:
					carriers.Add(int32(len(saves)))
					return others(r)
				case status != http.StatusOK:
					return status, object{}
				}
				calls.Add(1)
				return status, object{"saved": s.store(saves)}
			})
			<-starts
			pass(time.Minute)
			stored, _ := strconv.Atoi(s.newestValue())
			assert.InDelta(t, 600, stored, 15, status)
			if status == http.StatusOK {
				assert.InDelta(t, 60, calls.Load(), 2)
				assert.Less(t, carriers.Load(), int32(10))
			}
		})
	}
}

func TestTryStep_ReturnsWhatAFailedStepHasSavedAndChosen(t *testing.T) {
	step := func(_ context.Context, s *client.Share, _ int) (int, error) {
		s.NextIn(time.Minute)
		return 3, errors.Join(s.Save(2), assert.AnError)
	}
	got, err := client.TryStep(t.Context(), &client.Share{}, 1, step)
	assert.Equal(t, client.StepResult[int]{Checkpoint: 2, NextIn: new(time.Minute)}, got)
	assert.ErrorIs(t, err, assert.AnError)
}

func TestStep_KeepsItsPlaceAfterABacklogOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		starts := make(chan time.Time, 10)
		page := func(_ context.Context, share *client.Share, last int) (int, error) {
			starts <- time.Now()
			if last == 0 {
				share.NextIn(0)
			}
			return last + 1, nil
		}
		granted := object{"step": object{"every_seconds": 3600, "due_in_seconds": 600}}
		s := runSaver(t, client.Step(client.StepOptions{Every: time.Hour}, page), granted, "p-0")
		s.locked(func() { s.list["serve"].([]object)[0]["extra_step"] = 7 })
		asked := <-starts
		assert.Equal(t, asked, <-starts)
		assert.Equal(t, 10*time.Minute, (<-starts).Sub(asked))
	})
}

func TestStep_SendsAnErrorAndItsChosenTimeAlsoDuringAStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limited := func(_ context.Context, share *client.Share, _ int) (int, error) {
			<-share.Stopping()
			share.NextIn(time.Hour)
			return 0, errors.New("429")
		}
		s := runSaver(t, client.Step(client.StepOptions{}, limited), object{}, "p-0")
		pass(time.Minute)
		stops := []object{{"subscription": "p-0", "fencing_token": 5, "reason": "moved"}}
		s.locked(func() {
			s.list = object{"serve": []object{}, "stop": stops, "revision": 6, "etag": "e"}
		})
		pass(time.Minute)
		s.locked(func() {
			assert.Equal(t, "429", s.step["error"])
			assert.InDelta(t, 3600, s.step["due_in_seconds"], 5)
		})
	})
}

func TestStep_LeavesPlainSavesTheirTurnOnASlowStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		idle := client.Step(client.StepOptions{Every: time.Second / 10},
			func(context.Context, *client.Share, any) (any, error) { return nil, nil })
		s := runSaver(t, func(ctx context.Context, share *client.Share) error {
			if share.Index == "1" && share.Sleep(ctx, 20*time.Second) {
				assert.NoError(t, share.Save(7))
				<-ctx.Done()
			}
			return idle(ctx, share)
		}, object{}, "p-0", "p-1")
		others := s.answers["a"]
		s.set("a", func(r request) (int, any) {
			if r.path != resultsPath {
				return others(r)
			}
			saved := s.store(r.body["checkpoints"].([]any))
			return http.StatusOK, object{"saved": saved, "checkpoint_wait_seconds": 2.003}
		})
		pass(30 * time.Second)
		assert.Equal(t, "7", s.newestValue())
	})
}

func returning[T any](t *testing.T, next T) error {
	t.Helper()
	var first T
	_, err := client.TryStep(t.Context(), &client.Share{}, first,
		func(context.Context, *client.Share, T) (T, error) { return next, nil })
	return err
}

func TestTryStep_FailsIfTheNextStepWouldMisreadTheCheckpoint(t *testing.T) {
	type hidden struct{ after int }
	type typed struct {
		Since   time.Time
		Offsets map[int]int64
		Seen    map[string]struct{}
		Extra   any
		cache   int
	}
	assert.NoError(t, returning(t, &typed{
		Since: time.Now(), Offsets: map[int]int64{0: 10}, Seen: map[string]struct{}{"a": {}},
		Extra: object{"n": []any{1, "a", nil}}, cache: 1,
	}))
	assert.ErrorContains(t, returning(t, hidden{after: 1}), "checkpoint would come back empty")
	assert.ErrorContains(t, returning(t, object{"since": time.Now()}), "checkpoint[since] is a time.Time")
	assert.ErrorContains(t, returning(t, typed{Extra: map[int]int{0: 10}}), "checkpoint.Extra is a map[int]int")
}
