package sim

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (f *fleet) countOf(name string) int {
	c := cmp.Or(f.leaderView().Checkpoints.Get(state.Name("g", name)), &state.Checkpoint{})
	n, _ := strconv.Atoi(c.Value)
	return n
}

func (f *fleet) undo(cause model.FormerCause) {
	f.operate(func(ctx context.Context, r *replica) error {
		_, err := r.UndoCheckpoints(ctx, "g", model.FormerFilter{Pattern: "s{..}", Cause: cause})
		return err
	})
}

func TestScenarioWorkersThatWereAllCutOffGoOnFromTheirOwnValues(t *testing.T) {
	var newest sync.Map
	j := job{then: func(share *client.Share, last int) error {
		if before, known := newest.Swap(share.Subscription, last); known {
			assert.LessOrEqual(t, last, before.(int)+1, "it has skipped work")
			assert.Greater(t, last, before.(int)-5, "it repeats the outage")
		}
		return nil
	}}
	withSteps(t, 6, asItIs, j.every(time.Second), func(f *fleet) {
		for _, id := range []string{"b", "c"} {
			f.pass(time.Second)
			f.spawn(id, "old")
		}
		f.pass(time.Minute)
		for _, w := range []weather{cutOff, calm} {
			for _, p := range f.living() {
				f.setWeather(p, w)
			}
			f.pass(40 * time.Second)
		}
		assert.Equal(t, 6, f.healthNow().Working)
	})
}

func TestScenarioAfterARestoreOnlyAnOperatorBringsTheWorkersValuesBack(t *testing.T) {
	withSteps(t, 3, asItIs, new(job).every(time.Second), func(f *fleet) {
		f.pass(10 * time.Second)
		old := f.backUp()
		old.byCommand = true
		f.pass(2 * time.Minute)
		f.restore(old)
		f.heal()
		f.pass(20 * time.Second)
		assert.Less(t, f.countOf("s1"), 40)
		f.undo(model.LostByRestore)
		f.pass(5 * time.Second)
		assert.InDelta(t, 135, f.countOf("s1"), 15)
	})
}

func TestScenarioTheValuesFromBeforeABadVersionOutlastItsUndo(t *testing.T) {
	skips := func(_ context.Context, _ *client.Share, last int) (int, error) { return last + 1000, nil }
	often := client.StepOptions{Every: time.Second}
	byVersion := func(o *client.Options) {
		if o.Labels[model.VersionLabel] == "new" {
			o.Handlers = map[string]client.Handler{"s{1..4}": client.Step(often, skips)}
		}
	}
	withSteps(t, 3, byVersion, new(job).every(time.Second), func(f *fleet) {
		f.pass(30 * time.Second)
		for i, version := range []string{"new", "new", "old", "new", "old"} {
			old := f.living()[0]
			f.spawn(fmt.Sprint("w", i), version)
			f.pass(time.Second)
			f.announce(old, false)
			f.pass(time.Minute)
			require.Greater(t, f.countOf("s2"), 1000)
			if version == "old" {
				f.undo(model.LostByRollout)
				f.pass(3 * time.Second)
				assert.InDelta(t, 35, f.countOf("s2"), 10)
				assert.Zero(t, f.countOf("s4"), "it began under the bad version")
			}
		}
	})
}
