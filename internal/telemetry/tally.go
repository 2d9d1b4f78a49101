package telemetry

import (
	"go.opentelemetry.io/otel/attribute"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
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

// alarmed returns a function that counts a group's subscriptions or workers with one kind of open alarm.
func alarmed(kind model.EventType) func(*query.GroupSummary) int {
	return func(g *query.GroupSummary) (n int) {
		for i := range g.Health.Problems {
			if t := &g.Health.Problems[i]; t.Event == kind {
				n += t.Count
			}
		}
		return n
	}
}

// showAlarms records each kind of alarm that a group can have, also while it is not open.
func showAlarms(s *State, show observeFunc) {
	for _, kind := range model.EventTypes() {
		if alarm := kind.Spec().Alarm; alarm == nil || alarm.Noun == "" {
			continue
		}
		count := alarmed(kind)
		for i := range s.Groups {
			g := &s.Groups[i]
			show(int64(count(g)), attribute.String("group", g.Group), attribute.String("alarm", string(kind)))
		}
	}
}
