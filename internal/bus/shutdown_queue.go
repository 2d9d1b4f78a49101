package bus

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

// maxPendingShutdowns limits the shutdown notifications of one reader that are not stored yet.
const maxPendingShutdowns = 10_000

// ShutdownQueue delivers shutdown notifications, and retries each until the receiver has stored or rejected it. One
// worker's notifications keep their order, and never delay another worker's.
type ShutdownQueue struct {
	core     *Core
	receiver Receiver
	room     *semaphore.Weighted

	mu sync.Mutex
	// last has a channel for each worker with pending notifications, which is closed when its last one is done.
	last map[string]chan struct{}
}

// NewShutdownQueue returns an empty queue that delivers to r.
func (c *Core) NewShutdownQueue(r Receiver) *ShutdownQueue {
	return &ShutdownQueue{
		core:     c,
		receiver: r,
		room:     semaphore.NewWeighted(maxPendingShutdowns),
		last:     map[string]chan struct{}{},
	}
}

// Enqueue starts to deliver a message on which Open has been called. done receives nil, or the reason for a rejection.
// It is not called after ctx has ended.
func (c *ShutdownQueue) Enqueue(ctx context.Context, m *Message, done func(refusal error)) {
	if c.core.isEcho(m) {
		done(nil)
		return
	}
	in, err := c.core.read(m)
	if err != nil {
		c.core.reportInvalid(ctx, c.receiver, m, err)
		done(err)
		return
	}
	if c.room.Acquire(ctx, 1) != nil {
		return
	}
	awaitTurn, endTurn := c.queue(in.instanceID())
	go func() {
		defer c.room.Release(1)
		defer endTurn()
		awaitTurn()
		if err := c.offer(ctx, m, in); ctx.Err() == nil {
			done(err)
		}
	}()
}

func (c *ShutdownQueue) queue(peer string) (awaitTurn, endTurn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	previous, own := c.last[peer], make(chan struct{})
	c.last[peer] = own
	awaitTurn = func() {
		if previous != nil {
			<-previous
		}
	}
	endTurn = func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		close(own)
		if c.last[peer] == own {
			delete(c.last, peer)
		}
	}
	return awaitTurn, endTurn
}

func (c *ShutdownQueue) offer(ctx context.Context, m *Message, in incoming) error {
	for retry := c.core.newBackOff(); ctx.Err() == nil; SleepWithJitter(ctx, retry.NextBackOff()) {
		err := c.core.deliver(ctx, c.receiver, m, in)
		if !isTemporary(err) {
			return err
		}
		c.core.heldWarnings.Do(func() {
			c.core.options.Logger.Warn("a shutdown notification is held until it can be committed",
				"instance_id", in.instanceID(), "error", err)
		})
	}
	return context.Cause(ctx)
}

// DrainWithin waits up to d for all pending notifications, and reports whether they are done.
func (c *ShutdownQueue) DrainWithin(ctx context.Context, d time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	return c.await(ctx) == nil
}

// Wait waits for all pending notifications. Cancel their context first.
func (c *ShutdownQueue) Wait() { _ = c.await(context.Background()) }

func (c *ShutdownQueue) await(ctx context.Context) error {
	err := c.room.Acquire(ctx, maxPendingShutdowns)
	if err == nil {
		c.room.Release(maxPendingShutdowns)
	}
	return err
}
