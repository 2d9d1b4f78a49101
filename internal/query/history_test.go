package query

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/rules/health"
)

func TestLastHour_HasTheWorstOfEachMinuteAndForgetsOlderOnes(t *testing.T) {
	t.Parallel()
	var minute int64
	rd := New(Options{Now: func() time.Time { return time.Unix(60*minute, 0) }})
	sample := func(level health.Level, behind float32) {
		rd.history.add(minute, map[string]Minute{"g": {level, behind}})
	}
	for ; minute < 100; minute++ {
		sample(health.Fine, 0)
	}
	minute++
	sample(health.Down, 1)
	sample(health.Fine, 9)

	hour := rd.LastHour("g")
	assert.Equal(t, Minute{health.Fine, 0}, hour[0])
	assert.Equal(t, []Minute{{health.Fine, 0}, {health.Unknown, 0}, {health.Down, 9}}, hour[57:])
	assert.LessOrEqual(t, len(rd.history.byGroup["g"]), 3, "equal minutes are kept once")

	minute += 60
	rd.history.add(minute, nil)
	assert.Empty(t, rd.history.byGroup)
}
