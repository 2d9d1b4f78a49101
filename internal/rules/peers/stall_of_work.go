package peers

import (
	"github.com/coordsvc/coordsvc/internal/state"
)

// Work that is failing or too far behind has a stall that belongs to its subscription, so no change of worker ends it.
// The monitor, which has the counts and the lags, begins and ends it.

// MarkWorkStalled begins such a stall, and reports whether it has. A subscription has at most one, and gets none while
// it is paused, has no worker, or is stalled on one.
func MarkWorkStalled(d *state.Draft, s *state.Stall) bool {
	if row := d.Row(s.Group, s.Subscription); row != state.RowRunning && row != state.RowHandingOver {
		return false
	}
	beginStall(d, s)
	return true
}

// EndNeedlessWorkStalls ends those whose subscription is gone, or whose workload no longer has max_behind.
func EndNeedlessWorkStalls(d *state.Draft) {
	for _, s := range d.Stalls.OfWorkIn("") {
		isAllowed := s.Reason == state.StallBehind && d.Workloads.Of(s.Group).MaxBehind == 0
		if (isAllowed || d.Row(s.Group, s.Subscription) == state.NoRow) && !d.Full() {
			EndStall(d, s)
		}
	}
}
