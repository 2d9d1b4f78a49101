package bus

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

var errLost = errors.New("lost")

// tries runs reconnect with connections that last so long, and answers when each began.
func tries(t *testing.T, worked bool, lasting ...time.Duration) (began []time.Duration) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b, _ := newTestCore(t)
		ctx, cancel := context.WithCancel(t.Context())
		start := time.Now()
		b.Reconnect(ctx, func(context.Context) (bool, error) {
			began = append(began, time.Since(start))
			time.Sleep(lasting[len(began)-1])
			if len(began) == len(lasting) {
				cancel()
			}
			return worked, errLost
		}, b.SetProblem)
		if b.Health().Reason != ErrStopped.Error() {
			t.Errorf("health is %+v", b.Health())
		}
	})
	return began
}

func TestReconnect_ThePauseBetweenAttemptsGrowsToItsLimit(t *testing.T) {
	for what, worked := range map[string]bool{"that fail": false, "that end at their first message": true} {
		t.Run("connections "+what, func(t *testing.T) {
			began := tries(t, worked, make([]time.Duration, 20)...)
			for i, limit := 1, 100*time.Millisecond; i < len(began); i++ {
				if pause := began[i] - began[i-1]; pause < limit/2 || pause > limit {
					t.Errorf("pause %d is %v, want %v to %v", i, pause, limit/2, limit)
				}
				limit = min(2*limit, 5*time.Second)
			}
		})
	}
}

func TestReconnect_ThePauseShrinksAfterAConnectionThatLasted(t *testing.T) {
	const long = time.Minute
	began := tries(t, true, 0, 0, 0, 0, 0, long, 0, 0)
	if pause := began[6] - began[5] - long; pause > 100*time.Millisecond {
		t.Errorf("the pause after a minute is %v", pause)
	}
}
