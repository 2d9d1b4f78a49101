package notify

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestNoteFill_RaisesAt70AndEndsBelow65(t *testing.T) {
	t.Parallel()
	d := &state.Draft{State: state.New()}
	d.Open(time.Now())
	at := func(percent int64) model.Fill { return model.Fill{Used: percent, Limit: 100} }
	for i, step := range []struct {
		fill   model.Fill
		raised bool
	}{
		{at(69), false},
		{at(70), true},
		{at(65), true},
		{model.Fill{Unknown: true}, true},
		{at(64), false},
		{at(99), true},
		{model.Fill{}, false},
	} {
		NoteFill(d, step.fill)
		assert.Equal(t, step.raised, d.StoreAlarms.Filling() != nil, "step %d", i)
	}
}

func TestAlarms_AStoredTopicShowsVersionC0572bfOnlyThoseThatItKnows(t *testing.T) {
	t.Parallel()
	const released = 7
	for i, a := range Alarms() {
		topic := state.Topic{Alarm: a.Raised, Group: "g"}
		text, err := json.Marshal(topic)
		require.NoError(t, err)
		var now state.Topic
		var then struct{ Alarm, Group string }
		require.NoError(t, errors.Join(json.Unmarshal(text, &now), json.Unmarshal(text, &then)))
		assert.Equal(t, topic, now)
		assert.Equal(t, i < released, then.Alarm+then.Group != "", a.Raised)
	}
}
