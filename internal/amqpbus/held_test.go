//go:build engines

package amqpbus

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

func TestReadShared_AShutdownThatNobodyHeardWaitsForTheFirstReplica(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	up(t, broker, name, "replica-a", nil).stop()
	w := newWorker(t, broker)
	w.publish(name, model.TopicShutdown, leaving("worker"))
	later := up(t, broker, name, "replica-b", nil)
	if got := await(t, "the shutdown", later.shutdowns); got.InstanceID != "worker" {
		t.Errorf("committed %+v", got)
	}
	later.stop()
	if again := up(t, broker, name, "replica-c", nil); len(again.shutdowns) != 0 {
		t.Errorf("committed twice: %+v", <-again.shutdowns)
	}
}

// A replica whose store is away holds what it got, and its stop hands it to another one.
func TestReadShared_AShutdownThatCannotBeCommittedGoesToAnotherReplica(t *testing.T) {
	const count = 32
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	holder := up(t, broker, name, "replica-a", func(_ *Options, r *recorder) {
		r.refuse = func(string) error { return fmt.Errorf("commit: %w", model.ErrUnavailable) }
	})
	w := newWorker(t, broker)
	for n := range count {
		w.publish(name, model.TopicShutdown, leaving(strconv.Itoa(n)))
	}
	eventually(t, "all are held", func() bool { return holder.Stats().Consumed == count })
	other := up(t, broker, name, "replica-b", nil)
	holder.stop()
	committed := map[string]bool{}
	for len(committed) < count {
		committed[await(t, "what was held", other.shutdowns).InstanceID] = true
	}
	other.stop()
	q, err := w.ch.QueueDeclarePassive(other.shutdownQueue(), true, false, false, false, nil)
	if err != nil || q.Messages != 0 {
		t.Errorf("%d messages are left, %v", q.Messages, err)
	}
	if s := holder.Stats(); s.Poison+s.PoisonLost != 0 {
		t.Errorf("counted %+v", s)
	}
}

// The original's own exchange carries its events, too. Its messages count in the group of the binding, bare or within
// an event, and its other events are none of ours.
func TestRun_MessagesOfABoundExchangeBelongToItsGroup(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	events := name + ".events"
	w := newWorker(t, broker)
	if err := w.ch.ExchangeDeclare(events, "topic", true, false, false, false, nil); err != nil {
		t.Fatal(err)
	}
	r := up(t, broker, name, "replica-a", func(o *Options, _ *recorder) { o.Bindings = []bus.Binding{{Source: events, Group: "orders"}} })
	inEvent := func(body []byte) []byte {
		return fmt.Appendf(nil,
			`{"event_id":"6f2a","event_type":"heartbeat","aggregate_type":%q,"occurred_at":"2026-07-27T12:00:00Z","payload":%s}`,
			model.TopicPrefix, body)
	}
	w.publish(events, "Order.OrderCreated", []byte("an event of the domain"))
	w.publish(events, model.TopicHeartbeat, beat("bare"))
	w.publish(events, model.TopicHeartbeat, inEvent(beat("enveloped")))
	w.publish(name, model.TopicHeartbeat, beat("on the main exchange"))
	want := map[string]string{"bare": "orders", "enveloped": "orders", "on the main exchange": model.DefaultGroup}
	for range len(want) { // different peers have no order
		got := await(t, "a heartbeat", r.heartbeats)
		if got.Group != want[got.InstanceID] {
			t.Errorf("heard %+v, want one of %v", got, want)
		}
		delete(want, got.InstanceID)
	}
	for _, form := range []func([]byte) []byte{func(b []byte) []byte { return b }, inEvent} {
		w.publish(events, model.TopicShutdown, form(leaving("worker")))
		if got := await(t, "a shutdown", r.shutdowns); got.InstanceID != "worker" || got.Group != "orders" {
			t.Errorf("committed %+v", got)
		}
		w.publish(events, model.TopicWorkAssignment, form(bus.EncodeAssignment(fullAssignment())))
		if got := await(t, "an assignment", r.assignments); got.TargetInstanceID != "worker-2" ||
			got.Group != "orders" {
			t.Errorf("heard %+v", got)
		}
	}
	if s := r.Stats(); s.Poison+s.PoisonLost+s.Unrecognised != 0 {
		t.Errorf("counted %+v", s)
	}
}
