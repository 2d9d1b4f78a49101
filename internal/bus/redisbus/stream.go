package redisbus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/transport/redisdial"
)

const (
	// fieldBody is the field of an entry that has the message. The other fields are its headers.
	fieldBody = "payload"
	readCount = 512
	readWait  = 2 * time.Second
)

func fieldsOf(m *bus.Message) []any {
	fields := []any{fieldBody, m.Body}
	for name, value := range m.Headers {
		fields = append(fields, name, value)
	}
	return fields
}

func (c *conn) lastID(ctx context.Context, stream string) (string, error) {
	last, err := c.client.XRevRangeN(ctx, stream, "+", "-", 1).Result()
	if err != nil {
		return "", fmt.Errorf("find the end of stream %s: %w", stream, redisdial.ExplainMoved(err))
	}
	if len(last) == 0 {
		return "0-0", nil
	}
	return last[0].ID, nil
}

// compareIDs compares two stream entry IDs, whose numbers have no leading zeros.
func compareIDs(a, b string) int {
	aTime, aCount, _ := strings.Cut(a, "-")
	bTime, bCount, _ := strings.Cut(b, "-")
	compareNumbers := func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }
	return cmp.Or(compareNumbers(aTime, bTime), compareNumbers(aCount, bCount))
}

// Open implements bus.Conn.
func (c *conn) Open(ctx context.Context, stream string) (bus.Cursor, error) {
	groups, err := c.client.XInfoGroups(ctx, stream).Result()
	if err != nil && !redis.HasErrorPrefix(err, "no such key") {
		return nil, redisdial.ExplainMoved(err)
	}
	for _, group := range groups {
		if group.Name == c.options.ConsumerGroup() {
			return &cursor{conn: c, stream: stream, id: group.LastDeliveredID}, nil
		}
	}
	_, recent, err := c.idsAroundNow(ctx)
	return &cursor{conn: c, stream: stream, id: recent}, err
}

// idsAroundNow returns the stream IDs for one second from now and for one heartbeat timeout ago, by the server's clock.
func (c *conn) idsAroundNow(ctx context.Context) (future, recent string, err error) {
	now, err := c.client.Time(ctx).Result()
	idAt := func(d time.Duration) string { return fmt.Sprintf("%d-0", now.Add(d).UnixMilli()) }
	return idAt(time.Second), idAt(-c.options.HeartbeatTimeout), err
}

// cursor implements bus.Cursor. It reads with XREAD, because XREADGROUP would let a deposed leader take entries away.
type cursor struct {
	conn       *conn
	stream, id string
}

// Next implements bus.Cursor.
func (c *cursor) Next(ctx context.Context) (messages []*bus.Message, err error) {
	read := &redis.XReadArgs{Streams: []string{c.stream, c.id}, Count: readCount, Block: readWait}
	streams, err := c.conn.client.XRead(ctx, read).Result()
	if errors.Is(err, redis.Nil) {
		return nil, c.rewindIfInFuture(ctx)
	}
	if err != nil {
		return nil, err
	}
	for _, stream := range streams {
		for _, entry := range stream.Messages {
			field := func(name string) string {
				text, _ := entry.Values[name].(string)
				return text
			}
			m := &bus.Message{
				Topic: c.conn.topics[c.stream], Source: c.stream, Position: entry.ID, Body: []byte(field(fieldBody)),
			}
			m.ReadHeaders(field)
			messages = append(messages, m)
			c.id = entry.ID
		}
	}
	return messages, nil
}

// rewindIfInFuture moves the cursor back if it is ahead of both the server's clock and the stream's last entry, where
// it would miss new entries. That happens if the stream is lost, and the new server's clock is behind.
func (c *cursor) rewindIfInFuture(ctx context.Context) error {
	future, recent, err := c.conn.idsAroundNow(ctx)
	if err != nil || compareIDs(c.id, future) < 0 {
		return err
	}
	last, err := c.conn.lastID(ctx, c.stream)
	if err == nil && compareIDs(c.id, last) > 0 {
		c.id = recent
	}
	return err
}

// Store implements bus.Cursor.
func (c *cursor) Store(ctx context.Context) error {
	group := c.conn.options.ConsumerGroup()
	err := c.conn.client.XGroupSetID(ctx, c.stream, group, c.id).Err()
	if redis.HasErrorPrefix(err, "NOGROUP") || redis.HasErrorPrefix(err, "The XGROUP subcommand requires the key") {
		return c.conn.client.XGroupCreateMkStream(ctx, c.stream, group, c.id).Err()
	}
	return err
}

// Close implements bus.Cursor.
func (*cursor) Close() {}
