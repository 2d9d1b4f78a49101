package query

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// lastHeardFunc returns a function that gives the arrival time of a peer's newest heartbeat. It ignores a heartbeat
// from the last second, which may come from a restarted process that is not stored yet.
func (rd *Reader) lastHeardFunc(now time.Time) func(*state.Peer) time.Time {
	return func(p *state.Peer) time.Time {
		last := rd.monitor.Presence.LastSeen(p.Name())
		if now.Sub(last) < time.Second {
			if seen := rd.monitor.Presence.Info(p.Name()); len(seen.Intervals) > 0 {
				last = seen.LastSeen.Add(-seen.Intervals[len(seen.Intervals)-1])
			}
		}
		return model.Later(last, p.LastSeen)
	}
}
