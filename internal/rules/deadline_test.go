package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func newYear(year int) time.Time { return time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC) }

func TestShutdown_CapsTheDeadlineAtMaxDrain(t *testing.T) {
	t.Parallel()
	const most = time.Hour
	latest, lastSecond := start.Add(most), newYear(10000).Add(-time.Second)
	for name, c := range map[string]struct {
		n       model.Shutdown
		stamped time.Time
		want    time.Time
	}{
		"1 ns below":      {n: model.Shutdown{ExpectedCompletionAt: latest.Add(-1)}, want: latest.Add(-1)},
		"at the limit":    {n: model.Shutdown{ExpectedCompletionAt: latest}, want: latest},
		"1 ns above":      {n: model.Shutdown{ExpectedCompletionAt: latest.Add(1)}, want: latest},
		"beyond UnixNano": {n: model.Shutdown{ExpectedCompletionAt: newYear(2600)}, want: latest},
		"a far start too": {
			n: model.Shutdown{InitiatedAt: newYear(2600), ExpectedCompletionAt: newYear(2600).Add(1)}, want: latest,
		},
		"a clock far back": {n: model.Shutdown{ExpectedCompletionAt: start}, stamped: newYear(1970), want: latest},
		"an end in the year 10000": {
			n:    model.Shutdown{InitiatedAt: lastSecond, DrainTimeout: time.Minute, HasDrainTimeout: true},
			want: start.Add(time.Minute),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, start, timeout)
			w.rules.MaxDrain = most
			w.beat(&model.Heartbeat{Group: model.DefaultGroup, InstanceID: "a", Timestamp: c.stamped})
			c.n.Group, c.n.InstanceID, c.n.Intent = model.DefaultGroup, "a", model.IntentGraceful
			w.announce(&c.n)
			assert.Equal(t, c.want, w.peer("a").Drain.Deadline)
		})
	}
}
