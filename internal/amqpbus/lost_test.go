//go:build engines

package amqpbus

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/timed"
)

// kill ends the broker until the test, or the returned function, starts it again.
func kill(t *testing.T, broker *engine.RabbitMQ) (restart func()) {
	t.Helper()
	broker.Kill(1)
	restart = sync.OnceFunc(func() {
		broker.Start(1)
		broker.Wait()
	})
	t.Cleanup(restart)
	return restart
}

// What was confirmed survives kill -9 of the broker, and goes to whoever can commit it afterwards.
func TestRun_AKilledBrokerLosesNoAnnouncement(t *testing.T) {
	broker := engine.SharedRabbitMQ(t)
	url, name := broker.URL(1), unique(t)
	holder := up(t, url, name, "replica-a", func(_ *Options, r *recorder) {
		r.refuse = func(string) error { return model.ErrUnavailable } // its store is away: it holds what it gets
	})
	const announced = 20
	w := newWorker(t, url)
	if err := w.ch.Confirm(false); err != nil {
		t.Fatal(err)
	}
	for n := range announced {
		w.publishConfirmed(name, model.TopicShutdown, leaving(workerName(n)))
	}
	time.Sleep(2 * time.Second) // RabbitMQ writes a new quorum queue's name to disk within about half a second
	restart := kill(t, broker)
	if reason := isDown(t, holder); reason == "" || holder.Health().Ready {
		t.Errorf("the reason is %q, health %+v", reason, holder.Health())
	}
	if err := holder.PublishShutdown(t.Context(), fullShutdown()); !errors.Is(err, model.ErrUnavailable) {
		t.Errorf("publishing to nobody: %v", err)
	}
	holder.stop()

	receiver := runs(t, url, name, "replica-b", nil)
	isDown(t, receiver)
	restart()
	await(t, "BusUp", receiver.up)
	seen := map[string]bool{}
	for len(seen) < announced {
		seen[await(t, "the shutdowns that were confirmed", receiver.shutdowns).InstanceID] = true
	}
	ready(t, receiver)
}

// A quorum queue never gets a leader again if its only node is killed just after the queue was created.
func TestRun_AQueueWithoutALeaderStopsNoHeartbeat(t *testing.T) {
	broker := engine.SharedRabbitMQ(t)
	url, name := broker.URL(1), unique(t)
	first := up(t, url, name, "replica-a", nil)
	restart := kill(t, broker)
	first.stop()
	restart()

	receiver := runs(t, url, name, "replica-b", nil)
	await(t, "BusUp", receiver.up)
	w := newWorker(t, url)
	w.publish(name, model.TopicHeartbeat, beat("worker"))
	await(t, "the heartbeat", receiver.heartbeats)
}

func workerName(n int) string { return "worker-" + string(rune('a'+n)) }

// A path that swallows everything looks like silence. It is noticed within Silence, publishing fails within the
// confirmation's limit, and a stop does not wait for it.
func TestRun_ADeadPathIsNoticedAndRecovered(t *testing.T) {
	broker := engine.SharedRabbitMQ(t).URL(1)
	proxy := loopback.NewProxy(t, target(t, broker))
	name := unique(t)
	slow := func(o *Options, _ *recorder) { o.ConfirmTimeout, o.HeartbeatTimeout = time.Second, 5*time.Minute }
	cut, other := up(t, through(t, broker, proxy), name, "replica-a", slow), up(t, broker, name, "replica-b", nil)
	proxy.Cut()
	if err := cut.PublishShutdown(t.Context(), fullShutdown()); !errors.Is(err, model.ErrUnavailable) {
		t.Errorf("publishing into the void: %v", err)
	}
	reason := await(t, "BusDown", cut.down)
	if h := cut.Health(); h.Ready || h.Reason == "" {
		t.Errorf("health is %+v for %v", h, reason)
	}
	cut.PublishHeartbeat(t.Context(), heartbeatOf("lost"))
	proxy.Restore()
	await(t, "BusUp", cut.up)
	ready(t, cut)
	cut.PublishHeartbeat(t.Context(), heartbeatOf("worker"))
	if got := await(t, "the next heartbeat", other.heartbeats); got.InstanceID != "worker" {
		t.Errorf("heard %+v", got)
	}
	other.PublishHeartbeat(t.Context(), heartbeatOf("back"))
	if got := await(t, "the other's heartbeat", cut.heartbeats); got.InstanceID != "back" {
		t.Errorf("heard %+v", got)
	}
}

func TestRun_AStopDoesNotWaitForADeadPath(t *testing.T) {
	broker := engine.SharedRabbitMQ(t).URL(1)
	for _, holding := range []bool{false, true} {
		t.Run(fmt.Sprintf("holding a shutdown: %v", holding), func(t *testing.T) {
			proxy := loopback.NewProxy(t, target(t, broker))
			offered := make(chan string, 100)
			r := up(t, through(t, broker, proxy), strings.NewReplacer("/", ".").Replace(unique(t)), "replica-a",
				func(_ *Options, r *recorder) {
					r.refuse = func(id string) error {
						offered <- id
						return model.ErrUnavailable
					}
				})
			if holding {
				newWorker(t, broker).publish(r.options.Prefix, model.TopicShutdown, leaving("worker"))
				await(t, "the first offer", offered)
			}
			proxy.Cut()
			stopsSoon(t, r)
		})
	}
}

// A server that accepts and says nothing: the library would wait for ever.
func TestRun_AStopDoesNotWaitForASetUp(t *testing.T) {
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	accepted := make(chan net.Conn, 2)
	var accepting sync.WaitGroup
	accepting.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			accepted <- conn
		}
	})
	r := runs(t, "amqp://user:"+password+"@"+listener.Addr().String(), "exchange", "replica-a", nil)
	for range 2 {
		conn := await(t, "a connection", accepted)
		t.Cleanup(func() { _ = conn.Close() })
	}
	stopsSoon(t, r)
	_ = listener.Close()
	accepting.Wait()
}

// stopsSoon: the whole service has ten seconds to stop, the bus one of them.
func stopsSoon(t *testing.T, r *replica) {
	t.Helper()
	began := time.Now()
	r.stop()
	timed.Within(t, "the stop", time.Since(began), time.Second)
}
