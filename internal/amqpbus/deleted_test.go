//go:build engines

package amqpbus

import (
	"strings"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

func TestRun_ADeletedQueueOfAReplicaIsMadeAnew(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t), unique(t)
	r, other := up(t, broker.URL(1), name, "replica-a", nil), up(t, broker.URL(1), name, "replica-b", nil)
	before := ownQueues(t, broker, name)
	if len(before) != 2 {
		t.Fatalf("the replicas' queues are %v", before)
	}
	for _, queue := range before {
		ctl(t, broker, "delete_queue", queue)
	}
	for _, gone := range []*replica{r, other} {
		if reason := isDown(t, gone); !strings.Contains(reason, "deleted") {
			t.Errorf("the reason is %s", reason)
		}
		await(t, "BusUp", gone.up)
	}
	other.PublishHeartbeat(t.Context(), heartbeatOf("worker"))
	if got := await(t, "a heartbeat", r.heartbeats); got.InstanceID != "worker" {
		t.Errorf("heard %+v", got)
	}
	ready(t, r)
}

func TestRun_ADeletedSharedQueueIsMadeAnew(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	r := up(t, broker, name, "replica-a", nil)
	w := newWorker(t, broker)
	if _, err := w.ch.QueueDelete(r.shutdownQueue(), false, false, false); err != nil {
		t.Fatal(err)
	}
	if reason := isDown(t, r); !strings.Contains(reason, r.shutdownQueue()) {
		t.Errorf("the reason is %s", reason)
	}
	await(t, "BusUp", r.up)
	w.publish(name, model.TopicShutdown, leaving("worker"))
	if got := await(t, "a shutdown", r.shutdowns); got.InstanceID != "worker" {
		t.Errorf("committed %+v", got)
	}
	ready(t, r)
}

// The missing queue costs what is sent there until it is missed, and stops nothing.
func TestRun_ADeletedDeadLetterQueueIsMadeAnew(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	r := up(t, broker, name, "replica-a", nil)
	w := newWorker(t, broker)
	if _, err := w.ch.QueueDelete(r.deadLetterQueue(), false, false, false); err != nil {
		t.Fatal(err)
	}
	w.publish(name, model.TopicShutdown, []byte("{"))
	w.publish(name, model.TopicShutdown, leaving("worker"))
	if got := await(t, "a shutdown", r.shutdowns); got.InstanceID != "worker" {
		t.Errorf("committed %+v", got)
	}
	isDown(t, r)
	await(t, "BusUp", r.up)
	if _, err := w.ch.QueueDeclarePassive(r.deadLetterQueue(), true, false, false, false, nil); err != nil {
		t.Error(err)
	}
}

// Nobody is told that an exchange went, with its bindings. Whether somebody made it anew or not, the
// replicas hear again.
func TestRun_ADeletedExchangeIsBoundAgain(t *testing.T) {
	for how, anew := range map[string]bool{"made anew by others": true, "missing": false} {
		t.Run(how, func(t *testing.T) {
			broker := engine.SharedRabbitMQ(t).URL(1)
			name := strings.ReplaceAll(unique(t), "/", ".")
			r := up(t, broker, name, "replica-a", nil)
			w := newWorker(t, broker)
			if err := w.ch.ExchangeDelete(name, false, false); err != nil {
				t.Fatal(err)
			}
			if anew {
				if err := w.ch.ExchangeDeclare(name, "topic", true, false, false, false, nil); err != nil {
					t.Fatal(err)
				}
			}
			deadline := time.NewTimer(testTimeout)
			defer deadline.Stop()
			for heard := false; !heard; {
				// Where the exchange is missing the channel ends.
				newWorker(t, broker).publish(name, model.TopicHeartbeat, beat("worker"))
				select {
				case <-r.heartbeats:
					heard = true
				case <-time.After(100 * time.Millisecond):
				case <-deadline.C:
					t.Fatal("the replica stays deaf")
				}
			}
			eventually(t, "health is well", func() bool { return r.Health().Ready })
		})
	}
}
