//go:build engines && chaos

package amqpbus

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

// The lost node has the classic queues, and the exclusive queues of a replica and a worker. Three nodes take a minute,
// so only `make chaos` runs this.
func TestRun_SurvivesTheLossOfANode(t *testing.T) {
	for how, lose := range map[string]func(*testing.T, *engine.RabbitMQ){
		"killed": func(_ *testing.T, cluster *engine.RabbitMQ) { cluster.Kill(1) },
		"stopped": func(t *testing.T, cluster *engine.RabbitMQ) {
			t.Helper()
			ctl(t, cluster, "stop_app")
			cluster.Kill(1)
		},
	} {
		t.Run(how, func(t *testing.T) {
			cluster := engine.StartRabbitMQ(t, 3)
			operator := newWorker(t, cluster.URL(1))
			for _, name := range []string{"coordsvc.classic.shutdown", "coordsvc.classic.dead-letter"} {
				_, err := operator.ch.QueueDeclare(name, true, false, false, false, nil)
				require.NoError(t, err)
			}
			former := []*replica{
				up(t, cluster.URL(1), "quorum", "replica-a", nil), up(t, cluster.URL(1), "classic", "replica-a", nil),
			}
			lose(t, cluster)
			for _, r := range former {
				r.stop()
			}
			w := newWorker(t, cluster.URL(3))
			for _, kind := range []string{"quorum", "classic"} {
				r := runs(t, cluster.URL(2), kind, "replica-a", nil)
				await(t, "BusUp with "+kind+" queues", r.up)
				w.publish(kind, model.TopicHeartbeat, beat("worker"))
				await(t, "a heartbeat with "+kind+" queues", r.heartbeats)
				w.publish(kind, model.TopicShutdown, leaving("worker"))
				await(t, "a shutdown with "+kind+" queues", r.shutdowns)
				require.NoError(t, r.PublishAssignment(t.Context(), fullAssignment()))
				r.stop()
			}
			withoutSharedQueue(t, cluster.URL(2), "classic", func() { cluster.Start(1) })
		})
	}
}
