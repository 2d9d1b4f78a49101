package rules

import (
	"strconv"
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
	assert.Equal(t, "7", c.draft.FormerValues.Oldest(model.DefaultGroup).Value)
	c.wait(time.Second)
	assert.Zero(t, c.draft.FormerValues.Len())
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
	assert.Zero(t, c.draft.FormerValues.Len())
}

func (c *crew) earlierValues() (values []string) {
	for _, f := range c.draft.EarlierFormerValues.All() {
		values = append(values, f.Value)
	}
	return values
}

func TestKeepEarlier_TheFirstLossOfASeriesOutlastsItsRepeatsButNot30Days(t *testing.T) {
	t.Parallel()
	for _, every := range []time.Duration{0, time.Minute, 24 * time.Hour} {
		c := newCrew(t)
		for right := 4994; right <= 5000; right++ {
			c.setCheckpoint(strconv.Itoa(right))
			c.at(c.now.Add(48 * time.Hour))
		}
		for wrong := range 12 {
			c.setCheckpoint(strconv.Itoa(wrong))
			c.at(c.now.Add(every))
		}
		assert.Contains(t, c.earlierValues(), "5000", every)
		assert.Len(t, c.earlierValues(), 5, every)
		c.at(c.now.Add(model.FormerKeptFor))
		c.wait(time.Second)
		assert.Empty(t, c.earlierValues(), every)
	}
}

func TestKeepIfRestored_AnOlderValueFromAWrongStoreRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.save("a", c.record("s").Token, 1, "1031")
	const foreignToken = 1 << 50
	c.save("a", foreignToken, 0, "27")
	c.save("a", foreignToken, 0, "28")
	assert.Zero(t, c.withAlarm(model.EventSubscriptionRewound))
	assert.Equal(t, []string{"28"}, c.earlierValues())
	c.save("a", foreignToken+1, 0, "1040")
	assert.Equal(t, 1, c.withAlarm(model.EventSubscriptionRewound))
}
