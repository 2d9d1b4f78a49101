package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (c *crew) save(id string, token uint64, sequence int64, json string) (refused string) {
	s := model.Save{SaveID: model.SaveID{Subscription: "s", Token: int64(token), Sequence: sequence}, JSON: &json}
	require.NoError(c.t, c.entry(func(d *state.Draft) error {
		who := model.PeerKey{Group: model.DefaultGroup, InstanceID: id}
		refused = c.rules.Placement().SaveCheckpoints(d, model.Saver{PeerKey: who}, []model.Save{s})[0].Refused
		return nil
	}))
	return refused
}

func (c *crew) setCheckpoint(value string) {
	require.NoError(c.t, c.entry(func(d *state.Draft) error {
		key := model.SubscriptionKey{Group: model.DefaultGroup, Subscription: "s"}
		return c.rules.Placement().SetCheckpoint(d, key, value)
	}))
}

func (c *crew) checkpoint() string {
	if stored := c.draft.Checkpoints.Get(state.Name(model.DefaultGroup, "s")); stored != nil {
		return stored.Value
	}
	return "no record"
}

func TestSetCheckpoint_RestartsTheHandlerAndRefusesItsLastSave(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	old := c.record("s").Token
	c.setCheckpoint("5")
	assert.Empty(t, c.list("a"))
	assert.Contains(t, c.save("a", old, 9, "1"), "operator")
	c.obey("a")
	assert.Equal(t, []string{"s"}, c.list("a"))
	assert.Equal(t, "5", c.checkpoint())
	assert.Empty(t, c.save("a", c.record("s").Token, 1, "6"))
}

func TestSetCheckpoint_EndsTheWaitAfterFailures(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s")
	c.wait(gatherFor)
	c.obey("a")
	c.fail("a", "s")
	require.False(t, c.record("s").Owned())
	c.setCheckpoint("5")
	assert.Equal(t, []string{"s"}, c.list("a"))
}

func TestSetCheckpoint_EndsNoAlarm(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s")
	c.wait(gatherFor)
	for !c.record("s").IsUnserved() {
		c.obey("a")
		if len(c.list("a")) > 0 {
			c.fail("a", "s")
		}
		c.wait(time.Second)
	}
	c.setCheckpoint("5")
	c.obey("a")
	require.Equal(t, []string{"s"}, c.list("a"))
	assert.True(t, c.record("s").IsUnserved())
}

func TestSetCheckpoint_RefusesAProjectionOfEventsource(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s")
	c.send("a", func(hb *model.Heartbeat) { hb.Labels = map[string]string{"checkpoints": "eventsource"} })
	for sub, isRefused := range map[string]bool{"s": true, "other": false} {
		err := c.entry(func(d *state.Draft) error {
			key := model.SubscriptionKey{Group: model.DefaultGroup, Subscription: sub}
			return c.rules.Placement().SetCheckpoint(d, key, "5")
		})
		assert.Equal(t, isRefused, err != nil, sub)
	}
}

func TestCheckpoint_OutlastsAllButItsMember(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	edit := func(e model.MemberEdit) {
		require.NoError(t, c.entry(func(d *state.Draft) error {
			_, err := c.rules.Placement().EditMembers(d, model.DefaultGroup, e, &model.MemberCounts{})
			return err
		}))
	}
	edit(model.MemberEdit{Put: []model.Member{{Subscription: "s"}}})
	c.join("a", "s{..}")
	c.wait(gatherFor)
	c.obey("a")
	require.Empty(t, c.save("a", c.record("s").Token, 1, "1"))
	edit(model.MemberEdit{Put: []model.Member{{Subscription: "s", Config: "2"}}})
	c.pause("s", time.Time{})
	c.finish("a")
	c.wait(time.Hour)
	assert.Equal(t, "1", c.checkpoint())

	c.edit(model.RemedyResume, "s")
	c.join("b", "s{..}")
	c.wait(gatherFor)
	c.obey("b")
	c.edit(model.RemedyRestart, "s") // it is stopping already
	edit(model.MemberEdit{Remove: []string{"s"}})
	assert.Contains(t, c.save("b", c.record("s").Token, 1, "3"), "removed")
	edit(model.MemberEdit{Put: []model.Member{{Subscription: "s"}}})
	assert.Contains(t, c.save("b", c.record("s").Token, 2, "4"), "removed", "the former member's handler still stops")
	assert.Equal(t, "no record", c.checkpoint())
	c.obey("b")
	assert.Empty(t, c.save("b", c.record("s").Token, 1, "5"))
}
