package state

import (
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Setback counts the rounds of balancing that have ended badly on a worker.
type Setback struct {
	// Count is from 1 to MaxSetbacks.
	Count int `json:"count"`
	// At is when the newest ended.
	At time.Time `json:"at"`
}

// MaxSetbacks is the count at which a worker's wait is longest.
const MaxSetbacks = 5

func (p *Peer) lostSetbackKeys(keys *table.Keys) {
	if p.Setback != nil && p.Status == model.StatusStale {
		keys.Add(p.Group, strconv.Itoa(p.Setback.Count), timeKey(p.Setback.At))
	}
}

// LostSetbacks looks at the setbacks of a group's stale workers since a time. For each count, it returns the earliest
// time of one, or zero.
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
