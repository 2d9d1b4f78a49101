package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

type budgeted struct{ ledger.Store }

func (budgeted) CostOf(int) time.Duration { return time.Second }

func TestPaceSaves_WorkersShareOneBudget(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &Coordinator{opts: Options{Now: time.Now}}
		saves := make([]model.Save, 1)
		assert.Zero(t, c.paceSaves(saves, false), "a store without a budget")
		assert.Equal(t, flushCost+flushedSaveCost, c.paceSaves(saves, true))
		for range 1000 {
			assert.LessOrEqual(t, c.paceSaves(saves, true), longestFlushWait)
		}
		time.Sleep(longestFlushWait)
		c.opts.Store = budgeted{}
		assert.Equal(t, 2*time.Second, c.paceSaves(saves, false))
		assert.Equal(t, 4*time.Second, c.paceSaves(saves, false))
		assert.Zero(t, c.paceSaves(nil, true), "nothing was stored")
		time.Sleep(time.Minute)
		assert.Equal(t, 2*time.Second, c.paceSaves(saves, false))
	})
}

func TestHeldHeartbeat_AFlushThatASlowStoreHasNotTakenIsSoonSentAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, hb := inMemory(t, Options{}), model.Heartbeat{InstanceID: "a", Incarnation: "1"}
		first, err := hold(t.Context(), c, hb, "")
		require.NoError(t, err)
		go func() {
			assert.NoError(t, c.changeIn(t.Context(), "other", func(*state.Draft) error {
				time.Sleep(time.Second)
				return nil
			}))
		}()
		synctest.Wait()
		began := time.Now()
		hb.Saves, hb.Flush = make([]model.Save, 1), true
		reply, err := hold(t.Context(), c, hb, first.ETag)
		require.NoError(t, err)
		assert.Empty(t, reply.Receipts)
		assert.Equal(t, savePatience+flushRetry, time.Since(began))
	})
}
