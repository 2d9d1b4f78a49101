//go:build engines

package amqpbus

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

// A dead worker's heartbeats wait for a receiver that does not read. Those that waited longer than the timeout say
// nothing any more, and do not come. Meanwhile the bus counts as down.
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
	w := newWorker(t, broker.URL(1))
	for range dead {
		w.publish(name, model.TopicHeartbeat, beat("dead"))
	}
	if reason := await(t, "the backlog", r.down); !strings.Contains(reason.Error(), "faster than they are handled") {
		t.Fatalf("the bus is down because of %v", reason)
	}
	eventually(t, "all are read", func() bool { return r.Stats().Consumed == dead })
	allRead := time.Now()
	eventually(t, "all are too old", func() bool { return time.Since(allRead) > 1100*time.Millisecond })
	release()
	await(t, "the end of the backlog", r.up)
	if n := len(r.heartbeats); n != 1 {
		t.Errorf("%d heartbeats came, want only the one that was handed out at once", n)
	}
}
