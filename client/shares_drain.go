package client

import "time"

// stopShares stops all handlers of a worker that is leaving, without waiting for successors.
func (w *Worker) stopShares() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.shares != nil && !w.shares.closed {
		w.shares.closed = true
		w.reconcileHandlers()
	}
}

// drainShares waits until all handlers have stopped. The service takes each off the list when another worker has room.
// If it does not answer, or half of the window or the stop limit is over, the worker stops the rest.
func (w *Worker) drainShares(within time.Duration) {
	s := w.shares
	patience := within / 2
	if !w.hasLongDrain() {
		patience = min(patience, stopLimit)
	}
	giveUp := time.NewTimer(patience)
	slow := time.NewTimer(time.Second)
	defer giveUp.Stop()
	defer slow.Stop()
	for {
		if w.Snapshot().Err != nil {
			w.stopShares()
		}
		w.mu.Lock()
		done := len(s.running) == 0
		kept := len(w.state.subscriptions)
		w.mu.Unlock()
		if done {
			w.awaitLastCheckpoints(within)
			return
		}
		select {
		case <-s.changed:
		case <-slow.C:
			if kept > 0 && !w.opts.Staged { // with staged handlers, the wait is normal while a successor loads
				w.opts.Logger.Warn("no other worker has room; still serving",
					"subscriptions", kept, "at_most", patience)
			}
		case <-giveUp.C:
			w.stopShares()
		}
	}
}

// lastSave is the minimum time for which the last checkpoints are retried.
const lastSave = 2 * time.Second

// awaitLastCheckpoints delays the final notification until the last checkpoints are stored, because the next owners
// start as soon as it arrives. It keeps waiting as long as receipts arrive, since a busy service needs many requests
// for thousands of checkpoints.
func (w *Worker) awaitLastCheckpoints(within time.Duration) {
	s := w.shares
	atLeast := time.Now().Add(lastSave)
	for {
		w.mu.Lock()
		unsaved := s.outbox.unsavedStopped(s)
		leaving := time.Since(w.state.leftAt)
		silence := min(leaving, time.Since(s.outbox.receiptAt))
		patience := stopLimit
		if w.hasLongDrain() {
			patience = DefaultDrainTimeout
		}
		w.mu.Unlock()
		if len(unsaved) == 0 {
			return
		}
		left := max(time.Until(atLeast), min(within-leaving, patience-silence))
		if left <= 0 {
			w.opts.Logger.Warn("the last checkpoints were not stored; the next owners repeat some work",
				"subscriptions", len(unsaved))
			return
		}
		select {
		case <-s.changed:
		case <-time.After(left):
		case <-w.life.Done():
			return
		}
	}
}
