package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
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

// The record has the form in which version e4b7771 stored it.
func drainingUntil(deadline time.Time) map[string][]byte {
	now, end := start.Format(time.RFC3339), deadline.Format(time.RFC3339)
	return map[string][]byte{"peer/default/w": []byte(`{"group":"default","id":"w","first_seen":"` + now +
		`","status":"draining","since":"` + now + `","heard":"` + now + `","reported":["s"],"serves":["s"],"drains":1,` +
		`"drain":{"intent":"graceful","initiated_at":"` + now + `","expected_completion_at":"` + end + `","deadline":"` +
		end + `","received_at":"` + now + `","in_flight_count":0},"episodes":1,"episode":{"number":1,` +
		`"cause":"draining","opened_at":"` + now + `","intent":"graceful","deadline":"` + end + `","heard":"` + now +
		`","orphans":[{"id":"orp_1_1","subscription":"s","opened_at":"` + now + `","state":"open"}]}}`)}
}

func TestShortenEndlessDrains_RepairsOnlyImpossibleDeadlines(t *testing.T) {
	t.Parallel()
	day, year := start.Add(24*time.Hour), start.Add(model.MaxDrainSetting)
	for stored, want := range map[time.Time]time.Time{year: year, newYear(2099): day, newYear(2600): day} {
		w := newWorld(t, start, timeout)
		require.NoError(t, w.draft.Load(drainingUntil(stored)))
		w.draft.EnqueueAll()
		w.tick()
		p := w.draft.Peers.Get(state.Name(model.DefaultGroup, "w"))
		assert.Equal(t, []time.Time{want, want, stored}, []time.Time{
			p.Drain.Deadline, p.Episode.Deadline, p.Drain.ExpectedCompletionAt,
		})
		assert.Empty(t, w.says())
	}
}
