package ports

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Metrics counts the service's activity. Implementations must be safe for concurrent use and must not block, because
// every heartbeat calls them.
type Metrics interface {
	Heartbeat(outcome model.Outcome, entrance model.Transport)
	Shutdown(outcome model.Outcome)
	ClaimGranted()
	// Acquire counts requests to acquire an election, by result: won, renewed, lost, refused.
	Acquire(result string)
	// Event counts events by type.
	Event(t model.EventType)
	// Commit records the duration of one write to the store.
	Commit(d time.Duration, err error)
	// Dropped counts the items that a limit or a fault made the service discard, by reason.
	Dropped(reason string, n int)
	// Silenced counts the webhook deliveries that a silence suppressed.
	Silenced(deliveries int)
	// Paused counts a pause of this process.
	Paused()
}

// DroppedPeerLimit is the reason for a heartbeat that the limit of peers rejected.
const DroppedPeerLimit = "peer_limit"

// NoMetrics counts nothing.
type NoMetrics struct{}

// Heartbeat implements Metrics.
func (NoMetrics) Heartbeat(model.Outcome, model.Transport) {}

// Shutdown implements Metrics.
func (NoMetrics) Shutdown(model.Outcome) {}

// ClaimGranted implements Metrics.
func (NoMetrics) ClaimGranted() {}

// Acquire implements Metrics.
func (NoMetrics) Acquire(string) {}

// Event implements Metrics.
func (NoMetrics) Event(model.EventType) {}

// Commit implements Metrics.
func (NoMetrics) Commit(time.Duration, error) {}

// Dropped implements Metrics.
func (NoMetrics) Dropped(string, int) {}

// Silenced implements Metrics.
func (NoMetrics) Silenced(int) {}

// Paused implements Metrics.
func (NoMetrics) Paused() {}
