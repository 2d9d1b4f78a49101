package bus

import (
	"context"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

const (
	// laneCount is how many messages are handled at once. Those that need a write share one commit.
	laneCount = 32
	// maxQueuedBytes limits the memory of the waiting messages.
	maxQueuedBytes = 32 << 20
	overhead       = 1 << 10
	// checksPerLimit is how often the backlog is measured within BacklogAfter.
	checksPerLimit = 5
	// floodThreshold is how often a queued heartbeat must be replaced by a newer one to count as a flood. No normal
	// worker comes near it.
	floodThreshold = 20
)

// LaneOptions configures NewLanes. All are required.
type LaneOptions struct {
	// MaxAge is how long a message may wait before it is dropped, and OnDrop is called.
	MaxAge time.Duration
	OnDrop func()
	// BacklogAfter is how long messages may wait before OnBacklog is called with true. It is called with false once
	// they hardly wait any more.
	BacklogAfter time.Duration
	OnBacklog    func(behind bool)
	// OnFlood is called when a sender's waiting message has been replaced floodThreshold times.
	OnFlood func(sender string)
}

// Lanes is a set of queues that handles heartbeats and assignments concurrently, and those with the same key in order.
// Messages wait here instead of in the broker, so that their delay can be measured, and is not mistaken for their
// senders' silence.
type Lanes struct {
	options LaneOptions
	seed    maphash.Seed
	lanes   [laneCount]lane
	room    *semaphore.Weighted
	// blocked counts the calls of Push that wait for room. wasBlocked is true if one has since the last check.
	blocked    atomic.Int32
	wasBlocked atomic.Bool
}

type job struct {
	handle func()
	bytes  int64
	// sender is set if that sender's next message replaces this one. replaced counts how often that has happened.
	sender   string
	replaced int
	// queuedAt is when the job was queued. pushedAt is when its message was last replaced.
	queuedAt, pushedAt time.Time
}

// lane is a queue. Its first job stays in it while that is handled.
type lane struct {
	mu   sync.Mutex
	jobs []*job
	// waiting has the jobs that can still be replaced, by sender.
	waiting map[string]*job
	pushed  chan struct{}
}

// waitingSince returns when the first job was queued.
func (l *lane) waitingSince() (at time.Time, found bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.jobs) == 0 {
		return at, false
	}
	return l.jobs[0].queuedAt, true
}

// begin returns the first job, or nil. From then on, newer messages cannot replace that job.
func (l *lane) begin() *job {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.jobs) == 0 {
		return nil
	}
	delete(l.waiting, l.jobs[0].sender)
	return l.jobs[0]
}

func (l *lane) dropFirst() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.jobs[0] = nil
	l.jobs = l.jobs[1:]
}

// add queues a job, or replaces the queued job of the same sender. It returns the replaced job, if any.
func (l *lane) add(j *job) (old job) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if place := l.waiting[j.sender]; place != nil {
		old = *place
		*place = *j
		place.queuedAt = old.queuedAt
		place.replaced = old.replaced + 1
		return old
	}
	l.jobs = append(l.jobs, j)
	if j.sender != "" {
		l.waiting[j.sender] = j
	}
	select {
	case l.pushed <- struct{}{}:
	default:
	}
	return old
}

// NewLanes returns lanes that handle nothing until Run.
func NewLanes(o LaneOptions) *Lanes {
	l := &Lanes{options: o, seed: maphash.MakeSeed(), room: semaphore.NewWeighted(maxQueuedBytes)}
	for i := range l.lanes {
		l.lanes[i].pushed = make(chan struct{}, 1)
		l.lanes[i].waiting = map[string]*job{}
	}
	return l
}

// Push queues the handling of a message of the given size. It waits while the lanes are full, until ctx ends.
func (l *Lanes) Push(ctx context.Context, key string, size int, handle func()) {
	l.PushNewest(ctx, key, "", size, handle)
}

// PushNewest is like Push, but replaces the sender's queued message, if there is one. So a sender has at most one
// message waiting, however many it sends.
func (l *Lanes) PushNewest(ctx context.Context, key, sender string, size int, handle func()) {
	now := time.Now()
	j := &job{
		handle: handle, bytes: min(int64(size)+overhead, maxQueuedBytes), sender: sender, queuedAt: now,
		pushedAt: now,
	}
	if !l.room.TryAcquire(j.bytes) {
		l.wasBlocked.Store(true)
		l.blocked.Add(1)
		defer l.blocked.Add(-1)
		if l.room.Acquire(ctx, j.bytes) != nil {
			return
		}
	}
	old := l.lanes[maphash.String(l.seed, key)%laneCount].add(j)
	l.room.Release(old.bytes)
	if old.replaced == floodThreshold {
		l.options.OnFlood(sender)
	}
}

// Run handles the messages until ctx ends. It drops those that still wait then.
func (l *Lanes) Run(ctx context.Context) {
	var working sync.WaitGroup
	defer working.Wait()
	for i := range l.lanes {
		working.Go(func() { l.work(ctx, &l.lanes[i]) })
	}
	l.monitorBacklog(ctx)
}

func (l *Lanes) work(ctx context.Context, own *lane) {
	for ctx.Err() == nil {
		j := own.begin()
		if j == nil {
			select {
			case <-own.pushed:
			case <-ctx.Done():
			}
			continue
		}
		if time.Since(j.pushedAt) <= l.options.MaxAge {
			j.handle()
		} else {
			l.options.OnDrop()
		}
		own.dropFirst()
		l.room.Release(j.bytes)
	}
}

// monitorBacklog reports when a backlog begins and ends. While the lanes are full, more messages wait unseen in the
// broker.
func (l *Lanes) monitorBacklog(ctx context.Context) {
	every := max(l.options.BacklogAfter/checksPerLimit, time.Millisecond)
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	behind := false
	var fullFor time.Duration
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		fullFor += every
		if !l.wasBlocked.Swap(false) && l.blocked.Load() == 0 {
			fullFor = 0
		}
		wait := max(fullFor, l.longestWait())
		if !behind && wait >= l.options.BacklogAfter || behind && wait < every {
			behind = !behind
			l.options.OnBacklog(behind)
		}
	}
}

func (l *Lanes) longestWait() (longest time.Duration) {
	for i := range l.lanes {
		if at, found := l.lanes[i].waitingSince(); found {
			longest = max(longest, time.Since(at))
		}
	}
	return longest
}
