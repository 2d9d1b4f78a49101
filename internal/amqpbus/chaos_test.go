//go:build engines && chaos

package amqpbus

import (
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

// Three nodes take a minute, so only `make chaos` runs this.
func TestDeclareSurvivesTheLossOfAQueuesNode(t *testing.T) {
	cluster := engine.StartRabbitMQ(t, 3)
	quorum := amqp.Table{"x-queue-type": "quorum", "x-delivery-limit": 2147483647}
	operator := newWorker(t, cluster.URL(3))
	for name, arguments := range map[string]amqp.Table{
		"new.shutdown": quorum, "new.dead-letter": quorum, "old.shutdown": nil,
	} {
		_, err := operator.ch.QueueDeclare("coordsvc."+name, true, false, false, false, arguments)
		require.NoError(t, err)
	}
	up(t, cluster.URL(3), "new", "replica-a", nil).stop()
	cluster.Kill(3)
	r := up(t, cluster.URL(1), "new", "replica-a", nil)
	newWorker(t, cluster.URL(2)).publish("new", model.TopicShutdown, leaving("worker"))
	await(t, "a shutdown through the quorum queue", r.shutdowns)
	withoutSharedQueue(t, cluster.URL(1), "old", func() { cluster.Start(3) })
}
