package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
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
