package bus

import (
	"context"
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

const (
	// savePositionEvery is how often the read position is saved even if no shutdown notification has arrived, because a
	// broker may expire it.
	savePositionEvery = 10 * time.Second
	// drainWait is how long reading pauses for pending shutdown notifications. The position is saved only while none
	// is pending.
	drainWait = 100 * time.Millisecond
)

// readDurable delivers a source's shutdown notifications until ctx ends. A failure makes the bus not ready, but does
// not count as an outage, because heartbeats still arrive and crashes can be detected.
func (b *ProbedBus) readDurable(ctx context.Context, r Receiver, conn Conn, source string) {
	retry := b.newBackOff()
	report := func(problem error) {
		if ctx.Err() == nil {
			b.update(func() { b.unread[source] = problem })
		}
	}
	for ctx.Err() == nil {
		cursor, err := conn.Open(ctx, source)
		if err == nil {
			err = b.readCursor(ctx, b.NewShutdownQueue(r), cursor, func(unstored error) {
				retry.Reset()
				report(unstored)
			})
		}
		report(fmt.Errorf("shutdown notifications in %s are not read: %w", source, err))
		SleepWithJitter(ctx, retry.NextBackOff())
	}
}

// readCursor reads a source until a read fails. After each read it calls worked, with an error if the position could
// not be saved.
func (b *ProbedBus) readCursor(
	ctx context.Context, commits *ShutdownQueue, cursor Cursor, worked func(unstored error),
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cursor.Close()
	defer commits.Wait()
	defer cancel()
	var storeAt time.Time
	var unstored error
	for {
		// Check ctx too, because its end aborts the pending notifications without storing them.
		if !time.Now().Before(storeAt) && commits.DrainWithin(ctx, drainWait) && ctx.Err() == nil {
			unstored = b.store(ctx, cursor)
			storeAt = time.Now().Add(savePositionEvery)
		}
		messages, err := cursor.Next(ctx)
		if err != nil {
			return err
		}
		worked(unstored)
		for _, m := range messages {
			if !isShutdown(m) {
				continue
			}
			storeAt = time.Time{}
			commits.Enqueue(ctx, m, func(refusal error) {
				if refusal != nil {
					b.logInvalid(m, refusal)
				}
			})
		}
	}
}

func (b *ProbedBus) store(ctx context.Context, cursor Cursor) error {
	if err := cursor.Store(ctx); err != nil {
		return fmt.Errorf("the position of group %s is not stored, so shutdown notifications may be read twice: %w",
			b.options.ConsumerGroup(), err)
	}
	return nil
}

// isShutdown reports whether a message is a shutdown notification. It avoids parsing other messages, which Conn.Live
// has handled already.
func isShutdown(m *Message) bool {
	if m.Topic != "" || mayHave(plaintext.Decode(m.Body), "intent") {
		m.Open()
	}
	return m.Topic == model.TopicShutdown
}
