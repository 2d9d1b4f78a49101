//go:build integration

package amqpbus

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

// count is the number beside a queue in a list of rabbitmqctl.
func count(t *testing.T, list, queue string) int {
	t.Helper()
	for line := range strings.Lines(list) {
		if fields := strings.Fields(line); len(fields) == 2 && fields[0] == queue {
			n, err := strconv.Atoi(fields[1])
			if err != nil {
				t.Fatal(err)
			}
			return n
		}
	}
	t.Fatalf("there is no queue %s in\n%s", queue, list)
	return 0
}

// A dead worker's heartbeats wait for a receiver that does not read. Those that waited longer than the timeout say
// nothing any more, and do not come.
func TestRun_HeartbeatsThatWaitedLongerThanTheTimeoutAreNotDelivered(t *testing.T) {
	const dead = 200
	broker, name := engine.SharedRabbitMQ(t), unique(t)
	read := make(chan struct{})
	release := sync.OnceFunc(func() { close(read) })
	r := up(t, broker.URL(1), name, "replica-a", func(o *Options, r *recorder) {
		o.HeartbeatTimeout = time.Second
		r.refuse = func(string) error {
			<-read
			return nil
		}
	})
	t.Cleanup(release) // what waits must not hold the stop
	var queues []string
	eventually(t, "the replica's queue is bound", func() bool {
		queues = ownQueues(t, broker, name)
		return len(queues) == 1
	})
	w := newWorker(t, broker.URL(1))
	for n := range prefetch {
		w.publish(name, model.TopicHeartbeat, beat(fmt.Sprintf("before-%d", n)))
	}
	for range dead {
		w.publish(name, model.TopicHeartbeat, beat("dead"))
	}
	eventually(t, "the heartbeats have expired", func() bool {
		return count(t, ctl(t, broker, "list_queues", "name", "messages_ready"), queues[0]) == 0
	})
	release()
	w.publish(name, model.TopicHeartbeat, beat("alive"))
	for heard := 0; ; heard++ {
		switch got := await(t, "the heartbeat that is fresh", r.heartbeats); got.InstanceID {
		case "dead":
			t.Fatal("a heartbeat came that had waited longer than the timeout")
		case "alive":
			if heard != prefetch {
				t.Errorf("%d heartbeats came before, want the %d that were handed out at once", heard, prefetch)
			}
			return
		}
	}
}
