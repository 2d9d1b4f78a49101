package state

import (
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Setback counts the rounds of rebalancing that have failed on a worker. Moves that fail together count once. The
// higher the count, the longer balancing avoids the worker.
type Setback struct {
	// Count is from 1 to MaxSetbacks.
	Count int `json:"count"`
	// At is when the most recent move failed.
	At time.Time `json:"at"`
}

// MaxSetbacks is the count at which the delay before the next move to the worker stops growing.
const MaxSetbacks = 5

func (p *Peer) lostSetbackKeys(keys *table.Keys) {
	if p.Setback != nil && p.Status == model.StatusStale {
		keys.Add(p.Group, strconv.Itoa(p.Setback.Count), timeKey(p.Setback.At))
	}
}

// SetbacksOfStale considers the setbacks that a group's stale workers have had since the given time. It returns the
// time of the earliest one for each value of Count, or zero.
func (t *Peers) SetbacksOfStale(group string, since time.Time) (earliest [MaxSetbacks + 1]time.Time) {
	if t.IndexLen(t.byLostSetback) == 0 {
		return earliest
	}
	for count := range earliest {
		if key, found := t.Span(t.byLostSetback, group, strconv.Itoa(count)).First(timeKey(since)); found {
			earliest[count] = timeOfKey(key)
		}
	}
	return earliest
}
