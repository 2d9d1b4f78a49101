//go:build engines

package amqpbus

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/timed"
)

// alarm makes the broker short of memory until the test, or the returned function, ends that.
func alarm(t *testing.T, broker *engine.RabbitMQ) (end func()) {
	t.Helper()
	ctl(t, broker, "set_vm_memory_high_watermark", "absolute", "1")
	end = sync.OnceFunc(func() { ctl(t, broker, "set_vm_memory_high_watermark", "0.4") })
	t.Cleanup(end)
	return end
}

// A broker short of memory takes nothing from publishers and goes on delivering.
func TestRun_AMemoryAlarmIsToldAndSurvived(t *testing.T) {
	broker := engine.SharedRabbitMQ(t)
	url, name := broker.URL(1), unique(t)
	// What waits already is delivered during the alarm.
	held := make(chan struct{})
	release := sync.OnceFunc(func() { close(held) })
	sender := up(t, url, name, "replica-a", func(o *Options, r *recorder) {
		o.HeartbeatTimeout = 5 * time.Minute // on a busy machine the alarm takes longer than a heartbeat counts
		r.refuse = func(string) error {
			<-held
			return nil
		}
	})
	idle := up(t, url, name, "replica-b", func(o *Options, r *recorder) {
		r.refuse, o.HeartbeatTimeout = sender.refuse, 5*time.Minute
	})
	t.Cleanup(release) // what waits must not hold the stop
	w := newWorker(t, url)
	for n := range 20 {
		w.publish(name, model.TopicShutdown, leaving(workerName(n)))
	}
	eventually(t, "the broker has the shutdowns", func() bool {
		q, err := newWorker(t, url).ch.QueueDeclarePassive(sender.shutdownQueue(), true, false, false, false, nil)
		return err == nil && q.Consumers == 2
	})
	endAlarm := alarm(t, broker)

	// One that publishes learns it at once, one that does not by asking.
	for _, r := range []*replica{sender, idle} {
		if reason := isDown(t, r); !strings.Contains(reason, "blocks publishers") {
			t.Errorf("the reason is %s", reason)
		}
		if h := r.Health(); h.Ready || !strings.Contains(h.Reason, "blocks publishers") ||
			!strings.Contains(h.Reason, "memory") {
			t.Errorf("health is %+v", h)
		}
	}
	began := time.Now()
	for range 10 {
		if err := sender.PublishShutdown(t.Context(), fullShutdown()); !errors.Is(err, model.ErrUnavailable) {
			t.Errorf("publishing: %v", err)
		}
	}
	timed.Within(t, "ten refusals, which wait for no confirmation", time.Since(began), sender.options.ConfirmTimeout)
	sender.PublishHeartbeat(t.Context(), heartbeatOf("worker"))
	if s := sender.Stats(); s.Dropped == 0 {
		t.Errorf("counted %+v, want a heartbeat that was dropped", s)
	}
	release()
	eventually(t, "the consuming goes on", func() bool { return len(sender.shutdowns)+len(idle.shutdowns) == 20 })
	if len(sender.up)+len(idle.up) != 0 {
		t.Error("the receiver was told that the bus is up")
	}

	endAlarm()
	await(t, "BusUp", sender.up)
	await(t, "BusUp", idle.up)
	ready(t, sender)
	if err := sender.PublishShutdown(t.Context(), fullShutdown()); err != nil {
		t.Errorf("publishing after the alarm: %v", err)
	}
	if s := sender.Stats(); s.ConnectionsLost != 0 {
		t.Errorf("counted %+v: no connection was lost", s)
	}
}

// The first to publish after the alarm is the one that the broker tells: it must not wait for a confirmation
// that cannot come.
func TestPublish_ThePublicationThatMeetsTheAlarmFailsAtOnce(t *testing.T) {
	broker := engine.SharedRabbitMQ(t)
	r := up(t, broker.URL(1), unique(t), "replica-a", func(o *Options, _ *recorder) {
		o.Silence, o.HeartbeatTimeout = time.Hour, time.Hour // it does not ask by itself
		o.ConfirmTimeout = time.Hour
	})
	endAlarm := alarm(t, broker)
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	err := r.PublishShutdown(ctx, fullShutdown())
	if ctx.Err() != nil {
		t.Error("it waited for the confirmation")
	}
	if !errors.Is(err, model.ErrUnavailable) || !strings.Contains(err.Error(), "blocks publishers") {
		t.Errorf("publishing: %v", err)
	}
	endAlarm()
	eventually(t, "publishing is possible again", func() bool {
		return r.PublishShutdown(t.Context(), fullShutdown()) == nil
	})
}

func TestFollowBlocks_ABlockOutlastsItsConnection(t *testing.T) {
	r := newRecorder()
	b, err := New(Options{Options: bus.Options{URL: "amqp://127.0.0.1:1/", Cluster: "c", Identity: "a"}})
	require.NoError(t, err)
	require.NoError(t, b.RunExclusive(r, func(outages *bus.Outages) {
		outages.Connected()
		await(t, "BusUp", r.up)
		blocked := make(chan amqp.Blocking, 1)
		blocked <- amqp.Blocking{Active: true}
		close(blocked)
		(&publisherConn{blocking: make(chan struct{})}).trackBlocks(b, outages, blocked)
		require.ErrorContains(t, await(t, "BusDown", r.down), "blocks publishers")
		assert.Empty(t, r.up)

		next, quiet := &publisherConn{probed: make(chan struct{})}, make(chan amqp.Blocking)
		defer close(quiet)
		go next.trackBlocks(b, outages, quiet)
		close(next.probed)
		await(t, "BusUp", r.up)
	}))
}

func TestRun_AStopDoesNotWaitForABrokerThatBlocks(t *testing.T) {
	broker := engine.SharedRabbitMQ(t)
	r := up(t, broker.URL(1), unique(t), "replica-a", nil)
	alarm(t, broker)
	isDown(t, r)
	r.PublishHeartbeat(t.Context(), heartbeatOf("worker"))
	stopsSoon(t, r)
	if len(r.up) != 0 {
		t.Error("a stopped receiver was told that the bus is up")
	}
}
