package notify

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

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
		UpdateStoreAlarm(d, step.fill)
		assert.Equal(t, step.raised, d.StoreAlarms.Filling() != nil, "step %d", i)
	}
}

func TestNoteBusTrouble_RaisesAfter30SecondsThatBriefReturnsDoNotRestart(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		down func(second int) bool
		want []string
	}{
		"a blip":    {func(s int) bool { return s < 29 }, nil},
		"an outage": {func(s int) bool { return s < 60 }, []string{"30 bus.unavailable", "75 bus.unavailable_ended"}},
		"flapping":  {func(s int) bool { return s%20 < 18 }, []string{"30 bus.unavailable"}},
	} {
		d := &state.Draft{State: state.New()}
		var got []string
		for second := range 120 {
			d.Open(time.Unix(int64(1000+second), 0))
			UpdateBusAlarm(d, map[bool]error{true: assert.AnError}[c.down(second)])
			for _, e := range d.Emitted() {
				got = append(got, fmt.Sprint(second, " ", e.Type))
			}
		}
		assert.Equal(t, c.want, got, name)
	}
}
