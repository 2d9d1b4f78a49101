package bus

import (
	"context"
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

const (
	// storeEvery is how often a position is stored without a shutdown notification. A broker may expire or lose it.
	savePositionEvery = 10 * time.Second
	// commitWait is how long reading pauses for open commits. The position is stored only while there are none.
	drainWait = 100 * time.Millisecond
)

// readKept commits a source's shutdown notifications until ctx ends. Its failure makes the bus unready, but is no
// outage: heartbeats still arrive, so crashes can be detected.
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
		// An offer also ends with ctx, and is then not committed.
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

// isShutdown opens a message only if it can be one. Conn.Live has parsed the others already.
func isShutdown(m *Message) bool {
	if m.Topic != "" || mayHave(wire.WithoutByteOrderMark(m.Body), "intent") {
		m.Open()
	}
	return m.Topic == model.TopicShutdown
}
