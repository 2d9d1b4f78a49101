package telemetry

import (
	"go.opentelemetry.io/otel/attribute"

	"github.com/coordsvc/coordsvc/internal/state"
)

// showTally records each group's number of subscriptions by condition, with the API's names as labels.
func showTally(s *State, show observeFunc) {
	names := map[state.Row]string{
		state.RowRunning: "running", state.RowHandingOver: "handing_over", state.RowWithoutWorker: "without_worker",
		state.RowUnserved: "unserved", state.RowStalled: "stalled", state.RowCrashLoop: "crash_looping",
		state.RowPaused: "paused", state.RowIdle: "idle",
	}
	for i := range s.Groups {
		g := &s.Groups[i]
		for row, name := range names {
			show(int64(g.Health.Tally[row]), attribute.String("group", g.Group), attribute.String("condition", name))
		}
	}
}

// showGroupAlarms records how many subscriptions or workers each of a group's open alarms counts.
func showGroupAlarms(s *State, show observeFunc) {
	for i := range s.Groups {
		g := &s.Groups[i]
		for _, t := range g.Health.Problems {
			show(int64(t.Count), attribute.String("group", g.Group), attribute.String("type", string(t.Event)))
		}
	}
}
