package health

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// hasLostItsWorkers reports whether a group's last workers have crashed, and dismiss_after has dismissed their orphans.
func hasLostItsWorkers(s *state.State, group string) bool { return s.Peers.LastOfGroup(group).Len > 0 }

// describeLostWorkers describes the alarm of a group whose last workers have crashed. Their orphans were dismissed, so
// the text counts workers instead.
func (t *Problem) describeLostWorkers(s *state.State, group string) {
	lost := s.Peers.LastOfGroup(group).Len
	if lost == 0 {
		return
	}
	first := s.Peers.LastOfGroup(group).First(1)[0]
	t.LostAs = first.Status
	ending := model.Crashed
	if first.TimedOut() {
		ending = model.Stale
	}
	t.What = "its last worker " + ending.Verb()
	if lost > 1 {
		t.What = "its last " + spelling.WithCommas(lost) + " workers " + ending.Verb()
	}
	t.Advice = "Start a worker. If the group is no longer needed, forget its workers on the dashboard."
}
