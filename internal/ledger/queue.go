package ledger

import (
	"sync"
	"time"
)

// queue holds the commands that wait for the writer, in named lanes. The lanes are served round robin, so that a
// backlog in one does not delay the others. Commands of one lane keep their order.
type queue struct {
	limit int
	// notEmpty wakes the writer when a command is queued.
	notEmpty chan struct{}

	mu sync.Mutex
	// open is true while this replica leads. A closed queue rejects commands, because no writer would handle them.
	open    bool
	lanes   map[string][]command
	turns   []string
	waiting int
	// skips has the number of rounds in which each lane is skipped. See chargeEntry.
	skips map[string]int
	// oldestTaken is the earliest queuedAt among the commands of the current entry, or zero.
	oldestTaken time.Time
}

// push queues a command. It returns ErrBusy if the lane already has more commands than the queue has free places.
func (q *queue) push(lane string, c command) error {
	c.lane = lane
	c.queuedAt = time.Now()
	q.mu.Lock()
	defer q.mu.Unlock()
	switch n := len(q.lanes[lane]); {
	case !q.open:
		return ErrDeposed
	case n >= 2*q.limit-q.waiting:
		return ErrBusy
	case n == 0:
		q.turns = append(q.turns, lane)
	}
	q.lanes[lane] = append(q.lanes[lane], c)
	q.waiting++
	select {
	case q.notEmpty <- struct{}{}:
	default:
	}
	return nil
}

func (q *queue) pop() (command, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting == 0 {
		return command{}, false
	}
	for q.skips[q.turns[0]] > 0 {
		q.skips[q.turns[0]]--
		q.turns = append(q.turns[1:], q.turns[0])
	}
	lane := q.turns[0]
	delete(q.skips, lane)
	commands := q.lanes[lane]
	c := commands[0]
	commands[0] = command{}
	q.turns = q.turns[1:]
	q.waiting--
	if q.oldestTaken.IsZero() || c.queuedAt.Before(q.oldestTaken) {
		q.oldestTaken = c.queuedAt
	}
	if len(commands) == 1 {
		delete(q.lanes, lane)
	} else {
		q.lanes[lane] = commands[1:]
		q.turns = append(q.turns, lane)
	}
	return c, true
}

// markBatchDone records that the popped commands are completed, so that delay no longer counts them.
func (q *queue) markBatchDone() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.oldestTaken = time.Time{}
}

func (q *queue) delay() (longest time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := time.Now()
	if !q.oldestTaken.IsZero() {
		longest = now.Sub(q.oldestTaken)
	}
	for _, commands := range q.lanes {
		longest = max(longest, now.Sub(commands[0].queuedAt))
	}
	return longest
}

// turnsPerEntry is the number of rounds that a lane is skipped after one of its commands has made an entry full.
const turnsPerEntry = 32

// chargeEntry makes a lane skip its next rounds after one of its commands has made an entry full. Otherwise each
// heartbeat in another lane would wait for a whole entry of checkpoints.
func (q *queue) chargeEntry(lane string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.lanes[lane]) > 0 {
		q.skips[lane] = turnsPerEntry
	}
}

// idle reports whether the queue is empty. If so, it also clears the notEmpty signal.
func (q *queue) idle() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-q.notEmpty:
	default:
	}
	return q.waiting == 0
}

func (q *queue) setOpen(open bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.open = open
}
