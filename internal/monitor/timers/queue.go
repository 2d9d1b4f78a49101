package timers

import (
	"cmp"
	"container/list"
	"iter"
	"time"
)

// Timer is one named timeout. It runs from Queue.Start until Queue.Stop, or until Queue.PopExpired returns its name.
type Timer struct {
	Name    string
	timeout time.Duration
	// extension replaces timeout after Queue.Extend, until the next start or restart.
	extension time.Duration
	// startedAt is the clock's reading at the latest start or restart.
	startedAt time.Duration
	// element is the timer's position in its queue. It is nil unless the timer runs.
	element *list.Element
}

// Running reports whether the timer was started, and has not been stopped or popped since.
func (t *Timer) Running() bool { return t.element != nil }

// Timeout returns the duration with which the timer was last started.
func (t *Timer) Timeout() time.Duration { return t.timeout }

func (t *Timer) length() time.Duration { return cmp.Or(t.extension, t.timeout) }

// Queue orders running timers by their expiry. It is not safe for concurrent use.
type Queue struct {
	clock clock
	// byTimeout has one list for each duration, with the oldest start first. So a restart only moves a timer to the
	// back.
	byTimeout map[time.Duration]*list.List
	// Suspended, if set, reports whether a timer must not expire now. The queue then restarts it instead.
	Suspended func(name string) bool
}

// NewQueue returns an empty queue. now must be the clock whose readings Tick receives.
func NewQueue(now func() time.Time) *Queue {
	return &Queue{clock: clock{now: now}, byTimeout: map[time.Duration]*list.List{}}
}

// Reset drops all timers, which must not be used again. The gap since the last tick does not count as a pause.
func (q *Queue) Reset() {
	clear(q.byTimeout)
	q.clock.lastTick = time.Time{}
}

// Tick advances the clock. Call it more often than MaxTickGap. It returns the length of the process's pause since the
// last call, or 0.
func (q *Queue) Tick(now time.Time) (pause time.Duration) { return q.clock.tick(now) }

// Start starts a timer. If the timer is already running, Start does nothing.
func (q *Queue) Start(t *Timer, timeout time.Duration) {
	if t.Running() {
		return
	}
	t.timeout = timeout
	t.extension = 0
	t.startedAt = q.clock.latest(q.clock.now())
	q.push(t)
}

// Extend runs an expired timer for some more time. A restart gives it its usual timeout again.
func (q *Queue) Extend(t *Timer, by time.Duration) {
	q.Stop(t)
	t.extension = by
	t.startedAt = q.clock.latest(q.clock.now())
	q.push(t)
}

func (q *Queue) push(t *Timer) {
	if q.byTimeout[t.length()] == nil {
		q.byTimeout[t.length()] = list.New()
	}
	t.element = q.byTimeout[t.length()].PushBack(t)
}

// Restart gives a timer its full timeout from now. A timer that is not running only remembers the time, for Resume.
func (q *Queue) Restart(t *Timer, now time.Time) {
	t.startedAt = q.clock.latest(now)
	switch {
	case !t.Running():
		t.extension = 0
	case t.extension == 0:
		q.byTimeout[t.timeout].MoveToBack(t.element)
	default:
		q.Stop(t)
		t.extension = 0
		q.push(t)
	}
}

// RestartIf restarts each running timer whose name matches.
func (q *Queue) RestartIf(matches func(name string) bool) {
	var matching []*Timer
	for _, running := range q.byTimeout {
		for e := running.Front(); e != nil; e = e.Next() {
			if t := timerAt(e); matches(t.Name) {
				matching = append(matching, t)
			}
		}
	}
	for _, t := range matching { // in a second loop, because a restart moves a timer within the lists
		q.Restart(t, q.clock.now())
	}
}

// Resume runs a popped timer again if Restart was called for it within its timeout. It reports whether the timer runs.
func (q *Queue) Resume(t *Timer) bool {
	if !t.Running() && q.clock.current()-t.startedAt <= t.length() {
		q.push(t)
	}
	return t.Running()
}

// Expire makes a running timer expire now.
func (q *Queue) Expire(t *Timer) {
	if t.Running() {
		// A late tick can set the current reading back by up to MaxTickGap. The timer must stay expired even then.
		t.startedAt = q.clock.current() - t.length() - MaxTickGap - 1
		q.byTimeout[t.length()].MoveToFront(t.element)
	}
}

// Stop stops a timer if it is running.
func (q *Queue) Stop(t *Timer) {
	if !t.Running() {
		return
	}
	running := q.byTimeout[t.length()]
	running.Remove(t.element)
	t.element = nil
	if running.Len() == 0 { // leases can have any duration, and every poll visits each list
		delete(q.byTimeout, t.length())
	}
}

// RunningTime returns how long the process has been running, without the times in which it was paused.
func (q *Queue) RunningTime() time.Duration { return q.clock.awake }

// Elapsed returns the time from a timer's latest start to the last tick.
func (q *Queue) Elapsed(t *Timer) time.Duration { return q.clock.awake - t.startedAt }

// Remaining returns the time until a timer expires, or 0 if it is not running.
func (q *Queue) Remaining(t *Timer) time.Duration {
	if !t.Running() {
		return 0
	}
	elapsed := q.clock.latest(q.clock.now()) - t.startedAt
	return min(max(t.length()-elapsed, 0), t.length())
}

// UntilExpiry returns the time until the next timer expires, or limit if that is shorter.
func (q *Queue) UntilExpiry(limit time.Duration) time.Duration {
	now := q.clock.current()
	for _, running := range q.byTimeout {
		if t := q.oldest(running, now); t != nil {
			limit = min(limit, t.length()-(now-t.startedAt))
		}
	}
	return limit
}

// PopExpired stops the expired timer that started first, and returns its name. found is false if none has expired.
func (q *Queue) PopExpired() (name string, found bool) {
	now := q.clock.current()
	var first *Timer
	for _, running := range q.byTimeout {
		t := q.oldest(running, now)
		if t != nil && t.expired(now) && (first == nil || t.precedes(first)) {
			first = t
		}
	}
	if first == nil {
		return "", false
	}
	q.Stop(first)
	return first.Name, true
}

func (t *Timer) expired(now time.Duration) bool { return now-t.startedAt > t.length() }

// precedes orders timers by their start. The name breaks a tie, so that the order does not depend on a map's.
func (t *Timer) precedes(other *Timer) bool {
	if t.startedAt != other.startedAt {
		return t.startedAt < other.startedAt
	}
	return t.Name < other.Name
}

// oldest returns the timer of a list that expires next, or nil. It restarts expired timers that are suspended.
func (q *Queue) oldest(running *list.List, now time.Duration) *Timer {
	for range running.Len() {
		t := timerAt(running.Front())
		if !t.expired(now) || q.Suspended == nil || !q.Suspended(t.Name) {
			return t
		}
		q.Restart(t, q.clock.now())
	}
	return nil
}

func timerAt(e *list.Element) *Timer {
	t, _ := e.Value.(*Timer)
	return t
}

// PopAll yields the names that pop returns, until it finds none. The owner of a Queue uses it to release its lock while
// the caller handles each name.
func PopAll(pop func() (name string, found bool)) iter.Seq[string] {
	return func(yield func(string) bool) {
		for {
			name, found := pop()
			if !found || !yield(name) {
				return
			}
		}
	}
}
