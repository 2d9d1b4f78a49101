package amqpbus

import (
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

// ownKeys returns the binding keys of a replica's own queue. The pattern is for events that eventsource-py's bus names
// after their class, such as HeartbeatSent. The plain keys are for a direct exchange, which has no patterns.
func ownKeys() []string {
	return []string{model.TopicHeartbeat, model.TopicWorkAssignment, model.TopicShutdown, model.TopicPrefix + ".*", ""}
}

// sharedKeys returns the binding keys of the durable queue. They have no pattern, which would write every heartbeat to
// the broker's disk.
func sharedKeys() []string { return []string{model.TopicShutdown, ""} }

func isTopic(name string) bool {
	return name == model.TopicHeartbeat || name == model.TopicShutdown ||
		name == model.TopicWorkAssignment
}

func hasPrefix(key string) bool { return strings.HasPrefix(key, model.TopicPrefix+".") }

// shouldSkip reports whether a queue's consumer must skip a message. A fanout exchange routes every message to both
// queues, but only one may deliver it, because a heartbeat in the shared queue can be of any age.
func (c *consumer) shouldSkip(m *bus.Message, shared bool) bool {
	if m.Topic != "" {
		onlyInOwn := c.lacksShutdownQueue || hasPrefix(m.RoutingKey) && m.RoutingKey != model.TopicShutdown
		return shared != (m.Topic == model.TopicShutdown && !onlyInOwn)
	}
	if !slices.Contains(c.bus.options.exchanges(), m.Source) {
		return false // it was sent directly to the queue, so it is dead-lettered
	}
	if !shared {
		c.bus.Ignore(m)
	}
	return true
}
