package client_test

import (
	"context"
	"errors"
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

func TestStep_ReportsAnErrorAndSavesNoValueWithIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		step := client.Step(client.StepOptions{}, func(context.Context, *client.Share, int) (int, error) {
			return 9, errors.New("no table")
		})
		s := runSaver(t, step, object{}, "p-0")
		pass(time.Minute)
		assert.Equal(t, object{"p-0": "no table"}, s.newest()["cannot"])
		assert.Empty(t, s.newestValue())
	})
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
