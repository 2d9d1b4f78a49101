package cluster

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestTryAcquireWaitsForALargeStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := NewStandalone("a", "", func(ctx context.Context, _ string) (uint64, error) {
			time.Sleep(time.Minute)
			return 1, ctx.Err()
		}, slog.New(slog.DiscardHandler))
		leads, err := e.TryAcquire(t.Context())
		require.NoError(t, err)
		assert.True(t, leads)
	})
}

func TestStandalone_ATermThatIsReleasedIsFollowedByTheNextAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		epoch := uint64(0)
		e := NewStandalone("a", "", func(context.Context, string) (uint64, error) {
			epoch++
			return epoch, nil
		}, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		go func() { _ = e.Run(ctx) }()
		for want := range uint64(3) {
			synctest.Wait()
			term, leads := e.Fence()
			assert.True(t, leads)
			assert.Equal(t, want+1, term.Epoch)
			require.NoError(t, e.Release(t.Context()))
		}
		cancel()
		synctest.Wait()
		assert.False(t, e.IsLeader())
	})
}

func TestStandalone_AnEpochIsAskedForLessAndLessOftenWhileItFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var at []time.Duration
		begin := time.Now()
		e := NewStandalone("a", "", func(context.Context, string) (uint64, error) {
			at = append(at, time.Since(begin))
			return 0, model.ErrUnavailable
		}, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		go func() { _ = e.Run(ctx) }()
		time.Sleep(15 * time.Second)
		cancel()
		synctest.Wait()
		const ms = time.Millisecond
		assert.Equal(t, []time.Duration{
			0, 100 * ms, 300 * ms, 700 * ms, 1500 * ms, 3100 * ms, 6300 * ms, 11300 * ms,
		}, at)
	})
}
