package kafkabus

import (
	"context"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

// The special replica IDs for Kafka's ListOffsets request.
const (
	asConsumer = -1
	// asDebugger gets the log's end, with the records that are not replicated yet. While a follower is dead and still
	// counts as in sync, consumers get nothing, and the topic would otherwise look idle.
	asDebugger = -2
)

type partition struct {
	topic  string
	number int32
}

// conn implements bus.Conn.
type conn struct {
	*cluster

	client *kgo.Client
	admin  *kadm.Client
	// topics maps Kafka's topic names to the reserved topics.
	topics map[string]string
	// layout and minInSync are those at the time of connecting.
	layout    topicsMetadata
	minInSync map[string]int
	// checkAs is the replica ID that Check uses in ListOffsets: asDebugger if the broker accepts it.
	checkAs int32
	// read has the next offset that Live will deliver, for each partition.
	read bus.Progress[partition, int64]
}

// startAtEndOffsets makes the client consume from the current end offsets. It fetches them itself, because the client
// would do so only some time later.
func (c *conn) startAtEndOffsets(ctx context.Context) error {
	if err := c.ensureTopics(ctx); err != nil {
		return err
	}
	ends, err := c.endOffsets(ctx, asConsumer)
	if err != nil {
		return err
	}
	c.checkAs = asDebugger
	if _, err := c.endOffsets(ctx, asDebugger); err != nil { // a Kafka-compatible service may reject this ID
		c.checkAs = asConsumer
	}
	var from kadm.Offsets
	for p, end := range ends {
		c.read.Set(p, end)
		from.AddOffset(p.topic, p.number, end, noEpoch)
	}
	c.client.AddConsumePartitions(from.KOffsets())
	return nil
}

// endOffsets returns the end offsets of the topics that Live reads.
func (c *conn) endOffsets(ctx context.Context, replicaID int32) (map[partition]int64, error) {
	request := kmsg.NewPtrListOffsetsRequest()
	request.ReplicaID = replicaID
	for name, topic := range c.layout {
		if c.topics[name] == model.TopicShutdown {
			continue
		}
		asked := kmsg.ListOffsetsRequestTopic{Topic: name}
		for _, p := range topic.Partitions {
			end := kmsg.NewListOffsetsRequestTopicPartition()
			end.Partition = p.Partition
			end.Timestamp = -1
			asked.Partitions = append(asked.Partitions, end)
		}
		request.Topics = append(request.Topics, asked)
	}
	response, err := request.RequestWith(ctx, c.client)
	if err != nil {
		return nil, fmt.Errorf("find the ends of the topics: %w", err)
	}
	ends := map[partition]int64{}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return nil, fmt.Errorf("find the end of topic %s: %w", topic.Topic, err)
			}
			ends[partition{topic.Topic, p.Partition}] = p.Offset
		}
	}
	return ends, nil
}

// Close implements bus.Conn.
func (c *conn) Close() { c.client.Close() }

// Live implements bus.Conn.
func (c *conn) Live(ctx context.Context, take func(m *bus.Message, kept bool)) error {
	for {
		fetches := c.client.PollFetches(ctx)
		if failures := fetches.Errors(); len(failures) > 0 {
			return fmt.Errorf("read topic %s: %w", failures[0].Topic, failures[0].Err)
		}
		fetches.EachPartition(func(p kgo.FetchTopicPartition) {
			for _, r := range p.Records {
				if !r.Attrs.IsControl() {
					take(c.message(r), true)
				}
			}
			if n := len(p.Records); n > 0 {
				c.read.Set(partition{p.Topic, p.Partition}, p.Records[n-1].Offset+1)
			}
		})
	}
}

func (c *conn) message(r *kgo.Record) *bus.Message {
	m := &bus.Message{
		Topic: c.topics[r.Topic], Source: r.Topic, Body: r.Value,
		Position: strconv.Itoa(int(r.Partition)) + "@" + strconv.FormatInt(r.Offset, 10),
	}
	m.ReadHeaders(func(name string) string {
		for _, header := range r.Headers {
			if header.Key == name {
				return string(header.Value)
			}
		}
		return ""
	})
	return m
}

// Publish implements bus.Conn.
func (c *conn) Publish(ctx context.Context, messages ...*bus.Message) error {
	var records []*kgo.Record
	for _, m := range messages {
		r := &kgo.Record{Topic: m.Source, Key: []byte(m.Key), Value: m.Body}
		for name, value := range m.Headers {
			r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
		}
		records = append(records, r)
	}
	return explainError(c.client.ProduceSync(ctx, records...).FirstErr())
}

// Check implements bus.Conn.
func (c *conn) Check(ctx context.Context) error {
	if err := c.checkTopics(ctx); err != nil {
		return err
	}
	ends, err := c.endOffsets(ctx, c.checkAs)
	if err != nil {
		return err
	}
	for p, end := range ends {
		if err := c.read.Await(ctx, p, func(next int64) bool { return next >= end }); err != nil {
			return err
		}
	}
	return nil
}
