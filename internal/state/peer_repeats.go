package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// repeatQueue has the times at which the orphans of peers may have to be announced again. It is not stored, because a
// new leader works the times out again.
type repeatQueue struct {
	// repeats has a key for each time and peer, and repeatTimes has that key's time.
	repeats     tree.Set
	repeatTimes map[string]time.Time
}

// RepeatOrphansAt schedules a repeat of a peer's orphan.detected.
func (d *Draft) RepeatOrphansAt(peer string, at time.Time) {
	if d.repeatTimes == nil {
		d.repeatTimes = map[string]time.Time{}
	}
	key := Name(timeKey(at), peer)
	d.repeats.Insert(key)
	d.repeatTimes[key] = at
}

// DueRepeats pops and yields the peers whose repeat is due, each with the time that was scheduled.
func (d *Draft) DueRepeats() iter.Seq2[string, time.Time] {
	return func(yield func(string, time.Time) bool) {
		for {
			key, found := d.repeats.Min()
			at := d.repeatTimes[key]
			if !found || at.After(d.Now) {
				return
			}
			d.repeats.Delete(key)
			delete(d.repeatTimes, key)
			if _, peer := SplitName(key); !yield(peer, at) {
				return
			}
		}
	}
}
