package bus

import (
	"context"
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// storeEvery is how often a position is stored without a shutdown notification. A broker may expire or lose it.
const storeEvery = 10 * time.Second

// readKept commits a source's shutdown notifications until ctx ends. Its failure makes the bus unready, but is no
// outage: heartbeats still arrive, so crashes can be detected.
func (b *Checked) readKept(ctx context.Context, r Receiver, conn Conn, source string) {
	retry := b.retries()
	for ctx.Err() == nil {
		err := b.follow(ctx, r, conn, source, retry.Reset)
		if ctx.Err() == nil {
			problem := fmt.Errorf("shutdown notifications in %s are not read: %w", source, err)
			b.update(func() { b.unread[source] = problem })
		}
		Pause(ctx, retry.NextBackOff())
	}
}

// follow reads until an error. It calls worked after each successful read.
func (b *Checked) follow(ctx context.Context, r Receiver, conn Conn, source string, worked func()) error {
	cursor, err := conn.Open(ctx, source)
	if err != nil {
		return err
	}
	defer cursor.Close()
	var storeAt time.Time
	for {
		if !time.Now().Before(storeAt) {
			if err := cursor.Store(ctx); err != nil {
				return fmt.Errorf("store the position of %s: %w", b.options.ConsumerGroup(), err)
			}
			storeAt = time.Now().Add(storeEvery)
		}
		messages, err := cursor.Next(ctx)
		if err != nil {
			return err
		}
		worked()
		b.update(func() { delete(b.unread, source) })
		for _, m := range messages {
			if !isShutdown(m) {
				continue
			}
			err := b.Offer(ctx, r, m)
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if err != nil {
				b.refuse(m, err)
			}
			storeAt = time.Time{}
		}
	}
}

// isShutdown opens a message only if it can be one. Conn.Live has parsed the others already.
func isShutdown(m *Message) bool {
	if m.Topic != "" || mayHave(m.Body, "intent") {
		m.Open()
	}
	return m.Topic == model.TopicShutdown
}
