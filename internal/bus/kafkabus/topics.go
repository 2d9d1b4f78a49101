package kafkabus

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

// How long the topics that the service creates keep their records.
const (
	keepShutdowns = 24 * time.Hour
	keepOthers    = 10 * time.Minute
)

// topicsMetadata holds Kafka's metadata for each topic, by name.
type topicsMetadata map[string]kmsg.MetadataResponseTopic

// describe fetches the topics' metadata, bypassing the client's cache. If create is true, a broker that creates topics
// on first use does so.
func (c *conn) describe(ctx context.Context, create bool, names ...string) (topicsMetadata, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation = create
	for _, name := range names {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := request.RequestWith(ctx, c.client)
	if err != nil {
		return nil, err
	}
	topics := topicsMetadata{}
	for _, topic := range response.Topics {
		if topic.Topic != nil {
			topics[*topic.Topic] = topic
		}
	}
	return topics, nil
}

// ensureTopics creates the missing topics, and waits until workers can write to them.
func (c *conn) ensureTopics(ctx context.Context) error {
	names := slices.AppendSeq(c.options.BoundSources(), maps.Keys(c.topics))
	topics, err := c.describe(ctx, false, names...)
	if err != nil {
		return err
	}
	created := false
	for _, name := range names {
		if topics[name].ErrorCode != kerr.UnknownTopicOrPartition.Code {
			continue
		}
		created = true
		if err := c.create(ctx, name); err != nil {
			return fmt.Errorf("topic %s is missing, and cannot be created: %w", name, err)
		}
	}
	for tries := 20; created && tries > 0 && topics.check(nil) != nil &&
		bus.SleepWithJitter(ctx, 100*time.Millisecond); tries-- {
		if topics, err = c.describe(ctx, false, names...); err != nil {
			return err
		}
	}
	c.layout = topics
	c.minInSync = c.readMinInSync(ctx, names)
	return topics.check(c.minInSync)
}

// create creates one of coordsvc's topics. An application's topic is created only if the broker creates topics on first
// use.
func (c *conn) create(ctx context.Context, name string) error {
	if c.topics[name] == "" {
		_, err := c.describe(ctx, true, name)
		return err
	}
	keep := keepOthers
	if c.topics[name] == model.TopicShutdown {
		keep = keepShutdowns
	}
	// Kafka deletes only closed segments, and by default closes one after a week.
	millis := strconv.FormatInt(keep.Milliseconds(), 10)
	_, err := c.admin.CreateTopic(ctx, 1, -1, map[string]*string{"retention.ms": &millis, "segment.ms": &millis}, name)
	if errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	return err
}

// readMinInSync returns the topics' min.insync.replicas, as far as the user may read them.
func (c *conn) readMinInSync(ctx context.Context, names []string) map[string]int {
	least := map[string]int{}
	topics, _ := c.admin.DescribeTopicConfigs(ctx, names...)
	for _, topic := range topics {
		for _, config := range topic.Configs {
			if config.Key == "min.insync.replicas" {
				least[topic.Name], _ = strconv.Atoi(config.MaybeValue())
			}
		}
	}
	return least
}

// check returns why workers cannot write to a partition, or nil.
func (l topicsMetadata) check(minInSync map[string]int) error {
	for _, name := range slices.Sorted(maps.Keys(l)) {
		if err := kerr.ErrorForCode(l[name].ErrorCode); err != nil {
			return fmt.Errorf("topic %s: %w", name, err)
		}
		for _, p := range l[name].Partitions {
			if p.Leader < 0 {
				return fmt.Errorf("partition %d of topic %s has no leader", p.Partition, name)
			}
			if len(p.ISR) < min(minInSync[name], len(p.Replicas)) {
				return fmt.Errorf("partition %d of topic %s has %d replicas in sync, and needs %d",
					p.Partition, name, len(p.ISR), minInSync[name])
			}
		}
	}
	return nil
}

// checkTopics returns an error if a topic is not writable, has been recreated, or has a new partition. The readers
// would miss records in the last two cases.
func (c *conn) checkTopics(ctx context.Context) error {
	topics, err := c.describe(ctx, false, slices.Collect(maps.Keys(c.layout))...)
	if err != nil {
		return err
	}
	if err := topics.check(c.minInSync); err != nil {
		return err
	}
	for name, was := range c.layout {
		if now := topics[name]; now.TopicID != was.TopicID || len(now.Partitions) != len(was.Partitions) {
			return fmt.Errorf("reconnecting, because topic %s was recreated or has new partitions", name)
		}
	}
	return nil
}
