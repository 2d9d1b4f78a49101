package amqpbus

import (
	"slices"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/model"
)

// ownKeys are the binding keys of a replica's own queue. The pattern is for events that the original library's bus
// names after their class, such as HeartbeatSent. A direct exchange knows no patterns.
func ownKeys() []string {
	return []string{model.TopicHeartbeat, model.TopicWorkAssignment, model.TopicPrefix + ".*", ""}
}

// sharedKeys are those of the durable queue. The pattern would write every heartbeat to the broker's disk.
func sharedKeys() []string { return []string{model.TopicShutdown, ""} }

func isTopic(name string) bool {
	return name == model.TopicHeartbeat || name == model.TopicShutdown ||
		name == model.TopicWorkAssignment
}

// topicOf says which of the three messages a delivery is; "" for none. Publishers to a fanout exchange set no routing
// key, so the exchange's name or the content decides then.
func topicOf(d *amqp.Delivery) string {
	switch {
	case isTopic(d.RoutingKey):
		return d.RoutingKey
	case d.RoutingKey != "" && !strings.HasPrefix(d.RoutingKey, model.TopicPrefix+"."):
		return ""
	case isTopic(d.Exchange):
		return d.Exchange
	}
	var m object
	switch {
	case len(d.Body) > maxBody || !m.read(unwrap(d.Body)):
	case m.has("target_instance_id") && m.has("subscriptions"):
		return model.TopicWorkAssignment
	case m.has("instance_id") && m.has("intent"):
		return model.TopicShutdown
	case m.has("instance_id") && m.has("timestamp") && m.has("subscriptions"):
		return model.TopicHeartbeat
	}
	return ""
}

// stray reports whether a queue skips a delivery. A fanout exchange routes everything to both queues, and only one may
// take it: a heartbeat in the shared queue can be of any age.
func (c *consumer) stray(d *amqp.Delivery, shared bool) bool {
	if topic := topicOf(d); topic != "" {
		return shared != (topic == model.TopicShutdown && slices.Contains(sharedKeys(), d.RoutingKey))
	}
	if _, bound := c.bus.groups[d.Exchange]; !bound {
		return false // somebody sent it here: it is poison
	}
	if !shared { // an exchange may carry a whole application's events, so these are no poison
		n := c.bus.counts.unrecognised.Add(1)
		c.bus.eachMinute.Do(func() {
			c.bus.options.Logger.Warn("ignoring a message that is not a heartbeat, shutdown notification or assignment",
				"exchange", d.Exchange, "routing_key", d.RoutingKey, "ignored_total", n)
		})
	}
	return true
}
