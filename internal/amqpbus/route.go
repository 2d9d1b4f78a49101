package amqpbus

import (
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

// ownKeys are the binding keys of a replica's own queue. The pattern is for events that the original library's bus
// names after their class, such as HeartbeatSent. A direct exchange knows no patterns.
func ownKeys() []string {
	return []string{model.TopicHeartbeat, model.TopicWorkAssignment, model.TopicShutdown, model.TopicPrefix + ".*", ""}
}

// sharedKeys are those of the durable queue. The pattern would write every heartbeat to the broker's disk.
func sharedKeys() []string { return []string{model.TopicShutdown, ""} }

func isTopic(name string) bool {
	return name == model.TopicHeartbeat || name == model.TopicShutdown ||
		name == model.TopicWorkAssignment
}

func hasPrefix(key string) bool { return strings.HasPrefix(key, model.TopicPrefix+".") }

// stray reports whether a queue skips a message. A fanout exchange routes everything to both queues, and only one may
// take it: a heartbeat in the shared queue can be of any age.
func (c *consumer) stray(m *bus.Message, shared bool) bool {
	if m.Topic != "" {
		onlyInOwn := c.shutdownQueueAway || hasPrefix(m.RoutingKey) && m.RoutingKey != model.TopicShutdown
		return shared != (m.Topic == model.TopicShutdown && !onlyInOwn)
	}
	if !slices.Contains(c.bus.options.exchanges(), m.Source) {
		return false // it was sent to the queue itself, so it is poison
	}
	if !shared {
		c.bus.Ignore(m)
	}
	return true
}
