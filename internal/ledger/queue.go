package ledger

import "sync"

// queue holds the commands that wait for the writer. Lanes take turns, so that a backlog in one does not delay the
// others. Commands of one lane keep their order.
type queue struct {
	limit int
	// filled has a value while a command may be waiting.
	filled chan struct{}

	mu sync.Mutex
	// open is true during a term. After its end, no writer would answer a command.
	open    bool
	lanes   map[string][]command
	turns   []string
	waiting int
}

// push refuses a command if its lane holds more than is left for all others.
func (q *queue) push(lane string, c command) error {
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
	case q.filled <- struct{}{}:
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
	lane := q.turns[0]
	commands := q.lanes[lane]
	c := commands[0]
	commands[0] = command{}
	q.turns = q.turns[1:]
	q.waiting--
	if len(commands) == 1 {
		delete(q.lanes, lane)
	} else {
		q.lanes[lane] = commands[1:]
		q.turns = append(q.turns, lane)
	}
	return c, true
}

// idle reports whether no command waits. If so, filled is empty until the next push.
func (q *queue) idle() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-q.filled:
	default:
	}
	return q.waiting == 0
}

func (q *queue) setOpen(open bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.open = open
}
