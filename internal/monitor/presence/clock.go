package presence

import "time"

// clockEstimator estimates the offset of a peer's clock. Each sample is a heartbeat's arrival minus its timestamp, so
// it includes the transit time. The smallest of the last 16 samples is the best estimate.
type clockEstimator struct {
	offsets [keptOffsets]time.Duration
	n       uint64
	// step is set while the timestamps suggest that the peer's clock was set back.
	step *clockStep
}

// clockStep collects the heartbeats which suggest that a peer's clock was set back: the first, the latest, and how many
// there were.
type clockStep struct {
	first, last stampedBeat
	beats       int
}

type stampedBeat struct{ arrival, stamp time.Time }

// keptOffsets is the number of recent samples from which the offset is estimated.
const keptOffsets = 16

// maxOffset caps a sample, so that an absurd timestamp cannot overflow a Duration later.
const maxOffset = 100 * 365 * 24 * time.Hour

func (k *clockEstimator) sample(offset time.Duration) {
	offset = min(max(offset, -maxOffset), maxOffset)
	k.offsets[k.n%keptOffsets] = offset
	k.n++
	k.step = nil
}

// smallest returns the smallest recent offset. It returns false if no heartbeat had a timestamp.
func (k *clockEstimator) smallest() (time.Duration, bool) {
	if k.n == 0 {
		return 0, false
	}
	least := k.offsets[0]
	for _, o := range k.offsets[1:min(k.n, keptOffsets)] {
		least = min(least, o)
	}
	return least, true
}

// confirmStep decides whether heartbeats with old timestamps mean that the peer's clock was set back. It takes three
// such heartbeats with a constant offset, spread over at least half a timeout. Once it has them, it adopts the new
// offset and returns true.
func (k *clockEstimator) confirmStep(b stampedBeat, timeout time.Duration) bool {
	if k.step == nil || !spacedAlike(k.step.last, b) {
		k.step = &clockStep{first: b}
	}
	k.step.last = b
	k.step.beats++
	if k.step.beats < 3 || b.arrival.Sub(k.step.first.arrival) < timeout/2 {
		return false
	}
	k.reset(b.arrival.Sub(b.stamp))
	return true
}

func (k *clockEstimator) reset(offset time.Duration) {
	*k = clockEstimator{}
	k.sample(offset)
}

// spacedAlike reports whether two heartbeats arrived as far apart as their timestamps are, within 20%. Heartbeats from
// a queue's backlog arrive faster.
func spacedAlike(a, b stampedBeat) bool {
	arrived := b.arrival.Sub(a.arrival)
	stamped := b.stamp.Sub(a.stamp)
	diff := arrived - stamped
	if diff < 0 {
		diff = -diff
	}
	return diff <= arrived/5
}

// isLate reports whether a heartbeat was in transit for longer than the timeout. If the peer's clock was set back, its
// heartbeats only seem late. After a few of them, isLate recognises that and returns false.
func (k *clockEstimator) isLate(now, stamp time.Time, timeout time.Duration) bool {
	least, known := k.smallest()
	if stamp.IsZero() || !known || now.Sub(stamp)-least <= timeout {
		return false
	}
	return !k.confirmStep(stampedBeat{now, stamp}, timeout)
}
