package kafkabus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/coordsvc/coordsvc/internal/bus"
)

const (
	readWait = 2 * time.Second
	// noEpoch is the leader epoch that we store with every offset. A real one could make kadm.Offsets keep an older
	// offset.
	noEpoch    = -1
	notePrefix = "topic id "
)

// cursor implements bus.Cursor.
type cursor struct {
	conn   *conn
	reader *kgo.Client
	at     kadm.Offsets
}

// Open implements bus.Conn.
func (c *conn) Open(ctx context.Context, topic string) (bus.Cursor, error) {
	at, err := c.position(ctx, topic)
	if err != nil {
		return nil, err
	}
	reader, err := c.newClient(kgo.ConsumePartitions(at.KOffsets()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return nil, err
	}
	return &cursor{conn: c, reader: reader, at: at}, nil
}

// position returns where to continue in each partition of a topic.
func (c *conn) position(ctx context.Context, topic string) (kadm.Offsets, error) {
	stored, err := c.storedOffsets(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the offsets of group %s: %w", c.options.ConsumerGroup(), err)
	}
	if len(stored[topic]) == 0 {
		return c.firstPosition(ctx, topic)
	}
	ends, err := c.admin.ListEndOffsets(ctx, topic)
	if err := cmp.Or(err, ends.Error()); err != nil {
		return nil, err
	}
	starts, err := c.admin.ListStartOffsets(ctx, topic)
	if err := cmp.Or(err, starts.Error()); err != nil {
		return nil, err
	}
	// A partition that was added, or has lost the stored offset's record, is read from its start.
	var at kadm.Offsets
	for number, start := range starts[topic] {
		offset := start.Offset
		s, found := stored[topic][number]
		if found && s.At <= ends[topic][number].Offset && !c.predatesTopic(s.Offset) {
			offset = max(offset, s.At)
		}
		at.AddOffset(topic, number, offset, noEpoch)
	}
	return at, nil
}

// firstPosition returns the offsets for a topic without a stored position: one heartbeat timeout ago, or the start of a
// transaction that is still open.
func (c *conn) firstPosition(ctx context.Context, topic string) (kadm.Offsets, error) {
	stable, err := c.admin.ListCommittedOffsets(ctx, topic)
	if err := cmp.Or(err, stable.Error()); err != nil {
		return nil, err
	}
	since := time.Now().Add(-c.options.HeartbeatTimeout)
	recent, err := c.admin.ListOffsetsAfterMilli(ctx, since.UnixMilli(), topic)
	var at kadm.Offsets
	// Without a recent record, kadm asks for the end in a second request. A record may arrive between the two.
	recent.Each(func(o kadm.ListedOffset) {
		at.AddOffset(topic, o.Partition, min(o.Offset, stable[topic][o.Partition].Offset), noEpoch)
	})
	return at, cmp.Or(err, recent.Error())
}

// offsetMetadata returns the metadata that is stored with each offset. It identifies the topic, because Kafka accepts a
// commit for a topic that was recreated meanwhile.
func (c *conn) offsetMetadata(topic string) string {
	return fmt.Sprintf("%s%x", notePrefix, c.layout[topic].TopicID)
}

// predatesTopic reports whether an offset was stored for a deleted topic of the same name. An offset without metadata
// was set by an operator, and is valid.
func (c *conn) predatesTopic(stored kadm.Offset) bool {
	return strings.HasPrefix(stored.Metadata, notePrefix) && stored.Metadata != c.offsetMetadata(stored.Topic)
}

// storedOffsets fetches the consumer group's offsets. It retries while the group coordinator is not available, as after
// a broker's start.
func (c *conn) storedOffsets(ctx context.Context) (kadm.OffsetResponses, error) {
	for tries := 20; ; tries-- {
		stored, err := c.admin.FetchOffsets(ctx, c.options.ConsumerGroup())
		if errors.Is(err, kerr.GroupIDNotFound) {
			return kadm.OffsetResponses{}, nil
		}
		err = cmp.Or(err, stored.Error())
		if !kerr.IsRetriable(err) || tries == 0 || !bus.SleepWithJitter(ctx, 200*time.Millisecond) {
			return stored, err
		}
	}
}

// Next implements bus.Cursor.
func (c *cursor) Next(ctx context.Context) (messages []*bus.Message, err error) {
	waiting, cancel := context.WithTimeout(ctx, readWait)
	defer cancel()
	fetches := c.reader.PollFetches(waiting)
	if err := fetches.Err(); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return nil, err
	}
	for r := range fetches.RecordsAll() {
		if !r.Attrs.IsControl() {
			messages = append(messages, c.conn.message(r))
		}
		c.at.AddOffset(r.Topic, r.Partition, r.Offset+1, noEpoch)
	}
	return messages, nil
}

// Store implements bus.Cursor.
func (c *cursor) Store(ctx context.Context) error {
	var noted kadm.Offsets
	c.at.Each(func(o kadm.Offset) {
		o.Metadata = c.conn.offsetMetadata(o.Topic)
		noted.Add(o)
	})
	return c.conn.admin.CommitAllOffsets(ctx, c.conn.options.ConsumerGroup(), noted)
}

// Close implements bus.Cursor.
func (c *cursor) Close() { c.reader.Close() }
