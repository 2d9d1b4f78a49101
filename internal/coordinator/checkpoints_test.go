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

func TestPaceSaves_WorkersShareHalfOfAStoresBudget(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &Coordinator{opts: Options{Now: time.Now}}
		saves := make([]model.Save, 1)
		assert.Zero(t, c.paceSaves(saves), "a store without a budget")
		c.opts.Store = budgeted{}
		assert.Equal(t, 2*time.Second, c.paceSaves(saves))
		assert.Equal(t, 4*time.Second, c.paceSaves(saves))
		assert.Zero(t, c.paceSaves(nil), "nothing was stored")
		time.Sleep(time.Minute)
		assert.Equal(t, 2*time.Second, c.paceSaves(saves))
	})
}
