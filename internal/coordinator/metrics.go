package coordinator

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Metrics counts what happens. Implementations are safe for concurrent use and return at once:
// Heartbeat stands in the hot path.
type Metrics interface {
	Heartbeat(outcome model.Outcome, entrance model.Entrance)
	Shutdown(outcome model.Outcome)
	ClaimGranted()
	// Acquire counts requests to acquire an election, by result: won, renewed, lost, refused.
	Acquire(result string)
	// Event counts events by type.
	Event(t model.EventType)
	// Commit measures one answer of the store.
	Commit(d time.Duration, err error)
	// Dropped counts what was given up at a limit or a fault, by reason.
	Dropped(reason string, n int)
	// Silenced counts deliveries that a silence kept from being made.
	Silenced(deliveries int)
	// Paused counts a pause of this process.
	Paused()
}

// DroppedPeerLimit is why a heartbeat of a new peer is given up.
const DroppedPeerLimit = "peer_limit"

type noMetrics struct{}

func (noMetrics) Heartbeat(model.Outcome, model.Entrance) {}
func (noMetrics) Shutdown(model.Outcome)                  {}
func (noMetrics) ClaimGranted()                           {}
func (noMetrics) Acquire(string)                          {}
func (noMetrics) Event(model.EventType)                   {}
func (noMetrics) Commit(time.Duration, error)             {}
func (noMetrics) Dropped(string, int)                     {}
func (noMetrics) Paused()                                 {}
func (noMetrics) Silenced(int)                            {}
