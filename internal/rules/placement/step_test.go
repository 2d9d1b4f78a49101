package placement

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestStallLimit(t *testing.T) {
	t.Parallel()
	periodic := func(every, took, timeout time.Duration) *state.Step {
		return &state.Step{Schedule: model.Schedule{Every: every}, Took: took, Timeout: timeout}
	}
	for name, c := range map[string]struct {
		step             *state.Step
		stuckAfter, want time.Duration
	}{
		"a loop":        {nil, time.Minute, 0},
		"no period":     {periodic(0, time.Second, 0), time.Minute, 0},
		"a poller":      {periodic(time.Second, time.Second, 0), time.Minute, time.Minute},
		"a long period": {periodic(time.Hour, time.Second, 0), time.Minute, time.Hour},
		"a long job":    {periodic(time.Hour, time.Hour, 0), time.Minute, 2 * time.Hour},
		"a timeout":     {periodic(time.Hour, 0, time.Minute), time.Minute, 2 * time.Minute},
		"off":           {periodic(time.Hour, 0, time.Minute), 0, 0},
	} {
		config := model.DefaultConfig()
		config.Default.StuckAfter = c.stuckAfter
		assert.Equal(t, c.want, Rules{&config}.StallLimit(new(state.New()), "g", c.step), name)
	}
}

func TestReshapes(t *testing.T) {
	t.Parallel()
	for values, want := range map[[2]string]bool{
		{`7`, `8.5`}: false,
		{``, `7`}:    false,
		{`{"a":null,"b":[1]}`, `{"b":[2,3],"a":"x"}`}: false,
		{`7`, `"7"`}:                 true,
		{`7`, `{"page":7}`}:          true,
		{`{"a":1}`, `{"b":1}`}:       true,
		{`{"a":[1]}`, `{"a":[[1]]}`}: true,
	} {
		assert.Equal(t, want, changesStructure(values[0], values[1]), values)
	}
}
