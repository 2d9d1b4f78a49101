package presence

import (
	"math"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/timers"
)

// peerState is the in-memory record of one peer's heartbeats.
type peerState struct {
	timer timers.Timer
	// lastSeen is when the last heartbeat arrived, even if that heartbeat was out of order.
	lastSeen time.Time
	// blockedBefore is the value of Presence.blocked at the peer's last heartbeat or extension. Only the blocked time
	// since then extends its timeout.
	blockedBefore time.Duration
	// excused is the sum of the timeout's extensions since the last heartbeat.
	excused time.Duration

	beat    Beat
	overBus bool
	// connected becomes true when a held heartbeat (a long poll) arrives. It becomes false when the connection of a
	// held heartbeat breaks.
	connected bool
	// stamped is true if the sender gave the newest heartbeat a timestamp.
	stamped bool
	// restartedForPause is true if this timeout was restarted because the service's process had been frozen. The peer's
	// next heartbeat clears it.
	restartedForPause bool
	// continued is true if a long timeout has had its one restart since the peer's last heartbeat.
	continued bool
	// restartedFor is the beginning of the period of refusals for which the timeout was last restarted.
	restartedFor time.Time
	// afterOutage is the grace period that began when the bus first came back after the peer's last heartbeat.
	afterOutage grace
	clock       clockEstimator
	work        workHistory
	intervals   intervals
	answers     confirmations
}

// Beat has the fields of a heartbeat that change too often to be stored.
type Beat struct {
	Timestamp     time.Time
	ReceivedAt    time.Time
	InFlightCount int64
	LoadFactor    float64
	Progress      int64
	// ProgressAt is when the peer last made progress. Beginning to work after being idle counts as progress.
	ProgressAt  time.Time
	HasProgress bool
	IsLeader    bool
}

// recordArrival records the arrival of a heartbeat, whatever its content is.
func (s *peerState) recordArrival(now time.Time, overBus bool) {
	// A new peer's heartbeats are recorded only after they were stored, so they may come out of order.
	if !now.Before(s.lastSeen) {
		if !s.lastSeen.IsZero() {
			s.intervals.add(now.Sub(s.lastSeen))
		}
		s.lastSeen = now
	}
	s.overBus = overBus
	s.restartedForPause = false
	s.continued = false
	s.excused = 0
	s.afterOutage = grace{}
}

// isNewest reports whether a heartbeat is newer than the peer's previous ones, by the sender's timestamps. If the
// sender's clock has been set back, an older timestamp counts as the newest too.
func (s *peerState) isNewest(now, stamp time.Time, timeout time.Duration) bool {
	if stamp.IsZero() || !s.stamped || !stamp.Before(s.beat.Timestamp) {
		return true
	}
	return s.beat.Timestamp.Sub(stamp) > timeout && s.clock.confirmStep(stampedBeat{now, stamp}, timeout)
}

// storeBeat records a heartbeat as the peer's most recent one. It reports whether the peer has made progress since the
// previous heartbeat.
func (s *peerState) storeBeat(now time.Time, hb *model.Heartbeat) (progressed bool) {
	progressed = !s.beat.HasProgress || s.beat.InFlightCount == 0 || s.beat.Progress != hb.Progress
	s.beat = Beat{
		Timestamp: hb.Timestamp, ReceivedAt: now, InFlightCount: hb.InFlightCount, IsLeader: hb.IsLeader,
		LoadFactor: hb.LoadFactor, Progress: hb.Progress, HasProgress: hb.HasProgress, ProgressAt: s.beat.ProgressAt,
	}
	if progressed {
		s.beat.ProgressAt = now
	}
	s.stamped = !hb.Timestamp.IsZero()
	if s.stamped {
		s.clock.sample(now.Sub(hb.Timestamp))
	} else {
		s.beat.Timestamp = now
	}
	s.work.record(now, hb)
	return progressed
}

func (s *peerState) senderClock() model.Clock {
	offset, known := s.clock.smallest()
	return model.Clock{Offset: offset, Known: known, Newest: s.beat.Timestamp, LastSeen: s.lastSeen}
}

// workHistory tracks when a peer was busy and idle. The rules use it to decide whether a terminated peer has restarted.
type workHistory struct {
	// everWorked is true if any heartbeat has listed a subscription or work in flight.
	everWorked bool
	// idleSince is when the peer became idle. An idle peer has subscriptions, but no work in flight.
	idleSince time.Time
	// busyAt is when the peer last reported work in flight or a pending subscription.
	busyAt time.Time
}

func (w *workHistory) record(now time.Time, hb *model.Heartbeat) {
	w.everWorked = w.everWorked || hb.InFlightCount > 0 || len(hb.Subscriptions) > 0
	switch {
	case hb.InFlightCount > 0, len(hb.Pending) > 0:
		w.busyAt = now
		w.idleSince = time.Time{}
	case len(hb.Subscriptions) == 0:
		w.idleSince = time.Time{}
	case w.idleSince.IsZero():
		w.idleSince = now
	}
}

const keptIntervals = 32

// intervals is a ring buffer of the times between heartbeats. Its unit is 10 ms, so that each takes two bytes.
type intervals struct {
	ring  [keptIntervals]uint16
	added uint64
}

func (i *intervals) add(d time.Duration) {
	i.ring[i.added%keptIntervals] = uint16(min(max(d.Milliseconds()/10, 0), math.MaxUint16))
	i.added++
}

// list returns the intervals, oldest first.
func (i *intervals) list() (all []time.Duration) {
	for n := i.added - min(i.added, keptIntervals); n < i.added; n++ {
		all = append(all, time.Duration(i.ring[n%keptIntervals])*10*time.Millisecond)
	}
	return all
}
