package health

import (
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// hasLostItsWorkers reports whether a group's last workers have crashed, and dismiss_after has dismissed their orphans.
func hasLostItsWorkers(s *state.State, group string) bool { return s.Peers.LastOfGroup(group).Len > 0 }

// addLostWorkers words the orphans' alarm for such a group. Its list of orphans is empty, so the words name workers.
func (t *Trouble) addLostWorkers(s *state.State, group string) {
	lost := s.Peers.LastOfGroup(group)
	switch {
	case lost.Len == 1:
		t.What = "its last worker has crashed"
		t.Cause = "no worker has taken the place of " + lost.First(1)[0].ID +
			"; start one, or forget it on the dashboard"
	case lost.Len > 1:
		t.What = "its last " + spelling.Grouped(lost.Len) + " workers have crashed"
		t.Cause = "no worker has taken their place; start one, or forget them on the dashboard"
	}
}
