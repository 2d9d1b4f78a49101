package redisbus

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/transport/redisdial"
	"github.com/coordsvc/coordsvc/internal/transport/throttle"
)

// maxShutdowns is the approximate length to which the stream of shutdown notifications is trimmed.
const maxShutdowns = 100_000

// conn implements bus.Conn.
type conn struct {
	options bus.Options
	// topics maps the Redis names of channels and streams to the reserved topics.
	topics   map[string]string
	client   redis.UniversalClient
	channels *redis.PubSub
	// starts has each bound stream's last id at the time of connecting.
	starts map[string]string
	// read has the last ID that Live has delivered from each bound stream. probes has the probe messages that it has
	// received.
	read   bus.Progress[string, string]
	probes bus.Progress[string, string]
	// id distinguishes this connection's probe messages from those of other clusters.
	id string
}

// probeChannel returns the channel for probe messages. Its name has a colon, so that subscribers to the pattern
// "PREFIX.*" do not receive them.
func (c *conn) probeChannel() string { return c.options.Prefix + ":probe" }

// subscribe subscribes to the channels, and records the last ID of each bound stream.
func (c *conn) subscribe(ctx context.Context) error {
	c.id = rand.Text()
	names := append(slices.Sorted(maps.Keys(c.topics)), c.probeChannel())
	err := c.channels.Subscribe(ctx, names...)
	for range names {
		if err == nil {
			_, err = c.channels.Receive(ctx)
		}
	}
	if err != nil {
		return fmt.Errorf("subscribe to the channels %s*: %w", c.options.Prefix, err)
	}
	for _, stream := range c.options.BoundSources() {
		if c.starts[stream], err = c.lastID(ctx, stream); err != nil {
			return err
		}
		c.read.Set(stream, c.starts[stream])
	}
	return nil
}

// Close implements bus.Conn.
func (c *conn) Close() {
	_ = c.client.Close() // nothing is left to do with a connection that fails to close
	_ = c.channels.Close()
}

// Live implements bus.Conn. It reads each stream by itself, because in a Cluster they lie in different slots.
func (c *conn) Live(ctx context.Context, take func(m *bus.Message, kept bool)) error {
	readers, ctx := errgroup.WithContext(ctx)
	stop := context.AfterFunc(ctx, c.Close) // a blocked read ignores its context
	defer stop()
	readers.Go(func() error { return c.readChannels(ctx, take) })
	for stream, id := range c.starts {
		readers.Go(func() error {
			reader := &cursor{conn: c, stream: stream, id: id}
			for {
				messages, err := reader.Next(ctx)
				if err != nil {
					return fmt.Errorf("read stream %s: %w", stream, err)
				}
				for _, m := range messages {
					take(m, true)
				}
				c.read.Set(stream, reader.id)
			}
		})
	}
	return readers.Wait()
}

// readChannels delivers the messages of the subscribed channels. It avoids PubSub.Channel, which reconnects silently
// and drops messages when it is full.
func (c *conn) readChannels(ctx context.Context, take func(m *bus.Message, kept bool)) error {
	for {
		got, err := c.channels.ReceiveMessage(ctx)
		if err != nil {
			return fmt.Errorf("read the channels: %w", err)
		}
		if got.Channel == c.probeChannel() {
			if strings.HasPrefix(got.Payload, c.id) {
				c.probes.Set(c.id, got.Payload)
			}
			continue
		}
		m := &bus.Message{Topic: c.topics[got.Channel], Source: got.Channel, Body: []byte(got.Payload)}
		if run, found := replicaIDOf(got.Payload); found {
			m.Headers = map[string]string{bus.HeaderReplica: run}
		}
		take(m, m.Headers != nil) // a replica adds its shutdown notifications to the stream too
	}
}

// Publish implements bus.Conn.
func (c *conn) Publish(ctx context.Context, messages ...*bus.Message) error {
	return throttle.Call(ctx, redisdial.IsBusy, func() error { return c.publish(ctx, messages) })
}

func (c *conn) publish(ctx context.Context, messages []*bus.Message) error {
	pipe := c.client.Pipeline()
	for _, m := range messages {
		entry := &redis.XAddArgs{Stream: m.Source, Values: fieldsOf(m)}
		if c.topics[m.Source] == "" { // an application's stream is not ours to trim
			pipe.XAdd(ctx, entry)
			continue
		}
		if m.Topic == model.TopicShutdown {
			entry.MaxLen = maxShutdowns
			entry.Approx = true
			pipe.XAdd(ctx, entry)
		}
		pipe.Publish(ctx, m.Source, bodyWithReplicaID(m))
	}
	_, err := pipe.Exec(ctx)
	return err
}

// Check implements bus.Conn. Temporary errors such as BUSY or LOADING count as failures, because workers' heartbeats
// get them too.
func (c *conn) Check(ctx context.Context) error {
	return throttle.Call(ctx, redisdial.IsBusy, func() error { return c.check(ctx) })
}

func (c *conn) check(ctx context.Context) error {
	// Only READONLY matters here. A full Redis still carries heartbeats on channels, but a replica would miss those
	// that never reach it.
	if err := c.probeWrite(ctx, c.options.Prefix+".probe"); redis.IsReadOnlyError(err) {
		return fmt.Errorf("this Redis is a replica, and no master: %w", err)
	}
	if cluster, is := c.client.(*redis.ClusterClient); is { // a worker may publish through any of them
		err := cluster.ForEachMaster(ctx, func(ctx context.Context, node *redis.Client) error {
			return node.Ping(ctx).Err()
		})
		if err != nil {
			return fmt.Errorf("a master of the Cluster does not answer: %w", err)
		}
	}
	for stream := range c.starts {
		if err := c.checkStream(ctx, stream); err != nil {
			return err
		}
	}
	probe := c.id + rand.Text() // it queues behind all earlier messages
	if err := c.client.Publish(ctx, c.probeChannel(), probe).Err(); err != nil {
		return fmt.Errorf("publish on channel %s: %w", c.probeChannel(), err)
	}
	return c.probes.Await(ctx, c.id, func(seen string) bool { return seen == probe })
}

// probeWrite sends a write that has no effect, to find out whether Redis would reject a worker's XADD with OOM,
// READONLY, MISCONF, NOREPLICAS or CLUSTERDOWN.
func (c *conn) probeWrite(ctx context.Context, key string) error {
	err := c.client.XAdd(ctx, &redis.XAddArgs{Stream: key, NoMkStream: true, Values: []string{"probe", ""}}).Err()
	if errors.Is(err, redis.Nil) {
		return nil
	}
	return err
}

// probeKey returns a key in the same Redis Cluster slot as a stream. If a key has a hash tag, that alone decides its
// slot.
func probeKey(stream string) string {
	_, rest, _ := strings.Cut(stream, "{")
	if tag, _, closed := strings.Cut(rest, "}"); closed && tag != "" {
		return stream + ".probe"
	}
	return "{" + stream + "}.probe"
}

func (c *conn) checkStream(ctx context.Context, stream string) error {
	if err := c.probeWrite(ctx, probeKey(stream)); err != nil {
		return fmt.Errorf("stream %s takes no writes: %w", stream, err)
	}
	last, err := c.lastID(ctx, stream)
	if err != nil {
		return err
	}
	return c.read.Await(ctx, stream, func(id string) bool { return compareIDs(id, last) >= 0 })
}
