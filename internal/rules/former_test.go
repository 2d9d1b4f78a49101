package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// removedAt7 has removed the paused member s, whose checkpoint was 7.
func removedAt7(t *testing.T, keep time.Duration) *crew {
	t.Helper()
	c := newCrew(t)
	c.declare(func(w *model.Workload) { w.KeepRemoved = keep })
	c.put("s", "")
	c.setCheckpoint("7")
	c.pause("s", time.Time{})
	c.drop("s")
	return c
}

func TestFormer_AMemberReturnsToItsValueAndPauseOnlyWithinKeepRemoved(t *testing.T) {
	t.Parallel()
	for keep, want := range map[time.Duration]string{0: "no record", time.Minute: "no record", time.Hour: "7"} {
		c := removedAt7(t, keep)
		c.wait(time.Minute)
		c.put("s", "")
		assert.Equal(t, want, c.checkpoint(), keep)
		assert.Equal(t, want == "7", c.record("s").Pause != nil, keep)
	}
}

func TestFormer_OutlastsARemovalWithoutAValueButNot30Days(t *testing.T) {
	t.Parallel()
	c := removedAt7(t, 0)
	c.put("s", "")
	c.drop("s")
	c.at(c.now.Add(model.FormerKeptFor - time.Second))
	assert.Equal(t, "7", c.draft.Formers.Oldest(model.DefaultGroup).Value)
	c.wait(time.Second)
	assert.Zero(t, c.draft.Formers.Len())
}

func TestFormer_KeepRemovedDoesNotReturnAValueThatAnOperatorHasOverruled(t *testing.T) {
	t.Parallel()
	c := removedAt7(t, time.Hour)
	c.setCheckpoint("0")
	c.put("s", "")
	assert.Equal(t, "0", c.checkpoint())
	c.setCheckpoint("")
	c.drop("s")
	c.put("s", "")
	assert.Equal(t, "no record", c.checkpoint())
}

func TestFormer_MakesRoomInAFullAccount(t *testing.T) {
	t.Parallel()
	c := removedAt7(t, 0)
	c.rules.Quotas = model.Quotas{{Group: model.DefaultGroup, Resource: model.ResourceMemory}: state.SubscriptionBytes}
	assert.Equal(t, 1, c.put("t", "").Added)
	assert.Zero(t, c.draft.Formers.Len())
}
