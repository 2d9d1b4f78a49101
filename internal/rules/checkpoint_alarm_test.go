package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (c *crew) withAlarm(kind model.EventType) int {
	return c.draft.CheckpointAlarms.RaisedIn(model.DefaultGroup, kind).Len
}

func TestUnsaved_IsRaisedAfterAlertAfterAndEndsWithItsCause(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*crew){
		"a stored save": func(c *crew) { assert.Empty(t, c.save("a", c.record("s").Token, 2, "2")) },
		"--set":         func(c *crew) { c.setCheckpoint("2") },
		"a pause":       func(c *crew) { c.pause("s", time.Time{}) },
	} {
		c := serving2(t, nil)
		c.rules.Quotas = model.Quotas{{Group: model.DefaultGroup, Resource: model.ResourceCheckpoints}: 0}
		require.Contains(t, c.save("a", c.record("s").Token, 1, "1"), "max_checkpoints")
		c.wait(model.DefaultWorkload("").AlertAfter - 1)
		assert.Zero(t, c.withAlarm(model.EventSubscriptionUnsaved), name)
		c.wait(1)
		assert.Equal(t, 1, c.withAlarm(model.EventSubscriptionUnsaved), name)
		c.rules.Quotas = nil
		end(c)
		assert.Zero(t, c.draft.CheckpointAlarms.Len(), name)
	}
}

func TestRewound_IsRaisedOnlyForAnotherValueAndEndsAfterAnHour(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	token := c.record("s").Token
	require.Empty(t, c.save("a", token, 1, "1"))
	require.NoError(t, c.entry(func(d *state.Draft) error {
		d.PutFleet(model.DefaultGroup, &state.Fleet{Group: model.DefaultGroup, VoidTokens: token})
		return nil
	}))
	c.save("a", token, 0, "1")
	assert.Zero(t, c.withAlarm(model.EventSubscriptionRewound))
	c.save("a", token, 0, "9")
	c.wait(time.Hour - 1)
	assert.Equal(t, 1, c.withAlarm(model.EventSubscriptionRewound))
	c.wait(1)
	assert.Zero(t, c.draft.CheckpointAlarms.Len())
	assert.Equal(t, "9", c.draft.FormerValues.Oldest(model.DefaultGroup).Value)
}
