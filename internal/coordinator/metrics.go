package coordinator

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Metrics is told what happens. Implementations are safe for concurrent use and return at once:
// Heartbeat stands in the hot path.
type Metrics interface {
	Heartbeat(outcome model.Outcome, entrance model.Entrance)
	Shutdown(outcome model.Outcome)
	// Claim counts claim requests by result: granted, repeated, refused.
	Claim(result string)
	// Acquire counts requests to acquire an election, by result: won, renewed, lost, refused.
	Acquire(result string)
	// Event counts events by type.
	Event(t model.EventType)
	// Commit measures one answer of the store.
	Commit(d time.Duration, err error)
	// Dropped counts what was given up at a limit or a fault, by reason.
	Dropped(reason string, n int)
	// Silenced counts deliveries that a silence kept from being made, Refused those for which an endpoint's
	// queue had no room.
	Silenced(deliveries int)
	Refused(deliveries int)
	// Paused measures an interruption of the service's own observation.
	Paused(gap time.Duration)
}

// DroppedPeerLimit is why a heartbeat of a new peer is given up.
const DroppedPeerLimit = "peer_limit"

// DropReasons are all reasons that Metrics.Dropped is told.
func DropReasons() []string { return []string{DroppedPeerLimit} }

// NoMetrics counts nothing.
func NoMetrics() Metrics { return noMetrics{} }

type noMetrics struct{}

func (noMetrics) Heartbeat(model.Outcome, model.Entrance) {}
func (noMetrics) Shutdown(model.Outcome)                  {}
func (noMetrics) Claim(string)                            {}
func (noMetrics) Acquire(string)                          {}
func (noMetrics) Event(model.EventType)                   {}
func (noMetrics) Commit(time.Duration, error)             {}
func (noMetrics) Dropped(string, int)                     {}
func (noMetrics) Paused(time.Duration)                    {}
func (noMetrics) Silenced(int)                            {}
func (noMetrics) Refused(int)                             {}
