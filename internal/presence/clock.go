package presence

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// clock is what a peer's stamps tell about its clock. offset is arrival minus stamp: clock difference
// plus transit; the smallest over the last sixteen beats is the best guess at the difference.
type clock struct {
	offsets [keptOffsets]time.Duration
	n       uint64
	// step is suspected; nil: all is well.
	step *step
}

// step is a clock that may have been set: the first and the newest heartbeat with the new offset, and how
// many there were.
type step struct {
	first, last stampedBeat
	beats       int
}

type stampedBeat struct{ arrival, stamp time.Time }

// keptOffsets is how many of them are looked at.
const keptOffsets = 16

// maxOffset keeps absurd stamps within what a Duration can be negated and added to.
const maxOffset = 100 * 365 * 24 * time.Hour

func (k *clock) sample(offset time.Duration) {
	offset = min(max(offset, -maxOffset), maxOffset)
	k.offsets[k.n%keptOffsets] = offset
	k.n++
	k.step = nil
}

// smallest is the least offset seen lately; false before the first stamped beat.
func (k *clock) smallest() (time.Duration, bool) {
	if k.n == 0 {
		return 0, false
	}
	least := k.offsets[0]
	for _, o := range k.offsets[1:min(k.n, keptOffsets)] {
		least = min(least, o)
	}
	return least, true
}

// suspect records a first-hand beat whose stamp does not fit the clock known so far, and reports whether it
// settles that the clock stepped: three such beats, spaced by their stamps as by their arrival
// within 20 %, over at least half a timeout.
func (k *clock) suspect(b stampedBeat, timeout time.Duration) bool {
	if k.step == nil || !spacedAlike(k.step.last, b) {
		k.step = &step{first: b}
	}
	k.step.last = b
	k.step.beats++
	if k.step.beats < 3 || b.arrival.Sub(k.step.first.arrival) < timeout/2 {
		return false
	}
	k.reset(b.arrival.Sub(b.stamp))
	return true
}

func (k *clock) reset(offset time.Duration) {
	*k = clock{}
	k.sample(offset)
}

// spacedAlike compares arrival spacing with stamp spacing within 20 %.
func spacedAlike(a, b stampedBeat) bool {
	arrived, stamped := b.arrival.Sub(a.arrival), b.stamp.Sub(a.stamp)
	diff := arrived - stamped
	if diff < 0 {
		diff = -diff
	}
	return diff <= arrived/5
}

// late reports whether a heartbeat was on its way for longer than a timeout. It may as well be a clock that was set
// back: three spaced alike settle it.
func (k *clock) late(now, stamp time.Time, timeout time.Duration) bool {
	least, known := k.smallest()
	if stamp.IsZero() || !known || now.Sub(stamp)-least <= timeout {
		return false
	}
	return !k.suspect(stampedBeat{now, stamp}, timeout)
}

// Clock says whether a peer was heard within the timeout, and how its clock stands.
func (p *Presence) Clock(name string, timeout time.Duration) (lives bool, c model.Clock) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil {
		return false, c
	}
	return s.expected != nil && p.awake-s.at <= timeout, s.clockOf()
}

func (s *sighting) clockOf() (c model.Clock) {
	c.Offset, c.Known = s.clock.smallest()
	c.Newest, c.LastSeen = s.beat.Timestamp, s.lastSeen
	return c
}
